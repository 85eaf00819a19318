package signaling

import "context"

// connectorProof keeps a connector's credential unchanged, because a client that omits connectorOnly may
// add a connector again only with the same one. A host that may send a file key cannot have that:
// the proof names an encryption key that ends with the session. The room's lock guards it.
type connectorProof struct {
	kept bool
	text string
}

// requestKeyPackage takes the room's lock.
func (c *roomConnector) requestKeyPackage(ctx context.Context) (string, error) {
	if !c.proof.kept {
		return c.session.KeyPackage(ctx)
	}
	keyPackage, proof, err := c.session.KeyPackageWithProof(ctx, c.proof.text) // only this goroutine writes it
	if err == nil {
		c.room.mu.Lock()
		defer c.room.mu.Unlock()
		c.proof.text = proof
	}
	return keyPackage, err
}

var connectorFields = []checkpointField{
	declareRoomField("connector-proof", asConnectorProof, func(r *room) *connectorProof { return &r.encryption.connector.proof }).
		limitTo(func(r *room) bool { return r.encryption.connector != nil }),
}
