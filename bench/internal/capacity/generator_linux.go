package capacity

import (
	"cmp"
	"context"
	"crypto/tls"
	"math/rand/v2"
	"net/netip"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pion/dtls/v3/pkg/crypto/selfsign"

	"github.com/sotto-edge/sotto/bench/internal/installation"
	"github.com/sotto-edge/sotto/bench/internal/runner"
	"github.com/sotto-edge/sotto/bench/internal/sink"
	"github.com/sotto-edge/sotto/internal/lab/netns"
)

const (
	// joinPause follows each join and subscription, whose work would otherwise overload a single core.
	joinPause = 25 * time.Millisecond
	pacerTick = 5 * time.Millisecond
	// The participants' ticks are spread over phases, so that their packets do not arrive together.
	phases        = 5
	phaseInterval = pacerTick / phases
	// A tick counts as late after lateTick, and is skipped after skippedTick.
	lateTick    = 20 * time.Millisecond
	skippedTick = 500 * time.Millisecond
)

// A worker sends and receives for its participants on one core.
type worker struct {
	pool                 *sink.Pool
	ticks, late, skipped atomic.Uint64

	mu           sync.Mutex
	participants []*participant
}

func (w *worker) runTicks(ctx context.Context) {
	for n, start := 0, time.Now(); ctx.Err() == nil; n++ {
		lag := time.Since(start) - time.Duration(n)*phaseInterval
		if w.ticks.Add(1); lag > lateTick {
			w.late.Add(1)
		}
		if lag > skippedTick {
			w.skipped.Add(1)
			continue
		}
		if time.Sleep(-lag); lag >= 0 {
			runtime.Gosched() // for the readers
		}
		w.mu.Lock()
		participants := w.participants
		w.mu.Unlock()
		for i := n % phases; i < len(participants); i += phases {
			participants[i].advanceClock(w.pool)
		}
	}
}

// generator holds the meetings. One goroutine calls its methods.
type generator struct {
	target       *installation.Installation
	onlyHost     netip.Addr     // of the private appliance
	neighbor     *netns.Machine // holds the media sockets; nil without veth
	certificate  tls.Certificate
	workers      []*worker
	sockets      []*sink.Sink
	participants []*participant // of the complete meetings
	cancel       context.CancelFunc
	work         sync.WaitGroup
}

func (g *generator) startWorkers(ctx context.Context) (err error) {
	if g.certificate, err = selfsign.GenerateSelfSigned(); err != nil {
		return err
	}
	ctx, g.cancel = context.WithCancel(ctx)
	for range runtime.GOMAXPROCS(0) {
		w := &worker{pool: sink.NewManualPool(sink.SampleEvery)}
		g.workers = append(g.workers, w)
		g.work.Go(func() { w.runTicks(ctx) })
	}
	return nil
}

func (g *generator) stopWorkers() {
	g.cancel()
	for _, socket := range g.sockets {
		_ = socket.Close()
	}
	g.work.Wait()
}

func (g *generator) newParticipant() (_ *participant, err error) {
	w := g.workers[len(g.sockets)%len(g.workers)]
	var socket *sink.Sink
	if g.neighbor == nil {
		socket, err = w.pool.Open(cmp.Or(g.onlyHost, netip.IPv4Unspecified()), 1)
	} else {
		g.neighbor.Do(func() { socket, err = w.pool.Open(netns.NeighborAddress, 1) })
	}
	if err != nil {
		return nil, err
	}
	p := &participant{transport: newTransport(socket, g.certificate), onlyHost: g.onlyHost, clock: rand.N(consentInterval).Truncate(pacerTick)}
	g.sockets = append(g.sockets, socket)
	g.work.Go(p.readDatagrams)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.participants = append(w.participants, p)
	return p, nil
}

// addMeeting returns when ten more participants are connected and have subscribed to each other.
func (g *generator) addMeeting(ctx context.Context) error {
	room, err := g.target.CreateRoom(ctx)
	if err != nil {
		return err
	}
	meeting := make([]*participant, meetingSize)
	for i := range meeting {
		if meeting[i], err = g.newParticipant(); err != nil {
			return err
		}
		if err := meeting[i].joinRoom(ctx, g.target, room, i < speakers); err != nil {
			return err
		}
		if err := runner.Sleep(ctx, joinPause); err != nil {
			return err
		}
	}
	for i, p := range meeting {
		if err := p.connectMedia(ctx, i < speakers); err != nil {
			return err
		}
	}
	for _, p := range meeting {
		if err := cmp.Or(p.subscribeToOthers(ctx, meeting), runner.Sleep(ctx, joinPause)); err != nil {
			return err
		}
	}
	g.participants = append(g.participants, meeting...)
	return nil
}

// totals are the generator's counters at one time.
type totals struct {
	sink.Counts
	at                   time.Time
	ticks, late, skipped uint64 // of all workers
}

func (g *generator) readTotals() totals {
	t := totals{at: time.Now()}
	for _, w := range g.workers {
		t.ticks, t.late, t.skipped = t.ticks+w.ticks.Load(), t.late+w.late.Load(), t.skipped+w.skipped.Load()
	}
	for _, p := range g.participants {
		c := p.transport.socket.ReadCounts()
		t.Audio, t.Video, t.Bytes, t.Dropped = t.Audio+c.Audio, t.Video+c.Video, t.Bytes+c.Bytes, t.Dropped+c.Dropped
	}
	return t
}
