package rtpleg

import (
	"errors"
	"sync/atomic"
)

// EngineConfig configures an Engine.
type EngineConfig struct {
	// MinPort and MaxPort bound the UDP ports, inclusive. A call takes an even port for RTP and the
	// next one for RTCP. If both are zero, the range is 20000 to 29999.
	MinPort, MaxPort uint16
}

// Counters are the metrics of all legs of an Engine, for obs.Expose.
type Counters struct {
	PacketsSent atomic.Uint64 `metric:"packets_sent_total" help:"RTP packets sent to telephones."`
}

// Engine owns the port range and the 20 ms clock that drives all legs.
type Engine struct{ counters Counters }

// NewEngine starts the clock.
func NewEngine(cfg EngineConfig) (*Engine, error) { return &Engine{}, nil }

// Counters returns the engine's metrics.
func (e *Engine) Counters() *Counters { return &e.counters }

// NewLeg binds a pair of ports for one call.
func (e *Engine) NewLeg(cfg Config) (*Leg, error) { return nil, errors.ErrUnsupported }

// Close closes the remaining legs and stops the clock.
func (e *Engine) Close() {}
