package sfu

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/net/pktbuf"
	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/internal/system/memquota"
	"github.com/sotto-edge/sotto/sfu/forward"
	"github.com/sotto-edge/sotto/sfu/rtcp"
	"github.com/sotto-edge/sotto/sfu/transport"
	"github.com/sotto-edge/sotto/sfu/transport/handshake"
)

// shard is one goroutine with its socket and everything that packets on it touch. Its fields below the queue belong to it; the rest
// of the program reaches them by post, call and do.
type shard struct {
	node  *Node
	index int
	sock  *udp.Socket
	dtls  *handshake.Pool
	inbox datagramQueue // from tunnels, and from the sockets of other shards

	polling, heeding atomic.Bool  // while it waits: datagrams do not wake it; those that can wait do
	asleep           atomic.Int64 // since when it waits, 0: it does not
	waited           atomic.Int64 // how long it has waited, all in all
	born             int64

	tunneledBytes    atomic.Uint64 // sent over TCP and TLS, with headers
	inboundLinkDrops atomic.Uint64

	mu      sync.Mutex
	queue   []func(now int64)
	stopped bool

	output *shardOutput
	linked []shardLink
	out    []*forward.Link // the same by the other shard's index; nil where there is none

	delivered, relayDrops uint64 // datagrams

	pool   *pktbuf.Pool
	trimAt int64 // when the pool may give memory back
	spare  bool  // it has some that it may give back then
	mux    *transport.Mux
	router *forward.Router
	heard  []level // since the last time control was told
	tellAt int64   // when it is told again

	media   uint64 // packets that have come in
	mediaAt int64  // when the last did, or what is for another shard crossed
	receiveState
	asideState
	seeking bool // a session is about to find its way, and Node.unsettled has it
}

// receiveState is what a shard knows of its main receive queue.
type receiveState struct {
	backlog      backlogMeter
	coalescer    udp.Coalescer
	tuner        pollTuner
	uncounted    int64 // working time for which the coalescer's clock stood still
	polledAt     int64 // when the socket was read last
	pollInterval int64 // 0: each datagram wakes the shard
}

// asideState is what a shard knows of its low-priority queue.
type asideState struct {
	lookedAt int64 // when the queue was last found empty
	found    bool  // it held datagrams until then
	part     bool  // some were read and more are left
	pressing bool  // its datagrams cannot wait now
}

// minHistoryBuffers is a second of about 40 Mbit/s, for a shard of a machine with many cores and little memory.
const minHistoryBuffers = 4096

// open makes what the shard needs besides its socket.
func (s *shard) open(cands []transport.Candidate, cert tls.Certificate) error {
	cfg := &s.node.cfg
	s.pool = pktbuf.NewPool(cfg.Buffers)
	historyBuffers := min(cfg.Buffers/2, max(minHistoryBuffers, memquota.Share(8)/pktbuf.Size/len(s.node.shards)))
	s.router = forward.New(forward.Config{Observer: s, Warner: s, Pool: s.pool, HistoryBuffers: historyBuffers, Epoch: rtcp.NTP(s.node.epoch)})
	s.coalescer.Interval, s.tuner.buffers = minPollInterval, s.sock.Features()
	var err error
	if s.dtls, err = handshake.NewPool(handshake.Config{Post: s.reply, Certificate: cert}); err != nil {
		return err
	}
	tc := transport.Config{
		Node: cfg.NodeID, Secret: cfg.Secret, Candidates: cands, Pool: s.pool, Rand: rand.Reader, Watcher: s,
		MaxSessions: math.MaxInt, // the node enforces its limits
		Neighbours:  &neighbours{shard: s, known: newRows()},
		Relays:      &s.node.lookup.relays,
		FanOut:      s.sock.FanOut(),
	}
	var out transport.Output = s.sock
	if s.output, s.out = newShardOutput(s), make([]*forward.Link, len(s.node.shards)); cfg.Beside {
		out, tc.CommitVideo = s.output, s.output.CommitVideo
	}
	if cfg.Relay {
		tc.Relay = shardRelay{s}
	}
	s.mux, err = transport.NewMux(tc, out, s.router, s.dtls)
	return err
}

// trimInterval is how long buffers are kept at least that nobody needs: pictures come and go, and memory that is new has to be cleared.
const trimInterval = int64(20 * time.Second)

// batchSize is how many datagrams are read from one queue at a time.
const batchSize = 64

// What can wait (udp.Socket.ReceiveAside) is looked at when the thread is awake for something else, but not more often than every
// asideLeast, and at the latest after asidePatience: the shard with fifty receivers is told of arrivals 500 times a second, and each time
// it would be woken for that alone. While there is no media it is looked at on multiples of transport.Grain, when timers are due too: a hundred who
// only sit there are a hundred reports and fifty checks a second. What comes after a while of nothing wakes the thread, and so does
// everything while a session is about to find its way, on whichever shard.
const (
	asideLeast    = int64(2 * time.Millisecond)
	asidePatience = int64(25 * time.Millisecond)
	asideMost     = 4 * batchSize // in one go
)

// run is the shard's thread. A round reads the socket and the other queues, forwards what they held,
// handles the low-priority queue, commands and timers, and sleeps until there is more.
func (s *shard) run() {
	defer s.node.threads.Done()
	batch := make([]udp.Datagram, batchSize)
	slept := int64(0) // when, if it did since the last round
	readable := true
	for {
		now := s.node.now()
		if slept != 0 {
			s.asleep.Store(0)
			s.waited.Add(now - slept)
			s.backlog.recordPause(slept, now)
			readable = readable && now >= s.polledAt+s.pollInterval // other wake-ups do not shorten the batches
		}
		if readable {
			s.polledAt = now
		}
		datagrams, n, more := s.readQueues(batch, readable)
		if slept != 0 && datagrams > 0 {
			s.coalescer.Observe()
		}
		now = s.node.now()
		if in := s.mux.Media(); in != s.media {
			s.media, s.mediaAt = in, now
		}
		if n > 0 {
			s.router.Flush(now)
			s.sock.Flush() // media does not wait for reports to be read
			now = s.node.now()
		}
		if s.aside(batch, now) > 0 {
			s.router.Flush(now)
		}
		stop := s.commands(now)
		s.timers(now)
		s.seek()
		s.publish()
		s.output.flushRound()
		if stop {
			break
		}
		if slept, readable = 0, true; !more && !s.part {
			slept, readable = s.wait()
		}
	}
	_ = s.sock.Close()
}

// readQueues empties the socket and the rings, so that each subscriber is visited once for all their
// packets. It returns the number of datagrams, the total, and whether it left some for the next round.
func (s *shard) readQueues(batch []udp.Datagram, readable bool) (datagrams, total int, more bool) {
	due := readable || s.pollInterval == 0
	for more = true; more && total < max(minRoundSize, s.tuner.roundSize); {
		n := 0
		if readable {
			n = s.sock.Receive(batch)
		}
		now := s.node.now()
		if readable = n > 0 && batch[n-1].More; n > 0 {
			s.mux.Receive(batch[:n], now)
		}
		delivered, mirrored := 0, s.links(now)
		if due {
			delivered = s.readInbox(batch, now)
		}
		s.publish() // before this shard's own sending, so that the others work concurrently
		datagrams, total, more = datagrams+n+delivered, total+n+delivered+mirrored, readable || max(delivered, mirrored) >= batchSize
	}
	return datagrams, total, more
}

// aside takes in what could wait, if it is time, and returns how much.
func (s *shard) aside(batch []udp.Datagram, now int64) (n int) {
	if now < s.lookedAt+asideLeast && !s.pressing {
		return 0
	}
	s.router.Refused(s.sock.Stats().SendDrops, now)
	for n < asideMost {
		got := s.sock.ReceiveAside(batch)
		if got == 0 {
			s.lookedAt, s.found = now, n > 0 || s.part
			s.part, s.pressing = false, false
			return n
		}
		s.mux.Receive(batch[:got], now)
		n += got
	}
	s.part = true
	return n
}

// seek tells the other shards that a session is about to find its way, or that none is any more. Until the kernel is told where a client
// belongs, what it sends may come to any socket, so that none of it may be let wait there. As with publish, one sees the other.
func (s *shard) seek() {
	u := s.mux.Unsettled()
	if u == s.seeking {
		return
	}
	if s.seeking = u; !u {
		s.node.unsettled.Add(-1)
		return
	}
	if s.node.unsettled.Add(1) > 1 {
		return
	}
	for _, o := range s.node.shards {
		if o != s && o.asleep.Load() != 0 && !o.heeding.Load() {
			o.sock.Wake()
		}
	}
}

// wait sleeps until there is something to do, and returns since when and whether the socket may have datagrams. Who publishes looks at asleep afterwards, and here the links
// are looked at after asleep is set: one of the two sees the other.
func (s *shard) wait() (since int64, readable bool) {
	now := s.node.now()
	s.pollInterval = s.choosePollInterval(now)
	s.polling.Store(s.pollInterval > 0)
	s.heeding.Store(false)
	s.asleep.Store(now)
	idle := s.pollInterval > 0 || s.inbox.peek() == nil
	for i := range s.linked {
		idle = idle && s.linked[i].in.Empty()
	}
	return now, !idle || s.rest(now)
}

// rest sleeps until something is due or comes.
func (s *shard) rest(now int64) (readable bool) {
	wait := s.sleep(now)
	if udp.Mute(s.sock, s.pollInterval > 0); s.pollInterval > 0 {
		wait = max(0, time.Duration(s.polledAt+s.pollInterval-now)) // timers too are at most an interval late
	}
	quiet := now-s.mediaAt > asidePatience
	s.pressing = s.node.unsettled.Load() > 0 || quiet && !s.found
	if !s.pressing {
		look := s.lookedAt + asidePatience
		if quiet {
			look = transport.Coarse(now + 1)
		}
		if until := max(0, time.Duration(look-now)); wait < 0 || wait > until {
			wait = until
		}
	}
	s.sock.Heed(s.pressing)
	s.heeding.Store(s.pressing)
	return s.sock.Wait(wait)
}

// busy returns how long the thread has worked, in nanoseconds. It may be called from any goroutine.
func (s *shard) busy(now int64) int64 {
	b := now - s.born - s.waited.Load()
	if at := s.asleep.Load(); at != 0 {
		b -= now - at
	}
	return max(0, b)
}

// timers does what is due.
func (s *shard) timers(now int64) {
	if s.mux.NextDeadline() <= now {
		s.mux.Tick(now)
	}
	if s.router.NextDeadline() <= now {
		s.router.Tick(now)
	}
	if len(s.heard) > 0 && s.tellAt <= now {
		s.tell(now)
	}
	if s.trimAt <= now {
		s.trimAt, s.spare = now+trimInterval, s.pool.Trim()
	}
}

// sleep returns how long nothing is due; negative: for ever.
func (s *shard) sleep(now int64) time.Duration {
	next := min(s.mux.NextDeadline(), s.router.NextDeadline())
	if len(s.heard) > 0 {
		next = min(next, s.tellAt)
	}
	if s.spare {
		next = min(next, s.trimAt)
	}
	if next == math.MaxInt64 {
		return -1
	}
	return max(0, time.Duration(next-now))
}

// commands runs what was posted. It returns true when the shard is to end.
func (s *shard) commands(now int64) bool {
	for {
		s.mu.Lock()
		q := s.queue
		s.queue = nil
		stop := s.stopped
		s.mu.Unlock()
		if len(q) == 0 {
			return stop
		}
		s.mux.Tick(now) // commands act at this moment, not at that of the last packet
		for _, f := range q {
			f(now)
		}
	}
}

// post queues f for the shard's thread, behind what was queued before, and returns false after the shard's end.
func (s *shard) post(f func(now int64)) bool {
	s.mu.Lock()
	if s.stopped {
		s.mu.Unlock()
		return false
	}
	s.queue = append(s.queue, f)
	s.mu.Unlock()
	s.sock.Wake()
	return true
}

// reply queues the result of a handshake.
func (s *shard) reply(f func(m *transport.Mux, now int64)) {
	s.post(func(now int64) { f(s.mux, now) })
}

// call runs f on the shard's thread and waits for it. The thread never waits for control, so call may be called under any lock.
func (s *shard) call(f func(now int64) error) error { return s.do(context.Background(), f) }

// finish is call for what cannot fail. After the shard's end it does nothing: all has ended with it.
func (s *shard) finish(f func(now int64)) {
	_ = s.call(func(now int64) error {
		f(now)
		return nil
	})
}

// do is call for those who may lose patience. When ctx ends before f has begun, f never runs; once begun it is waited for, so that
// what it writes is the caller's.
func (s *shard) do(ctx context.Context, f func(now int64) error) error {
	done := make(chan error, 1)
	var taken atomic.Bool // by the thread to run it, or by the caller who gives up
	if !s.post(func(now int64) {
		if !taken.Swap(true) {
			done <- f(now)
		}
	}) {
		return ErrClosed
	}
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		if !taken.Swap(true) {
			return ctx.Err()
		}
		return <-done
	}
}

func (s *shard) stop() {
	s.mu.Lock()
	s.stopped = true
	s.mu.Unlock()
	s.sock.Wake()
}
