// Package inboundlink connects the appliance with inbound services, which receive incoming webhooks
// and mail (docs/develop/incoming-webhooks.md, docs/operate/incoming-mail.md).
//
// The appliance calls [NewHub]. A link is one HTTP/2 connection, on which the service calls the
// procedures of this package and reaches the KMS. No procedure returns content, not even as ciphertext.
package inboundlink

import (
	"crypto"
	"net/netip"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
)

// Path is that of the WebSocket of a service on another machine.
const Path = "/inbound/v1/link"

// Procedures of the appliance.
const (
	// ReadEpoch returns the epoch of a space, or 0 for an unknown one.
	ReadEpoch contentlink.Procedure[string, int64] = "inbound/epoch"
	// PostMessage returns when the message is durable.
	PostMessage contentlink.Procedure[wire.SourceMessage, struct{}] = "inbound/post"
	// HasMessage reports whether the message's ID is stored.
	HasMessage contentlink.Procedure[wire.SourceMessage, bool] = "inbound/has"
	// PutChunk stores the next chunk of an attachment.
	PutChunk contentlink.Procedure[Chunk, struct{}] = "inbound/chunk"
	// CancelUploads releases those of the message's files that no message has claimed.
	CancelUploads contentlink.Procedure[wire.SourceMessage, struct{}] = "inbound/cancel"
	// ReportReady says whether the KMS has answered the service's last ping.
	ReportReady contentlink.Procedure[bool, struct{}] = "inbound/ready"

	// FetchChain returns the appliance's certificate chain in DER, and SignHandshake signs with its key.
	// They serve only the appliance's own child, and only if it has no certificate.
	FetchChain    contentlink.Procedure[struct{}, [][]byte] = "inbound/chain"
	SignHandshake contentlink.Procedure[Handshake, []byte]  = "inbound/sign"
)

// Chunk is the ciphertext of a part of an attachment.
type Chunk struct {
	Space, Owner, File string
	Peer               netip.Addr // of the mail's connection
	FileSize, Index    int64
	Data               []byte
}

// Handshake has the arguments of crypto.MessageSigner.SignMessage.
type Handshake struct {
	Message []byte
	Hash    crypto.Hash
	PSS     bool // with a salt as long as the hash (RFC 8446 §4.2.3)
}
