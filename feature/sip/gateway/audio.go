package gateway

import (
	"errors"

	"github.com/sotto-edge/sotto/internal/media/codec"
)

var errOverloaded = errors.New("the gateway is overloaded")

// IsOverloaded reports whether the gateway refuses new calls because it lacks CPU time.
func (g *Gateway) IsOverloaded() bool { return g.engine.IsOverloaded() }

// startFrame runs at the start of each tick of the audio clock.
func (g *Gateway) startFrame(tick int64) {
	g.hub.SetEconomy(g.engine.NeedsEconomy())
	g.hub.AdjustTalkers(g.engine.Headroom())
	g.hub.Advance(tick)
}

// isEmergency reports whether the call is a leg of an emergency call, or is connected to one.
func (c *call) isEmergency() bool {
	partner := c.pair.partner.Load()
	return c.emergency.Load() || partner != nil && partner.emergency.Load()
}

// SharedStream implements rtpleg.SharingProcessor.
func (c *call) SharedStream() *codec.SharedStream {
	if b := c.bridge.Load(); b != nil {
		return b.SharedStream()
	}
	return nil
}
