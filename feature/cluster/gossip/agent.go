package gossip

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/sotto-edge/sotto/feature/cluster/link"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/roster"
	"github.com/sotto-edge/sotto/internal/system/cadence"
)

const (
	// tickInterval is the period of load updates and of attempts to reach missing peers. memberlist
	// itself stops contacting a failed node, so a long partition would never heal.
	tickInterval = time.Second
	// confirmTimeout is the time that a new memberlist has to find the peers known before.
	confirmTimeout = 2 * exchangeTimeout
	leaveTimeout   = 500 * time.Millisecond
)

// agent is one run of memberlist, with the tasks that keep it connected.
type agent struct {
	m         *Members
	wg        sync.WaitGroup
	exchanges net.Listener
	stop      chan error    // a reason for which this node must stop
	suspected chan struct{} // memberlist has given up on a process

	listMu sync.Mutex // serializes announcements and shutdown
	list   *memberlist.Memberlist
	ended  bool

	mu         sync.Mutex
	contacting map[contactKey]bool
}

// contactKey includes the name, because one member may have the former address of another.
type contactKey struct {
	name node.ID
	addr netip.AddrPort
}

func startAgent(m *Members) (*agent, error) {
	a := &agent{m: m, stop: make(chan error, 1), suspected: make(chan struct{}, 1), contacting: map[contactKey]bool{}}
	if err := a.recordOwnAddress(); err != nil {
		return nil, err
	}
	m.view.markUnconfirmed()
	a.measureLoad()

	c := memberlist.DefaultLANConfig()
	c.Name, c.Label = m.view.selfProcess().memberlistName(), "sotto-"+m.cfg.Identity.Authority().Pin().ClusterID()
	c.ProbeTimeout, c.ProbeInterval, c.GossipInterval = m.cfg.MaxRTT, 2*m.cfg.MaxRTT, m.cfg.MaxRTT
	c.SuspicionMult, c.SuspicionMaxTimeoutMult, c.AwarenessMaxMultiplier = 2, 1, 4
	c.TCPTimeout, c.PushPullInterval, c.GossipToTheDeadTime = exchangeTimeout, 10*time.Second, 5*time.Second
	c.EnableCompression = false // allocates tens of kilobytes per datagram
	c.DNSConfigPath = ""
	t, err := startTransport(m, c.Label)
	if err != nil {
		return nil, fmt.Errorf("gossip: %w", err)
	}
	d := delegate{m, a.suspected, t.ctx, c.UDPBufferSize - datagramOverhead - len(c.Label)}
	c.Transport, c.Keyring, c.Logger = t, &m.keys.ring, log.New(d, "", 0)
	c.Delegate, c.Events, c.Alive, c.Ping = d, d, d, d
	if a.list, err = memberlist.Create(c); err != nil {
		return nil, errors.Join(fmt.Errorf("gossip: %w", err), t.Shutdown())
	}
	a.exchanges = m.cfg.Links.Listen(exchangeProtocol)
	return a, nil
}

func (a *agent) run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer func() {
		cancel()
		a.exchanges.Close()
		a.listMu.Lock()
		a.ended = true
		a.list.Shutdown()
		a.listMu.Unlock()
		a.wg.Wait()
	}()
	a.wg.Go(func() {
		for {
			c, err := a.exchanges.Accept()
			if err != nil {
				return
			}
			a.wg.Go(func() { a.m.serveExchange(ctx, c.(*link.Conn)) })
		}
	})

	tick := cadence.After(tickInterval)
	var announced announcement
	confirm := time.After(confirmTimeout)
	changed, last := a.m.Changed(), a.m.List()
	a.contactPeers(ctx)
	for {
		select {
		case <-tick:
			tick = cadence.After(tickInterval)
			a.measureLoad()
			interval := computeLoadInterval(len(last), a.m.cfg.MaxRTT) - tickInterval/2 // the nearest tick
			if self := a.m.view.selfProcess(); announced.isOutdated(self, time.Now(), interval) {
				announced = announcement{self, time.Now()}
				a.announce(time.Millisecond)
			}
			a.contactPeers(ctx)
		case <-a.m.wake:
			if a.m.cfg.Roster.Removed(a.m.cfg.Identity.KeyID()) {
				return ErrRemoved
			}
			announced = announcement{} // the next tick repeats it
			a.announce(time.Millisecond)
		case <-changed:
			changed = a.m.Changed()
			for _, old := range last {
				if now, _ := a.m.Get(old.ID); !now.Reachable() || now.Incarnation != old.Incarnation {
					a.m.cfg.Links.CloseIdle(old.ID)
				}
			}
			last = a.m.List()
		case <-a.suspected:
			for _, s := range a.m.view.takeSuspects() {
				a.wg.Go(func() { a.verifyFailure(ctx, s) })
			}
		case <-confirm:
			a.m.view.failUnconfirmed()
		case err := <-a.stop:
			return err
		case <-ctx.Done():
			return nil
		}
	}
}

func (a *agent) measureLoad() {
	load := a.m.cfg.Load()
	a.m.view.change(func() { a.m.view.self.Load = load })
}

// announce queues this node's metadata for gossip, and waits at most timeout until it is sent.
func (a *agent) announce(timeout time.Duration) {
	a.listMu.Lock()
	defer a.listMu.Unlock()
	if !a.ended {
		a.m.news.record()
		_ = a.list.UpdateNode(timeout) // the only error is the timeout
	}
}

// leave sends the state Left as metadata first, because memberlist's events do not distinguish a
// node that left from one that failed.
func (a *agent) leave() {
	a.announce(leaveTimeout)
	a.listMu.Lock()
	defer a.listMu.Unlock()
	if !a.ended {
		a.ended = true
		_ = a.list.Leave(leaveTimeout)
	}
}

// recordOwnAddress puts this node's address into the roster. The revision is a time, so that it
// also exceeds those that a restored roster has forgotten.
func (a *agent) recordOwnAddress() error {
	cfg := &a.m.cfg
	return a.m.updateRoster(func(s roster.State) (roster.State, error) {
		self, ok := s.Find(cfg.Identity.KeyID())
		if !ok || self.Addr == cfg.Self.Link {
			return s, nil
		}
		self.Addr, self.Revision = cfg.Self.Link, max(self.Revision+1, uint64(time.Now().UnixMilli()))
		return s.With(self), nil
	})
}

// contactPeers rejoins the members that memberlist does not monitor, exchanges rosters with those
// whose digest differs, and looks for an older copy of this node.
func (a *agent) contactPeers(ctx context.Context) {
	self, running := a.m.view.snapshot()
	if self.State == node.Left {
		return
	}
	state := a.m.cfg.Roster.State()
	for _, member := range state.Active() {
		monitored := slices.ContainsFunc(running, func(o observation) bool { return o.key == member.Key && !o.unconfirmed })
		if member.Key == self.key || monitored {
			continue
		}
		for _, addr := range slices.Compact([]netip.AddrPort{member.Addr, a.m.cfg.FindAddress(member.Name)}) {
			if addr.IsValid() {
				a.contact(contactKey{member.Name, addr}, func() { a.syncPeer(ctx, member.Name, addr, true) })
			}
		}
	}
	duplicated := false
	for _, o := range running {
		switch {
		case o.key == self.key && o.Link != self.Link:
			duplicated = true
			if o.started <= self.started {
				a.contact(contactKey{o.ID, o.Link}, func() { a.requestStop(a.m.checkDuplicate(ctx, o.Link)) })
			}
		case o.key != self.key && o.digest != self.digest:
			a.contact(contactKey{o.ID, o.Link}, func() { a.syncPeer(ctx, o.ID, o.Link, false) })
		}
	}
	if own, _ := state.Find(self.key); own.Addr != self.Link && !duplicated {
		if err := a.recordOwnAddress(); err != nil {
			a.m.cfg.Log.Error("cluster roster not saved", "err", err)
		}
	}
}

// contact runs f in the background, unless an earlier one for the key is still running.
func (a *agent) contact(key contactKey, f func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.contacting[key] {
		return
	}
	a.contacting[key] = true
	a.wg.Go(func() {
		f()
		a.mu.Lock()
		defer a.mu.Unlock()
		delete(a.contacting, key)
	})
}

// syncPeer exchanges rosters, so that both nodes have the current gossip keys, and then joins.
func (a *agent) syncPeer(ctx context.Context, name node.ID, addr netip.AddrPort, join bool) {
	err := a.m.syncRoster(ctx, name, addr)
	if err == nil && join {
		if _, err = a.list.Join([]string{addr.String()}); err == nil {
			a.m.rejoins.Add(1)
		}
	}
	var refusal *link.Refusal
	switch {
	case err == nil:
	case errors.As(err, &refusal) && refusal.Reason == link.Removed:
		a.requestStop(ErrRemoved)
	case refusal != nil && refusal.Reason != link.UnknownProtocol && a.m.logRate.Allow():
		a.m.cfg.Log.Warn("cluster peer refused this node", "node", name, "err", err)
	default:
		a.m.cfg.Log.Debug("cluster peer not reached", "node", name, "err", err)
	}
}

func (a *agent) requestStop(err error) {
	if err == nil {
		return
	}
	select {
	case a.stop <- err:
	default:
	}
}

// delegate receives memberlist's callbacks and log.
type delegate struct {
	m             *Members
	suspected     chan<- struct{}
	ctx           context.Context // ends with memberlist
	datagramSpace int             // for broadcasts in an empty datagram
}

func (d delegate) NodeMeta(int) []byte         { return encodeMeta(d.m.view.selfProcess()) }
func (delegate) LocalState(bool) []byte        { return nil }
func (delegate) MergeRemoteState([]byte, bool) {}

// NotifyAlive refuses malformed metadata, and removed and outdated nodes, before memberlist records them.
func (d delegate) NotifyAlive(n *memberlist.Node) error {
	p, err := parseMeta(n.Meta)
	if err == nil && p.memberlistName() != n.Name {
		err = fmt.Errorf("metadata of node %s belongs to another process", p.ID)
	}
	if err != nil {
		d.m.dropMalformed(err)
		return err
	}
	switch {
	case p.key == d.m.cfg.Identity.KeyID():
		return nil
	case d.m.cfg.Roster.Removed(p.key):
		return errors.New("the node was removed")
	}
	return d.m.admitVersion(p)
}

func (d delegate) NotifyJoin(n *memberlist.Node) { d.NotifyUpdate(n) }

func (d delegate) NotifyUpdate(n *memberlist.Node) {
	d.m.news.record()
	if p, err := parseMeta(n.Meta); err == nil {
		d.m.view.observe(p, false)
	}
}

func (d delegate) NotifyLeave(n *memberlist.Node) {
	d.m.news.record()
	d.m.view.markSuspect(n.Name)
	select {
	case d.suspected <- struct{}{}:
	default:
	}
}

// rejections are the log lines by which memberlist reports a message that it cannot read. It has no
// callback for them.
var rejections = []string{"Decrypt packet failed", "Failed to decode", "invalid checksum", "not supported", "unacceptable label", "invalid msgType", "could decrypt", "not encrypted"}

func (d delegate) Write(line []byte) (int, error) {
	_, text, _ := strings.Cut(strings.TrimSpace(string(line)), " ")
	// A member that gives up a probe closes its stream unused, which memberlist takes for a wrong label.
	unused := strings.Contains(text, `stream with unacceptable label ""`)
	if !unused && slices.ContainsFunc(rejections, func(r string) bool { return strings.Contains(text, r) }) {
		d.m.dropMalformed(text)
	} else {
		d.m.cfg.Log.Debug("gossip", "detail", text)
	}
	return len(line), nil
}
