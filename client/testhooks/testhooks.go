// Package testhooks lets tests reach into a client.Client from another package. Tests that need a server
// are outside package client, because `go mod tidy` fetches the imports of a dependency's tests.
package testhooks

import (
	"github.com/pion/rtp"

	"github.com/sotto-edge/sotto/signaling/wire"
)

// Hooks is what client.Join stores in Config.TestHooks.
type Hooks interface {
	// DecryptsOpus reports whether the client's keys decrypt a captured payload.
	DecryptsOpus(payload []byte) bool
	// InjectEvent handles an event as if the server had sent it.
	InjectEvent(e wire.Event)
	// ProtectPacket returns the PERC payload that the client would send: inner ciphertext, OHB and EKT tag.
	ProtectPacket(p *rtp.Packet) ([]byte, error)
	// SendOuterOnly sends a payload under the outer layer alone, as a Media Distributor can.
	SendOuterOnly(h rtp.Header, payload []byte) error
}
