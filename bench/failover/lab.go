// Package failover moves a live meeting between media nodes, each with its own UDP port, behind
// one signaling frontend.
//
// It copies the state from the active node to the standby on every change and ten times a second.
// It guarantees that:
//   - the standby knows a session before the client gets its first offer;
//   - a handover to a node that the clients were offered never makes them renegotiate;
//   - Close returns after all goroutines have ended.
//
// The real signaling service runs in the same process and survives the handover; the loss of
// signaling is not modelled. State is copied by function call, not over a network.
package failover

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/sfu/transport"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/ws"
)

// copyInterval is the time between copies when nothing changes.
const copyInterval = 100 * time.Millisecond

// Mode says how a node goes.
type Mode string

// The modes of a hand-over.
const (
	// Planned freezes the first node and hands its last state on.
	Planned Mode = "planned"
	// Crash stops the first node without a word. The second has a copy that is up to a tenth of a second old.
	Crash Mode = "crash"
)

// ErrDone says that a lab of two nodes has made its only handover.
var ErrDone = errors.New("failover: handed over already")

// Config is what a Lab is made of. The zero value is on loopback.
type Config struct {
	// Address is where both media ports are, the one beside the other.
	Address netip.Addr
	// Log hears of both nodes and of the signaling.
	Log *slog.Logger
	// Nodes is the number of nodes, from 2 (the default) to 4. More than two form a ring: the next node holds
	// the keys, the others have ICE-only copies, and a node that has handed over becomes the last standby.
	Nodes int
	// Secret is the nodes' key for ICE user name fragments; zero means a random one.
	Secret transport.UfragKey
}

// Lab is the media nodes and the signaling frontend.
type Lab struct {
	ring []*sfu.Node
	svc  *signaling.Service
	door http.Handler
	log  *slog.Logger

	relay  relay
	cancel context.CancelFunc
	work   sync.WaitGroup
	once   sync.Once

	mu       sync.Mutex           // of everything below; held while a copy is made and while the conference changes hands
	owner    int                  // index in ring
	over     bool                 // no standby is left
	replicas map[string]*replicas // by conference
	seats    map[string]map[sfu.ParticipantID]*seat
	offers   map[sfu.ParticipantID]int
	failed   int // copies that did not succeed
}

// replicas are the copies of one conference, by index in the ring.
type replicas struct {
	standbys map[int]*sfu.Standby
	digests  map[int][32]byte
	copiedAt time.Time
}

// Report says what a hand-over did.
type Report struct {
	Mode     Mode           `json:"mode"`
	From     netip.AddrPort `json:"from"`
	To       netip.AddrPort `json:"to"`
	Sessions int            `json:"sessions"`
	// Took is the time from the end of the first node to the nomination by the second.
	Took time.Duration `json:"took_ns"`
	// Age is how old the copy was that the second node went on with; 0 for a planned hand-over.
	Age time.Duration `json:"age_ns"`
	// FailedCopies is how many copies the second node did not take before.
	FailedCopies int `json:"failed_copies"`
}

// New starts the nodes and the signaling. The caller closes the Lab.
func New(cfg Config) (*Lab, error) {
	if !cfg.Address.IsValid() {
		cfg.Address = netip.AddrFrom4([4]byte{127, 0, 0, 1})
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	if cfg.Nodes = cmp.Or(cfg.Nodes, 2); cfg.Nodes < 2 || cfg.Nodes > 4 {
		return nil, fmt.Errorf("failover: %d nodes, want 2 to 4", cfg.Nodes)
	}
	l := &Lab{
		log: cfg.Log, replicas: make(map[string]*replicas),
		seats: make(map[string]map[sfu.ParticipantID]*seat), offers: make(map[sfu.ParticipantID]int),
	}
	l.relay.init()
	var key [32]byte
	_, _ = rand.Read(key[:]) // never fails (crypto/rand)
	rooms := signaling.NewRooms(id.NewRooms(key), nil)
	var err error
	l.svc, err = signaling.New(signaling.Config{
		Media: l, Tokens: &signaling.Tokens{Signer: token.NewSigner(token.NewSeed())}, Rooms: rooms,
	}, cfg.Log)
	if err != nil {
		return nil, fmt.Errorf("failover: %w", err)
	}
	l.door = ws.New(l.svc, ws.Config{}, cfg.Log)
	if err := l.startNodes(cfg); err != nil {
		return nil, errors.Join(err, l.svc.Close(), l.closeNodes())
	}
	ctx, cancel := context.WithCancel(context.Background())
	l.cancel = cancel
	l.work.Go(func() { l.relay.run(l.event) })
	l.work.Go(func() { l.copies(ctx) })
	return l, nil
}

// startNodes starts the last node first: of two nodes, the first has the second in its configuration.
func (l *Lab) startNodes(cfg Config) error {
	var key [32]byte
	_, _ = rand.Read(key[:])
	secret, err := transport.NewUfragKey(key[:])
	if err != nil {
		return fmt.Errorf("failover: %w", err)
	}
	if !cfg.Secret.IsZero() {
		secret = cfg.Secret
	}
	for i := cfg.Nodes - 1; i >= 0; i-- {
		c := sfu.Config{NodeID: uint16(i + 1), Secret: secret, Listen: netip.AddrPortFrom(cfg.Address, 0), Observer: from{l, i}}
		if cfg.Nodes == 2 && i == 0 {
			c.Standby = []netip.AddrPort{l.ring[0].LocalAddr()}
		}
		n, err := sfu.NewNode(c, cfg.Log)
		if err != nil {
			return fmt.Errorf("failover: start node %d: %w", i+1, err)
		}
		l.ring = slices.Insert(l.ring, 0, n)
	}
	return nil
}

func (l *Lab) closeNodes() (err error) {
	for _, n := range l.ring {
		err = errors.Join(err, n.Close())
	}
	return err
}

// successors returns the indices of the standbys in order of succession. The lock is held.
func (l *Lab) successors() (out []int) {
	for i := 1; i < len(l.ring) && !l.over; i++ {
		out = append(out, (l.owner+i)%len(l.ring))
	}
	return out
}

// standbyNodes returns the conferences' list of standbys. The lock is held.
func (l *Lab) standbyNodes() (out []sfu.StandbyNode) {
	if len(l.ring) == 2 {
		return nil
	}
	for _, i := range l.successors() {
		n := sfu.StandbyNode{ID: fmt.Sprint(i + 1)}
		for _, c := range l.ring[i].Candidates() {
			n.Addrs = append(n.Addrs, c.Addr)
		}
		out = append(out, n)
	}
	return out
}

// Handler is the front door: meetings and their WebSocket.
func (l *Lab) Handler() http.Handler { return l.door }

// Ports returns the media ports of the first two nodes.
func (l *Lab) Ports() (first, second netip.AddrPort) {
	return l.ring[0].LocalAddr(), l.ring[1].LocalAddr()
}

// Offers returns how many offers each participant has got.
func (l *Lab) Offers() map[string]int {
	l.mu.Lock()
	defer l.mu.Unlock()
	out := make(map[string]int)
	for p, n := range l.offers {
		out[string(p)] = n
	}
	return out
}

// Stats returns the statistics of the first two nodes; those of a halted node are zero.
func (l *Lab) Stats(ctx context.Context) (first, second sfu.Stats) {
	first, _ = l.ring[0].Stats(ctx)
	second, _ = l.ring[1].Stats(ctx)
	return first, second
}

// Close ends the meeting and all nodes. It may be called twice.
func (l *Lab) Close() error {
	var err error
	l.once.Do(func() {
		err = errors.Join(l.svc.Close(), l.closeNodes())
		l.cancel()
		l.relay.close()
		l.work.Wait()
	})
	return err
}

// HandOver moves every conference to the next node. No node serves for the duration of silence, which
// stands for the time that it takes to detect a failure.
func (l *Lab) HandOver(ctx context.Context, mode Mode, silence time.Duration) (Report, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	old, next := l.ring[l.owner], (l.owner+1)%len(l.ring)
	r := Report{Mode: mode, FailedCopies: l.failed, From: old.LocalAddr(), To: l.ring[next].LocalAddr()}
	if l.over {
		return r, ErrDone
	}
	l.owner, l.over = next, len(l.ring) == 2
	began := time.Now()
	if mode == Crash && l.over {
		if err := old.Halt(); err != nil {
			return r, fmt.Errorf("failover: %w", err)
		}
	}
	for name, rs := range l.replicas {
		if mode == Crash {
			r.Age = max(r.Age, began.Sub(rs.copiedAt))
			old.Conference(name).Abandon()
			continue
		}
		h, err := old.Conference(name).Export(ctx, sfu.Freeze)
		if err != nil {
			return r, fmt.Errorf("failover: freeze: %w", err)
		}
		if err := rs.standbys[next].Update(ctx, h); err != nil {
			return r, fmt.Errorf("failover: last state: %w", err)
		}
	}
	if err := pause(ctx, silence); err != nil {
		return r, err
	}
	for name, rs := range l.replicas {
		endpoints, err := rs.standbys[next].Activate(ctx)
		if err != nil {
			return r, fmt.Errorf("failover: activate: %w", err)
		}
		delete(rs.standbys, next)
		for p, e := range endpoints {
			r.Sessions++
			if s := l.seats[name][p]; s != nil {
				s.e.Store(e)
			}
		}
	}
	r.Took = time.Since(began)
	for name := range l.replicas {
		old.Conference(name).Abandon()
		if err := l.ring[next].Conference(name).SetStandbys(ctx, l.standbyNodes()); err != nil {
			return r, fmt.Errorf("failover: set standbys: %w", err)
		}
		l.copy(ctx, name)
	}
	return r, nil
}

func pause(ctx context.Context, d time.Duration) error {
	if d <= 0 {
		return nil
	}
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Prepare returns when every client can follow a handover to the next node. It restarts ICE where that is
// necessary.
func (l *Lab) Prepare(ctx context.Context) error {
	for {
		pending, unreached, err := l.refresh(context.WithoutCancel(ctx))
		if pending+len(unreached) == 0 || err != nil {
			return err
		}
		if err := pause(ctx, 20*time.Millisecond); err != nil {
			return fmt.Errorf("failover: %d ICE restarts pending, unreached %v: %w", pending, unreached, err)
		}
	}
}

func (l *Lab) refresh(ctx context.Context) (pending int, unreached []sfu.ParticipantID, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.over {
		return 0, nil, ErrDone
	}
	for name, rs := range l.replicas {
		l.copy(ctx, name)
		standby := rs.standbys[l.successors()[0]]
		if standby == nil { // everybody has left
			continue
		}
		list := standby.Unreached()
		n, err := l.ring[l.owner].Conference(name).RefreshStandby(ctx, list)
		if err != nil {
			return 0, nil, fmt.Errorf("failover: refresh standby: %w", err)
		}
		pending, unreached = pending+n, append(unreached, list...)
	}
	return pending, unreached, nil
}

// RestartStandbys makes all standbys lose their state, as a restart would, and return after absence.
func (l *Lab) RestartStandbys(ctx context.Context, absence time.Duration) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for name, rs := range l.replicas {
		rs.close(ctx)
		if err := l.ring[l.owner].Conference(name).Release(ctx); err != nil {
			return fmt.Errorf("failover: release: %w", err)
		}
	}
	err := pause(ctx, absence)
	for name := range l.replicas {
		l.copy(ctx, name)
	}
	return err
}

func (rs *replicas) close(ctx context.Context) {
	for _, s := range rs.standbys {
		_ = s.Close(ctx) // never fails
	}
	clear(rs.standbys)
}

// copies copies everything again and again, as long as there is a standby.
func (l *Lab) copies(ctx context.Context) {
	tick := time.NewTicker(copyInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		l.mu.Lock()
		for name := range l.replicas {
			l.copy(ctx, name)
		}
		l.mu.Unlock()
	}
}

// copy brings the standbys up to date with a conference. The lock is held.
func (l *Lab) copy(ctx context.Context, name string) {
	if l.over {
		return
	}
	err := l.replicate(ctx, name)
	if rs := l.replicas[name]; rs != nil && errors.Is(err, sfu.ErrNotFound) { // everybody has left
		rs.close(ctx)
		delete(l.replicas, name)
	}
	if err != nil && ctx.Err() == nil && !errors.Is(err, sfu.ErrClosed) && !errors.Is(err, sfu.ErrNotFound) {
		l.failed++
		l.log.Error("failover: no copy", slog.String("conference", name), slog.Any("error", err))
	}
}

func (l *Lab) replicate(ctx context.Context, name string) error {
	at, conference := time.Now(), l.ring[l.owner].Conference(name)
	h, err := conference.Export(ctx, sfu.Copy)
	if err != nil {
		return err
	}
	rs := l.replicas[name]
	if rs == nil {
		rs = &replicas{standbys: make(map[int]*sfu.Standby), digests: make(map[int][32]byte)}
		l.replicas[name] = rs
	}
	digest := h.ICEDigest()
	for rank, i := range l.successors() {
		state := h
		if rank > 0 {
			state = h.ICE()
		}
		switch {
		case rs.standbys[i] == nil:
			rs.standbys[i], err = l.ring[i].Import(ctx, state)
		case rank == 0 || rs.digests[i] != digest:
			err = rs.standbys[i].Update(ctx, state)
		}
		if err != nil {
			return err
		}
		rs.digests[i] = digest
	}
	rs.copiedAt = at
	return conference.Renew(ctx, h)
}

// event passes an event on to the signaling after the copy that it calls for, so that the standbys know a
// session before its client checks them.
func (l *Lab) event(e observed) {
	if e.Type == sfu.EventExported {
		return
	}
	l.mu.Lock()
	if e.Type == sfu.EventOffer {
		l.offers[e.Participant]++
	}
	if e.node == l.owner {
		l.copy(context.Background(), e.Conference)
	}
	l.mu.Unlock()
	l.svc.Event(e.Event)
}
