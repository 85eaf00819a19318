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
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/forward"
	"github.com/sotto-edge/sotto/sfu/internal/scheduler"
	"github.com/sotto-edge/sotto/sfu/rtcp"
	"github.com/sotto-edge/sotto/sfu/transport"
	"github.com/sotto-edge/sotto/sfu/transport/handshake"
)

// shard is one goroutine with its socket and all the state that its packets touch. Its scheduler
// decides when it runs. The fields after the command queue belong to that goroutine, and other
// goroutines reach them through post, call and do.
type shard struct {
	node      *Node
	index     int
	sock      *udp.Socket
	scheduler *scheduler.Scheduler
	dtls      *handshake.Pool
	inbox     datagramQueue // from tunnels, and from the sockets of other shards

	tunneledBytes    atomic.Uint64 // sent over TCP and TLS, with headers
	inboundLinkDrops atomic.Uint64

	mu      sync.Mutex
	queue   []func(now mono.Time)
	stopped bool

	output *shardOutput
	linked []shardLink
	out    []*forward.Link // the outgoing links by the other shard's index; nil if there is none

	delivered, relayDrops uint64 // datagrams

	pool   *pktbuf.Pool
	trimAt mono.Time // when the pool next releases unused memory
	spare  bool      // the pool has memory to release at trimAt
	mux    *transport.Mux
	router *forward.Router
	heard  []level   // audio levels that the conferences have not been sent yet
	tellAt mono.Time // when they are sent

	media uint64 // the number of media packets received, as of the last round
}

// minHistoryBuffers is a second of about 40 Mbit/s, for a shard of a machine with many cores and little memory.
const minHistoryBuffers = 4096

// open creates the shard's buffer pool, router and transport.
func (s *shard) open(cands []transport.Candidate, cert tls.Certificate) error {
	cfg := &s.node.cfg
	s.pool = pktbuf.NewPool(cfg.Buffers)
	historyBuffers := min(cfg.Buffers/2, max(minHistoryBuffers, memquota.Share(8)/pktbuf.Size/len(s.node.shards)))
	s.router = forward.New(forward.Config{Observer: s, Warner: s, Pool: s.pool, HistoryBuffers: historyBuffers, Epoch: rtcp.NTP(s.node.epoch)})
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

// trimInterval is the minimum time for which unused buffers are kept. Video starts and stops often,
// and new memory has to be zeroed.
const trimInterval = 20 * time.Second

// batchSize is how many datagrams are read from one queue at a time.
const batchSize = 64

// maxLowPriorityRead is how many datagrams one round reads from the low-priority queue.
const maxLowPriorityRead = 4 * batchSize

// run is the shard's loop. A round reads the socket and the other queues, forwards their packets,
// and then handles the low-priority queue, commands and timers.
func (s *shard) run() {
	defer s.node.threads.Done()
	batch := make([]udp.Datagram, batchSize)
	for {
		datagrams, total, more := s.readQueues(batch, s.scheduler.BeginRound(s.node.now()))
		s.scheduler.RecordDatagrams(datagrams)
		now := s.node.now()
		if media := s.mux.Media(); media != s.media {
			s.media = media
			s.scheduler.RecordMedia(now)
		}
		if total > 0 {
			s.router.Flush(now)
			s.sock.Flush() // media does not wait for reports to be read
			now = s.node.now()
		}
		if s.scheduler.LowPriorityDue(now) {
			s.readLowPriority(batch, now)
		}
		stop := s.runCommands(now)
		s.runTimers(now)
		s.scheduler.SetConnecting(s.mux.Unsettled())
		s.publishLinks()
		s.output.flushRound()
		if stop {
			break
		}
		s.scheduler.EndRound(more)
	}
	_ = s.sock.Close()
}

// readQueues empties the socket and the rings, so that each subscriber is visited once for all their
// packets. It returns the number of datagrams, the total with the messages from other shards, and
// whether it left some for the next round.
func (s *shard) readQueues(batch []udp.Datagram, round scheduler.Round) (datagrams, total int, more bool) {
	readable := round.Socket
	for more = true; more && total < s.scheduler.RoundSize(); {
		n := 0
		if readable {
			n = s.sock.Receive(batch)
		}
		now := s.node.now()
		if readable = n > 0 && batch[n-1].More; n > 0 {
			s.mux.Receive(batch[:n], now)
		}
		delivered, mirrored := 0, s.readLinks(now)
		if round.Inbox {
			delivered = s.readInbox(batch, now)
		}
		s.publishLinks() // before this shard's own sending, so that the others work concurrently
		datagrams, total, more = datagrams+n+delivered, total+n+delivered+mirrored, readable || max(delivered, mirrored) >= batchSize
	}
	return datagrams, total, more
}

// readLowPriority handles the feedback, receiver reports and STUN in the socket's second queue.
func (s *shard) readLowPriority(batch []udp.Datagram, now mono.Time) {
	s.router.Refused(s.sock.Stats().SendDrops, now)
	total := 0
	for total < maxLowPriorityRead {
		n := s.sock.ReceiveAside(batch)
		if n == 0 {
			break
		}
		s.mux.Receive(batch[:n], now)
		total += n
	}
	s.scheduler.RecordLowPriorityRead(now, total, total < maxLowPriorityRead)
	if total > 0 {
		s.router.Flush(now)
	}
}

// runTimers runs the timers that are due.
func (s *shard) runTimers(now mono.Time) {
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
		s.trimAt, s.spare = now.Add(trimInterval), s.pool.Trim()
	}
}

// NextDeadline implements scheduler.Shard.
func (s *shard) NextDeadline() mono.Time {
	next := min(s.mux.NextDeadline(), s.router.NextDeadline())
	if len(s.heard) > 0 {
		next = min(next, s.tellAt)
	}
	if s.spare {
		next = min(next, s.trimAt)
	}
	return next
}

// HasPending implements scheduler.Shard.
func (s *shard) HasPending(events scheduler.Event) bool {
	if events&scheduler.LinkMessage != 0 {
		for i := range s.linked {
			if !s.linked[i].in.Empty() {
				return true
			}
		}
	}
	return events&scheduler.InboxDatagram != 0 && s.inbox.peek() != nil
}

// Traffic implements scheduler.Shard.
func (s *shard) Traffic() udp.Stats {
	stats := s.sock.Stats()
	stats.ReceivedDatagrams += s.delivered
	stats.SentDatagrams += s.output.packets
	return stats
}

// runCommands runs the posted commands, and reports whether the shard is to stop.
func (s *shard) runCommands(now mono.Time) bool {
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

// post queues f for the shard's goroutine, which runs commands in order. It returns false if the
// shard has stopped.
func (s *shard) post(f func(now mono.Time)) bool {
	s.mu.Lock()
	if s.stopped {
		s.mu.Unlock()
		return false
	}
	s.queue = append(s.queue, f)
	s.mu.Unlock()
	s.scheduler.Wake()
	return true
}

// reply queues the result of a handshake.
func (s *shard) reply(f func(m *transport.Mux, now mono.Time)) {
	s.post(func(now mono.Time) { f(s.mux, now) })
}

// call runs f on the shard's goroutine and waits for it. That goroutine never waits for the control
// plane, so the caller may hold any lock.
func (s *shard) call(f func(now mono.Time) error) error { return s.do(context.Background(), f) }

// finish is call for a function that cannot fail. It does nothing if the shard has stopped.
func (s *shard) finish(f func(now mono.Time)) {
	_ = s.call(func(now mono.Time) error {
		f(now)
		return nil
	})
}

// do is call with a context. If ctx ends before f has started, f never runs. Once f has started, do
// waits for it, so that the caller can safely read its results.
func (s *shard) do(ctx context.Context, f func(now mono.Time) error) error {
	done := make(chan error, 1)
	var taken atomic.Bool // set by the shard when it starts f, or by the caller when it cancels
	if !s.post(func(now mono.Time) {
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
	s.scheduler.Wake()
}
