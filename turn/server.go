package turn

import (
	"errors"
	"log/slog"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	pion "github.com/pion/turn/v5"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/net/ratelimit"
	"github.com/sotto-edge/sotto/turn/internal/pionturn"
)

// Server is a TURN server.
type Server struct {
	cfg     Config
	log     *slog.Logger
	realms  []*realm         // the first is that of who names none
	signer  *pionturn.Signer // of the instance that serves the annex
	annex   *annex
	limiter *requestLimiter
	network *network
	flows   *flowManager

	refusals  refusalLog
	counters  counters
	relayed   struct{ up, down, offloadedUp, offloadedDown traffic }
	offloaded atomic.Int64

	table table
	mu    sync.Mutex // taken under the library's locks, never with the table's
	// Requests that the library is at work on.
	pending   map[key]*request
	instances map[*instance]struct{}
	conns     map[*stream]struct{}
	from      ratelimit.Shares // of conns
	// The 5-tuples that are made up for clients, and how many have been.
	madeUp map[key]madeUp
	drawn  uint64

	reserved map[netip.AddrPort]*reservation
	orphans  map[key]*allocation // ended, but still in pion/turn

	closing chan struct{}
	once    sync.Once
	err     error
	running sync.WaitGroup
}

// New starts a server. It takes the sockets and listeners over, and closes them when it fails.
func New(cfg Config) (*Server, error) {
	if err := cfg.defaults(); err != nil {
		closeAll(cfg.Sockets, cfg.Listeners)
		return nil, err
	}
	s := &Server{
		cfg: cfg, log: cfg.Log, signer: pionturn.NewSigner(), table: newTable(),
		network: newNetwork(Addresses{Relay4: cfg.Relay4, Relay6: cfg.Relay6, Public4: cfg.Public4, Public6: cfg.Public6}),
		pending: make(map[key]*request), instances: make(map[*instance]struct{}), conns: make(map[*stream]struct{}), madeUp: make(map[key]madeUp),
		reserved: make(map[netip.AddrPort]*reservation),
		orphans:  make(map[key]*allocation),
		refusals: refusalLog{log: cfg.Log, limits: make(map[string]*refusalLimit)},
		closing:  make(chan struct{}),
	}
	s.annex, s.flows, s.limiter = newAnnex(s), newFlowManager(s), newRequestLimiter(&cfg, s.closing)
	for i, r := range append([]Realm{{Auth: cfg.Auth, Peers: cfg.Peers, Limits: cfg.Limits}}, cfg.Realms...) {
		s.realms = append(s.realms, newRealm(r, i))
	}
	if _, err := startInstance(s, s.signer, cfg.Sockets, cfg.Listeners, s.annex); err != nil {
		closeAll(cfg.Sockets, cfg.Listeners)
		return nil, err
	}
	go s.flows.run()
	return s, nil
}

// events keeps the table true to what the library does.
func (s *Server) events() pion.EventHandler {
	find := func(src, dst, at net.Addr) *allocation {
		if r := s.network.relays.find(toldBy(at)); r != nil {
			// The port of an orphan may belong to another allocation by now.
			if a := r.alloc.Load(); a != nil && a.inner.client == addrPort(src) && a.inner.server == addrPort(dst) && a.inner.stream == toldBy(src).tcp {
				return a
			}
		}
		return nil
	}
	addr := func(ip net.IP) netip.Addr {
		a, _ := netip.AddrFromSlice(ip)
		return a.Unmap()
	}
	return pion.EventHandler{
		OnAllocationCreated: func(src, dst net.Addr, _, _, _ string, told net.Addr, _ int) { s.created(src, dst, told) },
		OnPermissionCreated: func(src, dst net.Addr, _, _, _ string, told net.Addr, peer net.IP) {
			if a := find(src, dst, told); a != nil {
				a.permit(addr(peer))
			}
		},
		OnPermissionDeleted: func(src, dst net.Addr, _, _, _ string, told net.Addr, peer net.IP) {
			if a := find(src, dst, told); a != nil {
				a.forbid(addr(peer))
			}
		},
		OnChannelCreated: func(src, dst net.Addr, _, _, _ string, told, peer net.Addr, number uint16) {
			if a := find(src, dst, told); a != nil {
				a.bind(number, addrPort(peer))
			}
		},
		OnChannelDeleted: func(src, dst net.Addr, _, _, _ string, told, _ net.Addr, number uint16) {
			if a := find(src, dst, told); a != nil {
				a.unbind(number)
			}
		},
	}
}

// created makes a relayed address an allocation.
func (s *Server) created(src, dst, at net.Addr) {
	_, tcp := src.(*net.TCPAddr)
	k := key{client: addrPort(src), server: addrPort(dst), stream: tcp}
	s.mu.Lock()
	r, rel := s.pending[k], s.network.relays.find(toldBy(at))
	s.mu.Unlock()
	if r == nil || rel == nil || rel.user == nil {
		return
	}
	a := &allocation{
		id: id.New("a_"), inner: k, user: rel.user, rel: rel, relayed: rel.told, local: rel.local, created: time.Now(), mobile: r.mobile, home: s,
		origin: ratelimit.SourceOfAddr(r.client.Addr()), charge: newMeetingCharge(r),
		permitted: make(map[netip.Addr]bool), channels: make(map[uint16]*channel),
	}
	from := r.source // without the request that it is of
	a.from.Store(&from)
	if r.dontFragment && !rel.tcp {
		rel.dontFragment = true
		dontFragment(rel.under, rel.local.Addr(), true)
	}
	rel.tx, rel.mediaOnly = r.tx, r.mediaOnly
	if r.transport == UDP && k == r.key && !r.reserves { // others are ended through their reader
		rel.replaceReader()
	}
	rel.alloc.Store(a)
	s.table.put(a)
	s.flows.enqueue(flowTask{opened: rel.told})
	s.counters.created.Add(1)
	s.cfg.Allocated()
	if st, ok := r.port.(*stream); ok && k != r.key && !a.mobile && st.gone.Load() {
		rel.shut() // the connection that it was to end with has ended
	}
	s.log.Debug("TURN allocation", "client", r.client, "over", string(r.transport), "relayed", rel.told, "user", truncateText(rel.user.name))
}

// admit takes a connection in, if there is room.
func (s *Server) admit(st *stream) bool {
	from := ratelimit.SourceOfAddr(st.source.client.Addr())
	s.mu.Lock()
	defer s.mu.Unlock()
	if left := s.cfg.Limits.Connections - len(s.conns); left <= 0 || s.from.OverShare(from, left) || s.over() {
		s.counters.connections.Add(1)
		return false
	}
	s.conns[st] = struct{}{}
	s.from.Acquire(from)
	return true
}

func (s *Server) dismiss(st *stream) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.conns, st)
	s.from.Release(ratelimit.SourceOfAddr(st.source.client.Addr()))
}

func (s *Server) over() bool {
	select {
	case <-s.closing:
		return true
	default:
		return false
	}
}

// Engine is the name of what relays bound channels.
func (s *Server) Engine() string { return s.cfg.Offloader.Engine() }

// Allocations returns the allocations of now, the oldest first.
func (s *Server) Allocations() []Allocation {
	s.flows.readAllCounters()
	all := s.table.all()
	out := make([]Allocation, len(all))
	for i, a := range all {
		out[i] = a.show()
	}
	slices.SortFunc(out, func(a, b Allocation) int { return a.Created.Compare(b.Created) })
	return out
}

// HasAllocations reports whether any client has an allocation. Unlike Stats, it takes constant time.
func (s *Server) HasAllocations() bool { return s.counters.created.Load() != s.counters.deleted.Load() }

// End ends an allocation, and says whether there was one of that id.
func (s *Server) End(id string) bool {
	for _, a := range s.table.all() {
		if a.id == id {
			s.counters.ended.Add(1)
			if a.rel.readerless {
				s.addOrphan(a)
				a.rel.shut()
				return true
			}
			a.rel.shut()
			select { // its client may make another at once: the library has forgotten this one, which it does as soon as its socket is closed
			case <-a.rel.free:
			case <-s.closing:
			}
			return true
		}
	}
	return false
}

// Close ends all allocations and returns when their sockets are closed. The Offloader is not closed: it is the caller's.
func (s *Server) Close() error {
	s.once.Do(func() {
		close(s.closing)
		s.mu.Lock()
		instances := slices.Collect(maps.Keys(s.instances))
		s.mu.Unlock()
		for _, in := range instances {
			s.err = errors.Join(s.err, in.Close())
		}
		s.mu.Lock()
		conns := make([]*stream, 0, len(s.conns))
		for st := range s.conns {
			conns = append(conns, st)
		}
		reserved := slices.Collect(maps.Keys(s.reserved))
		s.mu.Unlock()
		for _, at := range reserved {
			if c := s.claim(at); c != nil {
				_ = c.Close()
			}
		}
		for _, st := range conns {
			_ = st.Close()
		}
		for _, r := range s.network.relays.list() {
			r.shut()
		}
		s.flows.close()
		s.running.Wait()
	})
	return s.err
}
