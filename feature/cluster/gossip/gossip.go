// Package gossip tracks which nodes of a cluster are running, and their load, with
// hashicorp/memberlist. It also replicates the roster, over the links.
//
// Start with [New], [Members.CheckPeers] and [Members.Start]. Datagrams are encrypted with a key that
// all members share, so what they carry is only a hint. Admissions, removals and keys travel over
// mutual TLS, which also lets a node that missed a key rotation catch up.
package gossip

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/sotto-edge/sotto/feature/cluster/link"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/pki"
	"github.com/sotto-edge/sotto/feature/cluster/roster"
)

// Errors with which gossip and CheckPeers end this node's membership.
var (
	ErrRemoved   = errors.New("this node was removed from the cluster")
	ErrDuplicate = errors.New("another running node has this node's name and certificate")
)

// Config configures Members.
type Config struct {
	// Self describes this node. New sets its ID, Incarnation and State.
	Self     node.Info
	Identity *pki.Identity
	Roster   *roster.File
	// Links must resolve names with [Members.Resolve], ask [Members.CheckLink] and refuse the roster's removed keys.
	Links *link.Endpoint
	// Socket is the UDP port at Self.Link. The caller closes it after gossip has ended.
	Socket *net.UDPConn
	// Load measures this node's load; it is called once per second. Nil: no load.
	Load func() node.Load
	// Database identifies the database that this node uses. Nil or "": none or unknown.
	Database func() string
	// FindAddress returns a further address at which to look for a missing member, or the zero
	// value. It need not be trusted, because the link authenticates the member. It may be nil.
	FindAddress func(node.ID) netip.AddrPort
	// IsLinked reports whether a connection with heartbeats is open to a member, whose end the caller
	// passes to [Members.ReportLostLink]. An idle cluster then needs few probes. It may be nil.
	IsLinked func(node.ID) bool
	// IsStalling reports whether this node's statements stall or fail. Nil: it has no database.
	IsStalling func() bool
	// MaxRTT is the longest round-trip time between nodes. A lost host is detected after about 12
	// times as long. Default: 100 ms.
	MaxRTT time.Duration
	Log    *slog.Logger
}

// Stats counts the members and gossip messages.
type Stats struct {
	Alive     int    `metric:"nodes_alive" help:"Running nodes that are not draining, including this one."`
	Draining  int    `metric:"nodes_draining" help:"Running nodes that take no new meetings."`
	Failed    int    `metric:"nodes_failed" help:"Members that do not respond."`
	Left      int    `metric:"nodes_left" help:"Members that were shut down."`
	Malformed uint64 `metric:"gossip_malformed_total" help:"Gossip and roster messages dropped because they were malformed, of another cluster, or encrypted with an unknown key."`
	Rejoins   uint64 `metric:"gossip_rejoins_total" help:"Times that this node re-established gossip with a remembered peer."`
	Keys      int    `metric:"gossip_key_revision" help:"Revision of the gossip keyring. It is the same on all nodes once a rotation has reached them."`
}

// Members is one node's view of the cluster. It is safe for concurrent use.
type Members struct {
	cfg     Config
	view    view
	keys    keyring
	wake    chan struct{} // this node's state or roster has changed
	agent   atomic.Pointer[agent]
	logRate *rate.Limiter // of malformed messages, which anyone can cause

	news      activity // memberlist may have something to gossip
	lostLinks activity
	watchers  atomic.Int32 // callers of KeepProbing
	echoes    measurements
	outdated  sync.Map // the error of checkVersion by node.ID

	rotation  sync.Mutex
	malformed atomic.Uint64
	rejoins   atomic.Uint64
}

// New returns a view in which every other member has failed. It sends nothing.
func New(cfg Config) *Members {
	cfg.MaxRTT = cmp.Or(cfg.MaxRTT, 100*time.Millisecond)
	if cfg.Load == nil {
		cfg.Load = func() node.Load { return cfg.Self.Load }
	}
	if cfg.Database == nil {
		cfg.Database = func() string { return "" }
	}
	if cfg.FindAddress == nil {
		cfg.FindAddress = func(node.ID) netip.AddrPort { return netip.AddrPort{} }
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	self := process{Info: cfg.Self, key: cfg.Identity.KeyID(), started: time.Now().UnixMilli()}
	self.ID, self.Incarnation, self.State = cfg.Identity.Name(), max(rand.Uint64(), 1), node.Alive
	m := &Members{cfg: cfg, wake: make(chan struct{}, 1), logRate: rate.NewLimiter(rate.Every(10*time.Second), 5)}
	m.echoes.series = map[uint64]*Echoes{}
	m.view.roster, m.view.self, m.view.processes = cfg.Roster, self, map[string]*observation{}
	m.applyRoster()
	return m
}

// Self describes this node.
func (m *Members) Self() node.Info { return m.view.selfProcess().Info }

// List returns all members, including this node and failed ones, sorted by ID.
func (m *Members) List() []node.Info { return slices.Clone(*m.view.list.Load()) }

// Get returns a member.
func (m *Members) Get(id node.ID) (node.Info, bool) {
	list := *m.view.list.Load()
	i, ok := slices.BinarySearchFunc(list, id, func(n node.Info, id node.ID) int { return cmp.Compare(n.ID, id) })
	if !ok {
		return node.Info{}, false
	}
	return list[i], true
}

// Resolve returns the address of a member's links.
func (m *Members) Resolve(id node.ID) (netip.AddrPort, bool) {
	n, ok := m.Get(id)
	if member, known := m.cfg.Roster.State().Named(id); known && !n.Reachable() {
		return member.Addr, member.Addr.IsValid()
	}
	return n.Link, ok
}

// Changed returns a channel that is closed at the next change of membership, or of a member's state
// or incarnation. Take it before reading the list.
func (m *Members) Changed() <-chan struct{} { return m.view.changed.Wait() }

// SetDraining sets whether this node refuses new meetings and standby roles. A restart clears it.
func (m *Members) SetDraining(draining bool) {
	m.updateSelf(func(self *process) {
		switch {
		case self.State == node.Left:
		case draining:
			self.State = node.Draining
		default:
			self.State = node.Alive
		}
	})
}

// SetMedia sets the addresses of this node's media port, the most important first.
func (m *Members) SetMedia(addrs []netip.AddrPort) {
	m.updateSelf(func(self *process) { self.Media = slices.Clone(addrs) })
}

// Start registers the link protocols of gossip, so call it before the links are served. The caller
// must then call run, which gossips until its context ends, and may call Start again afterwards.
//
// run returns [ErrRemoved] or [ErrDuplicate] if this node must stop. Without a call of
// [Members.AnnounceShutdown], the other nodes see a failure, unless a successor process takes over.
func (m *Members) Start() (run func(context.Context) error) {
	a, err := startAgent(m)
	if err != nil {
		return func(context.Context) error { return err }
	}
	m.agent.Store(a)
	return func(ctx context.Context) error {
		defer m.agent.Store(nil)
		return a.run(ctx)
	}
}

// AnnounceShutdown tells the other nodes that this one is stopping on purpose. It returns when they
// have been told, or after about a second. The node remains a member.
func (m *Members) AnnounceShutdown() {
	m.view.change(func() { m.view.self.State = node.Left })
	if a := m.agent.Load(); a != nil {
		a.leave()
	}
}

// Stats returns the counters.
func (m *Members) Stats() Stats {
	s := Stats{Malformed: m.malformed.Load(), Rejoins: m.rejoins.Load(), Keys: int(m.cfg.Roster.State().Keyring.Revision)}
	for _, n := range *m.view.list.Load() {
		switch n.State {
		case node.Alive:
			s.Alive++
		case node.Draining:
			s.Draining++
		case node.Failed:
			s.Failed++
		case node.Left:
			s.Left++
		}
	}
	return s
}

// updateSelf changes this node's description and gossips it at once.
func (m *Members) updateSelf(change func(*process)) {
	m.view.change(func() { change(&m.view.self) })
	select {
	case m.wake <- struct{}{}:
	default:
	}
}

// updateRoster changes the roster and puts the result into effect.
func (m *Members) updateRoster(change func(roster.State) (roster.State, error)) error {
	err := m.cfg.Roster.Update(change)
	m.applyRoster()
	return err
}

func (m *Members) applyRoster() {
	m.keys.install(m.cfg.Roster)
	m.cfg.Links.DisconnectRemoved()
	m.updateSelf(func(self *process) { self.digest = m.cfg.Roster.State().Digest() })
}

func (m *Members) dropMalformed(cause any) {
	m.malformed.Add(1)
	if m.logRate.Allow() {
		m.cfg.Log.Warn("gossip message dropped", "err", cause)
	}
}
