package rtpleg

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/pion/dtls/v3/pkg/crypto/selfsign"
)

// EngineConfig configures an Engine.
type EngineConfig struct {
	// MinPort and MaxPort bound the UDP ports, inclusive. A call takes an even port for RTP and the
	// next one for RTCP. If both are zero, the range is 20000 to 29999.
	MinPort, MaxPort uint16
	// OnTick, if set, is called before the processors of each tick and never during one. Its argument
	// counts periods of 20 ms, including those that were skipped.
	OnTick func(tick int64)
}

// Counters are the metrics of all legs of an Engine, for obs.Expose.
type Counters struct {
	Legs            int    `metric:"legs" help:"Calls that hold RTP ports."`
	PacketsSent     uint64 `metric:"packets_sent_total" help:"RTP packets sent to telephones."`
	PacketsReceived uint64 `metric:"packets_received_total" help:"RTP packets received from telephones."`
	PacketsRejected uint64 `metric:"packets_rejected_total" help:"Packets that were malformed, failed SRTP authentication or came from an unexpected source."`
	SendErrors      uint64 `metric:"send_errors_total" help:"RTP packets that could not be encoded or sent."`
	PortsExhausted  uint64 `metric:"ports_exhausted_total" help:"Calls refused because no RTP port was free."`
	LateTicks       uint64 `metric:"late_ticks_total" help:"Ticks of the 20 ms audio clock that started more than 20 ms late. A steady rise means overload."`
	EmergencyLegs   int    `metric:"emergency_legs" help:"Legs of emergency calls, whose audio is processed first."`
	FramesOmitted   uint64 `metric:"frames_omitted_total" help:"Audio frames of other calls that were left out so that an emergency call kept its audio."`
}

// engineCounters is the live form of Counters.
type engineCounters struct {
	sent, received, rejected, sendErrors, portsExhausted, lateTicks, omitted atomic.Uint64

	emergencies atomic.Int64 // jobs of the last tick
}

// Engine owns the port range and the 20 ms clock that drives all legs. It is safe for concurrent use.
type Engine struct {
	firstPort, pairs int
	certificate      tls.Certificate // for DTLS
	counters         engineCounters
	clock            *clock
	stop             chan struct{}
	running          sync.WaitGroup

	mu     sync.Mutex
	legs   map[int]*Leg // by RTP port
	closed bool
}

// NewEngine starts the clock.
func NewEngine(cfg EngineConfig) (*Engine, error) {
	e, err := newStoppedEngine(cfg)
	if err != nil {
		return nil, err
	}
	e.running.Go(func() { e.clock.run(e.stop) })
	return e, nil
}

func newStoppedEngine(cfg EngineConfig) (*Engine, error) {
	if cfg.MinPort == 0 && cfg.MaxPort == 0 {
		cfg.MinPort, cfg.MaxPort = 20000, 29999
	}
	e := &Engine{firstPort: (int(cfg.MinPort) + 1) &^ 1, stop: make(chan struct{}), legs: map[int]*Leg{}}
	if e.pairs = (int(cfg.MaxPort) + 1 - e.firstPort) / 2; e.firstPort == 0 || e.pairs < 1 {
		return nil, fmt.Errorf("rtpleg: port range %d-%d does not hold an even port and its successor", cfg.MinPort, cfg.MaxPort)
	}
	var err error
	if e.certificate, err = selfsign.GenerateSelfSigned(); err != nil {
		return nil, fmt.Errorf("rtpleg: create DTLS certificate: %w", err)
	}
	e.clock = newClock(cfg.OnTick, &e.counters)
	return e, nil
}

// Counters returns the engine's metrics.
func (e *Engine) Counters() Counters {
	e.mu.Lock()
	defer e.mu.Unlock()
	c := &e.counters
	return Counters{
		Legs: len(e.legs), PacketsSent: c.sent.Load(), PacketsReceived: c.received.Load(), PacketsRejected: c.rejected.Load(),
		SendErrors: c.sendErrors.Load(), PortsExhausted: c.portsExhausted.Load(), LateTicks: c.lateTicks.Load(),
		EmergencyLegs: int(c.emergencies.Load()), FramesOmitted: c.omitted.Load(),
	}
}

// IsOverloaded reports whether more calls would cost the existing ones audio, or wait too long.
func (e *Engine) IsOverloaded() bool {
	return e.clock.load.overloaded.Load() || e.clock.setups.isBacklogged()
}

// NeedsEconomy reports whether the existing calls would lose audio unless their processors save CPU
// time. The engine is then also overloaded.
func (e *Engine) NeedsEconomy() bool { return e.clock.load.economy.Load() }

// Headroom is negative if the last tick did not fit even with economy, so that the processors must
// leave work out. It is positive if they may take some of that back, and otherwise zero.
func (e *Engine) Headroom() int { return int(e.clock.load.headroom.Load()) }

// BeginSetup waits until the clock has CPU time to spare for a call's handshakes. The call must
// have a leg, or the clock may not be running. Call finish, at least once, when they have ended.
func (e *Engine) BeginSetup(ctx context.Context) (finish func(), err error) {
	return e.clock.setups.beginSetup(ctx)
}

// NewLeg binds a pair of ports for one call.
func (e *Engine) NewLeg(cfg Config) (*Leg, error) {
	l, err := newLeg(e, cfg)
	if err != nil {
		return nil, err
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed {
		return nil, ErrClosed
	}
	if err := e.bindPorts(l); err != nil {
		return nil, err
	}
	e.legs[int(l.bound.Port())] = l
	l.negotiator.addr = netip.AddrPortFrom(l.negotiator.addr.Addr(), l.bound.Port())
	e.clock.storeLegs(append(slices.Clone(e.clock.loadLegs()), l))
	return l, nil
}

// Close closes the remaining legs and stops the clock.
func (e *Engine) Close() {
	e.mu.Lock()
	if !e.closed {
		e.closed = true
		close(e.stop)
	}
	legs := slices.Collect(maps.Values(e.legs))
	e.mu.Unlock()
	for _, l := range legs {
		l.Close()
	}
	e.running.Wait()
	e.mu.Lock()
	defer e.mu.Unlock()
	e.clock.close()
}

// bindPorts takes the first free pair after a random one, so that a call's port is hard to guess.
func (e *Engine) bindPorts(l *Leg) error {
	start := rand.IntN(e.pairs)
	for i := range e.pairs {
		port := e.firstPort + (start+i)%e.pairs*2
		if e.legs[port] != nil {
			continue
		}
		l.bound = netip.AddrPortFrom(l.bound.Addr(), uint16(port))
		var err error
		if l.rtp.socket, err = openSocket(l.bound); err == nil {
			if l.rtcp.socket, err = openSocket(netip.AddrPortFrom(l.bound.Addr(), uint16(port+1))); err == nil {
				return nil
			}
			l.rtp.socket.close()
		}
		if !errors.Is(err, syscall.EADDRINUSE) {
			return fmt.Errorf("rtpleg: bind %s: %w", l.bound, err)
		}
	}
	e.counters.portsExhausted.Add(1)
	return ErrNoPorts
}

func (e *Engine) removeLeg(l *Leg) {
	e.mu.Lock()
	defer e.mu.Unlock()
	delete(e.legs, int(l.bound.Port()))
	e.clock.storeLegs(slices.DeleteFunc(slices.Clone(e.clock.loadLegs()), func(other *Leg) bool { return other == l }))
}
