// Package notice defines the frames by which a service tells the relay that a channel has shown a
// credential (docs/reference/kms-protocol.md §1). Clients never get them.
package notice

const (
	// Request is the relay's first frame on a channel. It is an identify frame with a further byte, so
	// that a service of any version answers it with its identity.
	Request = "\x01\x01"
	// KindIdentity is the first byte of that answer.
	KindIdentity = 2
	// Credential is the notice. A service sends it only after Request.
	Credential = "\x07"
)
