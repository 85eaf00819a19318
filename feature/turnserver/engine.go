package turnserver

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"sync/atomic"

	"github.com/sotto-edge/sotto/bpf"
	"github.com/sotto-edge/sotto/bpf/tc"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/internal/format/oneline"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/turn"
	"github.com/sotto-edge/sotto/turn/offload"
	"github.com/sotto-edge/sotto/turn/relay"
)

// engine is the TURN data plane with its packet filter.
type engine struct {
	offload.Selection
	offloader turn.Offloader
	filter    *relay.Guard // nil: every packet reaches the server
	media     *mediaFilter // nil: the media port is not filtered
}

// openEngine opens the configured engine. An engine that is requested by name must be available;
// "auto" falls back to user space.
func openEngine(cfg config.TURN, local []netip.Addr) (engine, error) {
	e := engine{offloader: turn.NoOffloader{}}
	want := offload.Config{RequireKernel: cfg.Engine != config.EngineAuto, Allocations: cfg.Allocations, Addresses: local}
	explicit, _ := parseListenAddress(cfg.Listen)
	want.AwaitsAddress = (!explicit.IsValid() || len(cfg.ListFloating()) > 0) && !slices.ContainsFunc(local, netip.Addr.IsGlobalUnicast)
	switch cfg.Engine {
	case config.EngineOff:
		return e, nil
	case config.EngineBatch:
	case config.EngineXDP:
		want.LoadKernel = relay.NewXDP
	case config.EngineAuto:
		want.LoadKernel = loadKernelUnlessClsact
	default:
		want.LoadKernel = relay.NewTCX
	}
	var err error
	if e.Selection, err = offload.Select(want); err != nil {
		return engine{}, fmt.Errorf("turn.engine: %w", err)
	}
	if e.Engine != nil {
		e.offloader = e.Engine
	}
	return e, nil
}

// openFallbackEngine opens the batch engine in place of a kernel engine that has failed. [CheckEngine] cannot
// foresee a failure to attach, because the predecessor has the kernel's hooks at that time.
func openFallbackEngine(cfg config.TURN, cause error) (engine, error) {
	cfg.Engine = config.EngineBatch
	e, err := openEngine(cfg, nil)
	e.Degraded = errors.Join(cause, e.Degraded)
	return e, err
}

var errClsactNotRequested = errors.New(`before Linux 6.6, the kernel relays only if turn.engine is "tcx"; relayed packets then bypass the host's firewall`)

// loadKernelUnlessClsact is the kernel engine of "auto". On a kernel without tcx that value means user
// space, and installations there may rely on the host's firewall to restrict the relay.
func loadKernelUnlessClsact(flows int) (*relay.Kernel, error) {
	if tc.NeedsClsact() {
		return nil, errClsactNotRequested
	}
	return relay.NewTCX(flows)
}

// CheckEngine reports whether an engine that is requested by name can be loaded. It attaches nothing.
func CheckEngine(cfg config.TURN) error {
	if cfg.Engine == config.EngineAuto || cfg.Engine == config.EngineOff || cfg.Engine == config.EngineBatch {
		return nil
	}
	load := relay.NewTCX
	if cfg.Engine == config.EngineXDP {
		load = relay.NewXDP
	}
	kernel, err := load(1)
	if err != nil {
		return fmt.Errorf("turn.engine: %w", err)
	}
	return kernel.Close()
}

// listenPeers returns the function that opens relayed addresses, or nil for the server's default.
func (e engine) listenPeers() func(netip.AddrPort) (net.PacketConn, error) {
	if e.Batch == nil {
		return nil
	}
	return e.Batch.ListenPeers
}

// share lets the batch engine relay channels that are bound at the media port.
func (e engine) share(port relay.Shared) turn.Socket {
	if e.Batch != nil {
		if p, err := e.Batch.Share(port); err == nil {
			return p
		}
	}
	return port
}

// Limits of the packet filter for unauthenticated sources. The rate, in packets per second, is five
// times the rate at which the server responds.
const (
	filterRate    = 100
	filterBurst   = 500
	filterSources = 8192 // preallocated; the table evicts the least recently seen, and so keeps those that flood
)

const (
	sparePorts          = 64 // filter capacity for local addresses that appear later
	addressesPerSession = 4  // remote addresses that one media session may use
)

// openFilter attaches the packet filter to the TURN ports, if it is enabled. shared is non-nil if the
// media port also carries TURN and must be filtered too.
func (e *engine) openFilter(cfg config.Config, ports []netip.AddrPort, shared MediaPort, log *slog.Logger) error {
	if !cfg.TURN.Guard || e.Kernel == nil {
		return nil
	}
	local, err := hostaddr.ListUsable()
	if err != nil {
		return err
	}
	// A reload can raise turn.allocations, but not the number of relayed ports of the two families.
	clients := max(cfg.TURN.Allocations, 2*(cfg.TURN.LastPort-cfg.TURN.FirstPort+1))
	c := bpf.GuardConfig{
		Ports: len(ports) + len(local) + sparePorts, Sessions: clients + clients/8 + 1,
		Sources: filterSources, Rate: filterRate, Burst: filterBurst, ClassicSTUN: cfg.TURN.ClassicSTUN,
		Allow: parsePrefixes(cfg.TURN.AllowSources), Deny: parsePrefixes(cfg.TURN.DenySources),
	}
	if shared != nil {
		c.Sessions += addressesPerSession * cfg.Media.MaxSessions
	}
	g, err := relay.NewGuard(c)
	if err != nil {
		return err
	}
	media := uint16(0)
	if shared != nil {
		media = shared.Port()
		e.media = &mediaFilter{filter: g, port: netip.AddrPortFrom(netip.Addr{}, media), log: log}
		shared.ReportClients(e.media) // before filtering starts
	}
	if err := g.Watch(ports, media); err != nil {
		return errors.Join(err, g.Close())
	}
	e.filter = g
	return nil
}

// SuspendMediaFilter lets every packet reach the media port.
func (s *Server) SuspendMediaFilter() {
	if e := &s.engine; e.filter != nil && e.media != nil {
		if err := e.filter.OpenMedia(); err != nil {
			e.media.log.Warn("suspending the packet filter failed", "err", err)
		}
	}
}

// ResumeMediaFilter undoes SuspendMediaFilter.
func (s *Server) ResumeMediaFilter() {
	if e := &s.engine; e.filter != nil && e.media != nil && !e.media.disabled.Load() {
		if err := e.filter.Watch(nil, e.media.port.Port()); err != nil {
			e.media.log.Warn("packet filter disabled on the media port", "err", err)
		}
	}
}

// mediaFilter tells the packet filter which addresses belong to media sessions.
type mediaFilter struct {
	filter   *relay.Guard
	port     netip.AddrPort // the media port on any address
	log      *slog.Logger
	disabled atomic.Bool
}

// Admit implements ClientFilter. If an address cannot be added, filtering of the media port is disabled
// so that no participant loses packets.
func (d *mediaFilter) Admit(client netip.AddrPort) {
	if err := d.filter.Admit(client, d.port); err != nil && !d.disabled.Swap(true) {
		if opened := d.filter.OpenMedia(); !errors.Is(opened, net.ErrClosed) {
			d.log.Warn("packet filter disabled on the media port", "err", errors.Join(err, opened))
		}
	}
}

// Forget implements ClientFilter.
func (d *mediaFilter) Forget(client netip.AddrPort) {
	_ = d.filter.Forget(client, d.port) // a stale entry only exempts the address from the filter; the SFU drops its packets
}

func (e engine) expose(metrics *obs.Metrics) {
	metrics.GaugeFunc("sotto_turn_engine", "Constant 1, labeled with the engine that relays TURN channels.", func() float64 { return 1 },
		obs.Label{Name: "engine", Value: e.offloader.Engine()})
	if e.Batch != nil {
		obs.Expose(metrics, "sotto_turn_batch", func() (relay.BatchStats, error) { return e.Batch.Stats(), nil })
	}
	if e.filter != nil {
		metrics.GaugeFunc("sotto_turn_guard_interfaces", "Interfaces that the eBPF packet filter is attached to.", func() float64 { return float64(e.filter.Interfaces()) })
		for _, name := range bpf.GuardVerdicts() {
			metrics.CounterFunc("sotto_turn_guard_packets_total", "Packets to the TURN UDP ports, by verdict of the eBPF packet filter.", func() float64 {
				v, err := e.filter.Verdicts()
				if err != nil {
					return 0
				}
				return float64(v[name])
			}, obs.Label{Name: "verdict", Value: name})
		}
	}
	if e.Kernel == nil {
		return
	}
	obs.Expose(metrics, "sotto_turn_kernel", func() (relay.Stats, error) { return e.Kernel.Stats(), nil })
	for _, name := range relay.Verdicts() {
		metrics.CounterFunc("sotto_turn_kernel_packets_total", "Packets seen by the eBPF relay program, by verdict.", func() float64 {
			v, err := e.Kernel.Verdicts()
			if err != nil {
				return 0
			}
			return float64(v[name])
		}, obs.Label{Name: "verdict", Value: name})
	}
}

// ExamineEngine opens the TURN engine that serve would choose, and closes it again.
func ExamineEngine(cfg config.Config) *doctor.Engine {
	if !cfg.TURN.Enabled {
		return nil
	}
	out := &doctor.Engine{Wanted: cfg.TURN.Engine}
	local, err := relayAddresses(cfg.TURN, parseAddrs(hostaddr.ListHosts(cfg.Media.PublicAddresses)))
	if err == nil {
		var e engine
		if e, err = openEngine(cfg.TURN, local); err == nil {
			out.Name, out.Interfaces = e.offloader.Engine(), e.Interfaces
			err = cmp.Or(e.Degraded, e.offloader.Close())
		}
	}
	if err != nil {
		out.Why = oneline.Format(err)
	}
	return out
}

// DescribeEngine returns the engine that is in use, or nil if the server is not running.
func (s *Server) DescribeEngine() *doctor.Engine {
	if s.server.Load() == nil {
		return nil
	}
	out := &doctor.Engine{Wanted: s.cfg.Engine, Name: s.engine.offloader.Engine(), Interfaces: s.engine.Interfaces}
	if s.engine.Degraded != nil {
		out.Why = oneline.Format(s.engine.Degraded)
	}
	return out
}
