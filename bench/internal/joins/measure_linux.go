package joins

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/bench/internal/child"
	"github.com/sotto-edge/sotto/bench/internal/installation"
	"github.com/sotto-edge/sotto/bench/internal/proc"
	"github.com/sotto-edge/sotto/bench/internal/runner"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	eventTimeout = 10 * time.Second
	maxSamples   = 1 << 20
	// generatorBusy is the share of its cores from which the load generator limits a result.
	generatorBusy = 0.85
)

type participant struct {
	*installation.Session
	room int
}

// run is one execution of the benchmark.
type run struct {
	*Command
	target *installation.Installation
	start  time.Time

	mu           sync.Mutex
	result       result
	participants []participant
	roomSizes    []int
}

func measure(ctx context.Context, c *Command, progress func(string, ...any)) (_ *result, err error) {
	r := &run{Command: c, start: time.Now()}
	private := child.Options{Binary: c.Server, People: c.Participants, DefaultLoudest: true, Env: []string{fmt.Sprint("SOTTO_MEDIA_MAX_SESSIONS=", max(2000, c.Connections))}}
	if r.target, err = installation.Open(ctx, c.Options, private); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, r.target.Close()) }()
	r.result = result{Bench: "signaling", Machine: proc.Here(), Target: r.target.String(), Connections: c.Connections, Participants: c.Participants}
	rooms := make([]wire.Meeting, (c.Connections+c.Participants-1)/c.Participants)
	for i := range rooms {
		if rooms[i], err = r.target.CreateRoom(ctx); err != nil {
			return nil, err
		}
	}
	progress("joining %d participants", c.Connections)
	if err := r.measurePhase(ctx, &r.result.Joins, func() error { return r.joinRooms(ctx, rooms) }); err != nil {
		return nil, err
	}
	if ctx.Err() == nil {
		progress("holding %d connections for %s", len(r.participants), c.Duration)
		if err := r.measurePhase(ctx, &r.result.Requests, func() error { return r.sendRequests(ctx) }); err != nil {
			return nil, err
		}
	}
	if len(r.participants) == 0 {
		return nil, context.Cause(ctx)
	}
	for deadline := time.Now().Add(eventTimeout); ctx.Err() == nil && r.awaitsEvents() && time.Now().Before(deadline); {
		_ = runner.Sleep(ctx, 10*time.Millisecond)
	}
	lost, reason := r.target.CountLost()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.noteError(reason)
	out := &r.result
	out.Interrupted = ctx.Err() != nil
	out.Held, out.Waits, out.Encrypted = len(r.participants)-lost, r.target.Waits.Load(), r.participants[0].IsEncrypted()
	out.RSSPerConnection = max(0, out.Joins.rssGrowth+out.Requests.rssGrowth) / float64(len(r.participants))
	for _, l := range []*latencies{&out.Joins.latencies, &out.Requests.latencies, &out.Events} {
		l.P50, l.P99 = l.samples.At(0.5), l.samples.At(0.99)
	}
	return out, nil
}

// measurePhase keeps the figures of work that is interrupted.
func (r *run) measurePhase(ctx context.Context, p *phase, work func() error) error {
	before, err := r.target.ReadUsage(context.WithoutCancel(ctx))
	if err != nil {
		return err
	}
	if err := work(); err != nil && ctx.Err() == nil {
		return err
	}
	p.PerSecond = float64(p.Count) / time.Since(before.At).Seconds()
	after, err := r.target.ReadUsage(context.WithoutCancel(ctx))
	p.ServerCores, p.GeneratorCPU = after.MeasureCPU(before)
	p.OtherCores = after.MeasureOtherWork(before)
	p.GeneratorLimited, p.rssGrowth = p.GeneratorCPU >= generatorBusy, after.RSSBytes-before.RSSBytes
	return err
}

// noteError keeps the first error for the report. The lock is held.
func (r *run) noteError(err error) {
	if err != nil && r.result.FirstError == "" {
		r.result.FirstError = err.Error()
	}
}

// addSample keeps a uniform sample of at most maxSamples latencies.
func (l *latencies) addSample(d time.Duration) {
	if l.Count++; len(l.samples) < maxSamples {
		l.samples = append(l.samples, d.Seconds())
	} else if i := rand.IntN(l.Count); i < maxSamples {
		l.samples[i] = d.Seconds()
	}
}

// joinRooms fills the rooms in rotation until the first failure, and waits for everyone's keys.
func (r *run) joinRooms(ctx context.Context, rooms []wire.Meeting) error {
	r.roomSizes = make([]int, len(rooms))
	var next atomic.Int64
	var workers sync.WaitGroup
	for range r.Joining {
		workers.Go(func() {
			for i := int(next.Add(1)) - 1; i < r.Connections; i = int(next.Add(1)) - 1 {
				if !r.joinRoom(ctx, rooms, i%len(rooms)) {
					next.Store(int64(r.Connections))
				}
			}
		})
	}
	workers.Wait()
	if len(r.participants) == 0 {
		return cmp.Or(context.Cause(ctx), errors.New(r.result.FirstError))
	}
	for _, p := range r.participants {
		if err := p.AwaitKeys(ctx); err != nil {
			return err
		}
	}
	return context.Cause(ctx)
}

func (r *run) joinRoom(ctx context.Context, rooms []wire.Meeting, room int) (ok bool) {
	start := time.Now()
	s, err := r.target.Join(ctx, rooms[room], nil, r.newEventTimer())
	if err != nil && ctx.Err() != nil {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.noteError(err); err != nil {
		r.result.Joins.Failed++
		return false
	}
	r.result.Joins.addSample(time.Since(start))
	r.participants = append(r.participants, participant{s, room})
	r.roomSizes[room]++
	return true
}

// newEventTimer returns the handler of one session. Each new name of another participant is the
// time of its request.
func (r *run) newEventTimer() installation.EventHandler {
	names := map[string]string{}
	return func(s *installation.Session, event wire.Event) error {
		e, ok := event.(*wire.Updated)
		if !ok || e.Participant.ID == s.Joined.Participant || names[e.Participant.ID] == e.Participant.Name {
			return nil
		}
		names[e.Participant.ID] = e.Participant.Name
		if sent, err := strconv.ParseInt(e.Participant.Name, 10, 64); err == nil {
			r.mu.Lock()
			defer r.mu.Unlock()
			r.result.Events.addSample(time.Since(r.start) - time.Duration(sent))
		}
		return nil
	}
}

// sendRequests keeps its schedule however long the replies take.
func (r *run) sendRequests(ctx context.Context) error {
	var pending sync.WaitGroup
	defer pending.Wait()
	start, interval := time.Now(), time.Second/time.Duration(min(r.Rate, maxSessionRate*len(r.participants)))
	for i := range int(r.Duration / interval) {
		pending.Go(func() { r.sendRename(ctx, r.participants[i%len(r.participants)]) })
		if err := runner.Sleep(ctx, time.Duration(i+1)*interval-time.Since(start)); err != nil {
			return err
		}
	}
	return nil
}

func (r *run) sendRename(ctx context.Context, p participant) {
	sent := time.Since(r.start)
	err := p.Request(ctx, &wire.Rename{Name: strconv.FormatInt(int64(sent), 10)})
	if err != nil && ctx.Err() != nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.noteError(err); err != nil {
		r.result.Requests.Failed++
		return
	}
	r.result.Requests.addSample(time.Since(r.start) - sent)
	r.result.EventsExpected += r.roomSizes[p.room] - 1
}

func (r *run) awaitsEvents() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.result.Events.Count < r.result.EventsExpected
}
