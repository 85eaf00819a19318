package turn

import (
	"errors"
	"log/slog"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"

	"golang.org/x/time/rate"

	"github.com/sotto-edge/sotto/internal/net/ratelimit"
	"github.com/sotto-edge/sotto/internal/telemetry/logqueue"
	"github.com/sotto-edge/sotto/turn/internal/pionturn"
	"github.com/sotto-edge/sotto/turn/records"
)

// Server is a TURN server.
type Server struct {
	cfg     Config // its Rules are those of the start
	log     *slog.Logger
	realms  []*realm // the first is the default
	pion    *pionturn.Server
	limiter *requestLimiter
	network *network
	flows   *flowManager
	table   table

	// Changed under control.
	rules           atomic.Pointer[Rules]
	drain           atomic.Uint64 // the number of the present drain, or 0
	drainCount      uint64
	hasReadyStandby func(local netip.Addr) bool // may be nil

	flushLog   func()
	smallUsage *rate.Limiter // of the lines of allocations that relayed little
	refusals   refusalLog
	counters   counters
	relayed    struct{ up, down, offloadedUp, offloadedDown traffic }
	offloaded  atomic.Int64

	// replayLock orders replays, terminations and changes of the addresses. It is taken before control.
	replayLock sync.Mutex
	replaying  atomic.Bool
	loggedHeld int // how many records the last replayHeld has left

	// control makes each change of pion/turn and the table one step. It is taken before the locks below,
	// and never to relay a datagram.
	control      sync.Mutex
	reservations map[string]*reservation // by token

	mu          sync.Mutex
	groups      map[*listenerGroup]struct{}
	streams     map[*stream]struct{}
	streamsFrom ratelimit.Shares

	closing chan struct{}
	once    sync.Once
	err     error
	running sync.WaitGroup // readers of relayed sockets
}

// New starts a server. It takes the sockets and listeners over, and closes them when it fails.
func New(cfg Config) (*Server, error) {
	var engine *pionturn.Server
	err := cfg.defaults()
	if err == nil {
		engine, err = pionturn.Start(pionLifetimes)
	}
	if err != nil {
		_ = closeAll(cfg.Sockets, cfg.Listeners)
		return nil, err
	}
	var flushLog func()
	cfg.Log, flushLog = logqueue.Ensure(cfg.Log)
	s := &Server{
		cfg: cfg, log: cfg.Log, flushLog: flushLog, smallUsage: rate.NewLimiter(smallUsageRate, smallUsageBurst), pion: engine, table: newTable(),
		network:      newNetwork(Addresses{Relay4: cfg.Relay4, Relay6: cfg.Relay6, Public4: cfg.Public4, Public6: cfg.Public6}),
		refusals:     refusalLog{log: cfg.Log, limits: map[string]*refusalLimit{}},
		reservations: map[string]*reservation{},
		groups:       map[*listenerGroup]struct{}{},
		streams:      map[*stream]struct{}{},
		closing:      make(chan struct{}),
	}
	s.rules.Store(&cfg.Rules)
	s.flows, s.limiter = newFlowManager(s), newRequestLimiter(&s.rules, s.closing)
	for i, r := range cfg.listRealms() {
		s.realms = append(s.realms, newRealm(r, i))
	}
	go s.flows.run()
	if cfg.Records != nil {
		cfg.Records.SetServer(recordSource{s})
	}
	_, _ = s.Attach(cfg.Sockets, cfg.Listeners) // fails only after Close
	return s, nil
}

// Engine is the name of what relays bound channels.
func (s *Server) Engine() string { return s.cfg.Offloader.Engine() }

// Allocations returns the current allocations, the oldest first.
func (s *Server) Allocations() []Allocation {
	s.flows.readAllCounters()
	all := s.table.all()
	out := make([]Allocation, len(all))
	for i, a := range all {
		out[i] = a.describe()
	}
	slices.SortFunc(out, func(a, b Allocation) int { return a.Created.Compare(b.Created) })
	return out
}

// HasAllocations reports whether any client has an allocation. Unlike Stats, it takes constant time.
func (s *Server) HasAllocations() bool { return s.counters.created.Load() != s.counters.deleted.Load() }

// The errors of [Server.End].
var (
	ErrNoAllocation = errors.New("turn: no such allocation")
	ErrStopping     = errors.New("turn: the server is stopping")
)

// End ends an allocation and closes its socket, or ends a held record. [records.Store.Confirm] waits until
// that lasts. If that fails, both may be called again. A server that is stopping refuses, because the kernel
// may go on relaying the allocation.
func (s *Server) End(id string) error {
	s.replayLock.Lock()
	defer s.replayLock.Unlock()
	a, store := s.table.findByID(id), s.cfg.Records
	if a != nil && s.IsStopping() {
		return ErrStopping
	}
	if a == nil || !s.endAllocation(a, endByOperator) {
		var r *records.Record
		if store != nil {
			r = store.Find(id)
		}
		switch {
		case r == nil || r.State != records.Live && r.State != records.Terminated:
			return ErrNoAllocation
		case s.IsStopping():
			return ErrStopping
		case r.State == records.Terminated:
			return nil
		}
		store.Terminate(id)
	}
	s.counters.ended.Add(1)
	s.flows.finishTasks()
	return nil
}

// IsStopping reports whether [Server.Close] has begun.
func (s *Server) IsStopping() bool { return s.isClosing() }

// Close ends all allocations, or leaves them to Config.Records, and returns when their sockets are closed.
// The caller then closes the Offloader and the Guard; see isSuspending.
func (s *Server) Close() error {
	s.once.Do(func() {
		s.replayLock.Lock()
		close(s.closing)
		s.replayLock.Unlock()
		s.flows.readFinalCounters()
		s.mu.Lock()
		groups := slices.Collect(maps.Keys(s.groups))
		s.mu.Unlock()
		for _, g := range groups {
			s.err = errors.Join(s.err, g.Close())
		}
		s.endAllocations(endStopped, func(*allocation) bool { return true })
		s.control.Lock()
		for token := range s.reservations {
			s.cancelReservation(token)
		}
		s.control.Unlock()
		s.flows.close()
		s.running.Wait()
		s.err = errors.Join(s.err, s.pion.Close())
		s.flushLog()
	})
	return s.err
}

func (s *Server) isClosing() bool { return isDone(s.closing) }

// isSuspending reports whether the server is closing and its allocations live on in their records. Their
// entries then stay in the Offloader and the Guard, so that the kernel goes on relaying until those close.
func (s *Server) isSuspending() bool { return s.cfg.Records != nil && s.isClosing() }
