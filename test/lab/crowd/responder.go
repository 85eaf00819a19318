package crowd

import "github.com/sotto-edge/sotto/signaling/wire"

// A Responder is the MLS part of a member whose WebSocket belongs to the caller.
type Responder struct {
	leaf   leaf
	joined *wire.JoinOK
	send   func(wire.Request) error
}

// NewResponder applies for a leaf, with a credential as large as a signed-in user's.
func NewResponder(joined *wire.JoinOK, send func(wire.Request) error) (*Responder, error) {
	r := &Responder{joined: joined, send: send}
	return r, r.leaf.sendKeyPackage(joined, ProofBytes, send)
}

// HandleEvent takes every event of the session, and answers those of the group.
func (r *Responder) HandleEvent(event wire.Event) error {
	switch e := event.(type) {
	case *wire.EncryptionChanged:
		return r.send(&wire.E2EEReady{Step: e.Encryption.Step})
	case *wire.E2EETask:
		return r.leaf.sendCommit(e, r.send)
	case *wire.E2EEWelcome, *wire.E2EECommitted:
		r.leaf.backlog = append(r.leaf.backlog, event)
	case *wire.E2EEExcluded:
		r.leaf = leaf{}
		return r.leaf.sendKeyPackage(r.joined, ProofBytes, r.send)
	}
	return nil
}
