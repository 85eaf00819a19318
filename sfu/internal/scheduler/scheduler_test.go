package scheduler

import (
	"math/rand/v2"
	"net/netip"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/transport"
)

const ms = time.Millisecond

// fake is a shard and its socket on a simulated clock. Its Wait returns at once, and records how
// the shard would have slept.
type fake struct {
	*Scheduler
	now      *mono.Time
	pending  Event
	deadline mono.Time

	last  sleep
	wakes int
	// step, unless nil, runs before and after each call that the Scheduler makes on its way to sleep.
	step func()
}

type sleep struct {
	slept             bool
	timeout           time.Duration
	main, lowPriority bool // the queues that end it
}

func newFakes(n int, pollInterval time.Duration) (fakes []*fake) {
	now := new(mono.Time(10 * transport.Grain))
	g := &Group{FixedPollInterval: pollInterval, Now: func() mono.Time { return *now }}
	for range n {
		f := &fake{now: now, deadline: mono.Never}
		f.Scheduler = g.add(fakeShard{f}, fakeSocket{f}, udp.Features{})
		fakes = append(fakes, f)
	}
	return fakes
}

func (f *fake) runStep() {
	if f.step != nil {
		f.step()
	}
}

// runRound runs a round in which the low-priority queue holds the given number of datagrams.
func (f *fake) runRound(media bool, lowPriority int) sleep {
	f.BeginRound(*f.now)
	if media {
		f.RecordMedia(*f.now)
	}
	if f.LowPriorityDue(*f.now) {
		f.RecordLowPriorityRead(*f.now, lowPriority, true)
	}
	f.last = sleep{}
	f.runStep()
	f.EndRound(false)
	return f.last
}

type fakeShard struct{ *fake }

func (f fakeShard) HasPending(e Event) bool {
	f.runStep()
	defer f.runStep()
	return f.pending&e != 0
}
func (f fakeShard) NextDeadline() mono.Time { return f.deadline }
func (f fakeShard) Traffic() udp.Stats      { return udp.Stats{} }

type fakeSocket struct{ *fake }

func (f fakeSocket) watch(main, lowPriority bool) {
	f.runStep()
	f.last.main, f.last.lowPriority = main, lowPriority
}

func (f fakeSocket) Wait(timeout time.Duration) bool {
	f.runStep()
	f.last.slept, f.last.timeout = true, timeout
	return true
}
func (f fakeSocket) Wake() { f.wakes++ }

func TestSleep(t *testing.T) {
	const interval = 4 * time.Millisecond
	for _, c := range []struct {
		name              string
		poll, timer       time.Duration
		media, connecting bool
		lowPriority       int
		pending           Event
		want              sleep
	}{
		{name: "idle", want: sleep{true, -1, true, true}},
		{name: "idle with a timer", timer: time.Second, want: sleep{true, time.Second, true, true}},
		{name: "overdue timer", timer: -time.Millisecond, want: sleep{true, 0, true, true}},
		{name: "reports without media", lowPriority: 1, want: sleep{true, time.Duration(transport.Grain), true, false}},
		{name: "media", media: true, want: sleep{true, 25 * time.Millisecond, true, false}},
		{name: "media while another shard connects", media: true, connecting: true, want: sleep{true, -1, true, true}},
		{name: "a timer waits for the poll", poll: interval, timer: time.Millisecond, media: true, want: sleep{true, interval, false, false}},
		{name: "the inbox waits for the poll", poll: interval, media: true, pending: InboxDatagram, want: sleep{true, interval, false, false}},
		{name: "a message does not", poll: interval, media: true, pending: LinkMessage},
		{name: "pending datagram", pending: InboxDatagram},
	} {
		fakes := newFakes(2, c.poll)
		f := fakes[0]
		if f.pending = c.pending; c.timer != 0 {
			f.deadline = f.now.Add(c.timer)
		}
		fakes[1].SetConnecting(c.connecting)
		if got := f.runRound(c.media, c.lowPriority); got != c.want {
			t.Errorf("%s: %+v, want %+v", c.name, got, c.want)
		}
	}
}

func TestNotifyWakesOnlyWhenNeeded(t *testing.T) {
	f := newFakes(1, 4*time.Millisecond)[0]
	f.runRound(true, 0)
	if f.Notify(InboxDatagram); f.wakes != 0 {
		t.Error("a datagram woke a polling shard")
	}
	if f.Notify(LinkMessage); f.wakes != 1 {
		t.Error("a message did not wake a polling shard")
	}
	f.BeginRound(*f.now)
	if f.Notify(LinkMessage); f.wakes != 1 {
		t.Error("a working shard was woken")
	}
}

func TestEarlyWakeUpDoesNotPoll(t *testing.T) {
	f := newFakes(1, 4*time.Millisecond)[0]
	f.runRound(true, 0)
	*f.now = f.now.Add(ms)
	if got := f.BeginRound(*f.now); got != (Round{}) {
		t.Errorf("before the poll: %+v", got)
	}
	if f.EndRound(false); f.last.timeout != 3*time.Millisecond {
		t.Errorf("the next poll is in %v", f.last.timeout)
	}
	*f.now = f.now.Add(3 * ms)
	if got := f.BeginRound(*f.now); got != (Round{Socket: true, Inbox: true}) {
		t.Errorf("at the poll: %+v", got)
	}
}

func TestUnfinishedWorkPreventsSleep(t *testing.T) {
	f := newFakes(1, 0)[0]
	f.BeginRound(*f.now)
	f.EndRound(true)
	f.BeginRound(*f.now)
	f.RecordLowPriorityRead(*f.now, 256, false)
	if f.EndRound(false); f.last.slept || !f.LowPriorityDue(*f.now) {
		t.Errorf("with datagrams left: %+v", f.last)
	}
}

func TestBusyTimeExcludesSleep(t *testing.T) {
	f := newFakes(1, 0)[0]
	for round := range time.Duration(3) {
		*f.now = f.now.Add(7 * ms)
		asleep := f.BusyTime(*f.now)
		f.BeginRound(*f.now)
		*f.now = f.now.Add(2 * ms)
		if working := f.BusyTime(*f.now); asleep != round*2*ms || working != asleep+2*ms {
			t.Errorf("round %d: busy for %d ns, then for %d ns", round, asleep, working)
		}
		f.EndRound(false)
	}
}

// The producer acts at each point of the shard's way to sleep in turn.
func TestEventAtEachStepIsNoticed(t *testing.T) {
	for _, e := range []Event{LinkMessage, InboxDatagram, sessionConnecting} {
		for at, reached := 0, true; reached; at++ {
			fakes, steps := newFakes(2, 0), 0
			f := fakes[0]
			f.step = func() {
				if steps++; steps-1 != at {
					return
				}
				if e == sessionConnecting {
					fakes[1].SetConnecting(true)
					return
				}
				f.pending |= e
				f.Notify(e)
			}
			got := f.runRound(true, 0)
			noticed := !got.slept || f.wakes > 0 || e == sessionConnecting && got.lowPriority
			if reached = steps > at; reached && !noticed {
				t.Errorf("event %d at step %d is lost", e, at)
			}
		}
	}
}

// countingShard has a counter of queued work for each Event and, at index 0, for commands.
type countingShard struct {
	queued [InboxDatagram + 1]atomic.Int64
}

func (s *countingShard) HasPending(e Event) bool {
	pause()
	defer pause()
	return e&LinkMessage != 0 && s.queued[LinkMessage].Load() > 0 || e&InboxDatagram != 0 && s.queued[InboxDatagram].Load() > 0
}
func (*countingShard) NextDeadline() mono.Time { return mono.Never }
func (*countingShard) Traffic() udp.Stats      { return udp.Stats{} }

// The shard sleeps on a real socket without a timeout. The producer waits until each piece of work
// is done before it queues the next, so no later wake-up can hide a lost one.
func TestNoWakeUpIsLostUnderStress(t *testing.T) {
	sock, err := udp.Listen(udp.Config{Listen: netip.MustParseAddrPort("127.0.0.1:0")})
	if err != nil {
		t.Fatal(err)
	}
	defer sock.Close()
	// The clock stands still, so the shard is idle and never starts to poll.
	g, shard := &Group{Now: func() mono.Time { return mono.Time(time.Hour) }}, new(countingShard)
	s := g.Add(shard, sock)

	var stop atomic.Bool
	var running sync.WaitGroup
	running.Go(func() {
		for !stop.Load() {
			round := s.BeginRound(g.Now())
			for e := range shard.queued {
				if Event(e) != InboxDatagram || round.Inbox {
					shard.queued[e].Store(0)
				}
			}
			pause()
			s.EndRound(false)
		}
	})
	defer func() {
		stop.Store(true)
		s.Wake()
		running.Wait()
	}()

	for i, end := 0, time.Now().Add(3*time.Second); i < 200_000 && time.Now().Before(end); i++ {
		e := rand.N(InboxDatagram + 1)
		pause()
		if shard.queued[e].Store(1); e == 0 {
			s.Wake()
		} else {
			s.Notify(e)
		}
		for start := time.Now(); shard.queued[e].Load() > 0; {
			if runtime.Gosched(); time.Since(start) > 20*time.Second {
				t.Fatalf("wake-up %d, for event %d, was lost", i, e)
			}
		}
	}
}

// pause delays the caller at random. It sometimes yields, so that the producer and the shard also
// interleave on a machine that runs only one of them at a time.
func pause() {
	var sink atomic.Int64
	for range rand.N(50) {
		sink.Add(1)
	}
	for rand.N(2) == 0 {
		runtime.Gosched()
	}
}

func TestRoundDoesNotAllocate(t *testing.T) {
	f := newFakes(1, 0)[0]
	if n := testing.AllocsPerRun(100, func() { *f.now = f.now.Add(10 * ms); f.runRound(true, 1) }); n != 0 {
		t.Errorf("%v allocations", n)
	}
}
