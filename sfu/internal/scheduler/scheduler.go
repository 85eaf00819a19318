// Package scheduler decides when a shard reads its queues, when it sleeps, and what wakes it.
//
// Add one [Scheduler] for each shard to a [Group]. The shard then works in rounds, each between a
// call of [Scheduler.BeginRound] and one of [Scheduler.EndRound], which sleeps. Times are
// readings of the node's monotonic clock.
//
// A sleep ends as follows:
//
//	Work                                  Ends the sleep
//	a command                             at once
//	a message from another shard          at once
//	a datagram in the socket or inbox     at once, or at the next poll if the shard is polling
//	a timer                               when due, or at the next poll if the shard is polling
//	a datagram in the low-priority queue  see lowPriorityQueue
//
// # Why no wake-up is lost
//
// The kernel reports datagrams in the socket, and it remembers a call of Socket.Wake that comes
// before the sleep. Commands rely on that alone, because they are rare.
//
// For an [Event], a system call each time would cost too much, so a producer wakes the shard only
// if the shard has asked for it. The two sides take their steps in opposite order:
//
//	producer (Notify)                 shard (sleep)
//	P1. publishes the work            S1. stores in wakeOn the events that must wake it
//	P2. loads wakeOn, and calls       S2. checks for work, and calls Socket.Wait only if
//	    Socket.Wake if it is asked        there is none
//
// All four steps use atomic operations, which are sequentially consistent in Go. If P2 comes before
// S1, then P1 comes before S2, and the shard sees the work. Otherwise the producer sees the request
// and calls Wake, or the shard has already woken, and will check again before its next sleep. An
// event that the shard leaves out of wakeOn needs no wake-up, because a timeout or the kernel then
// ends the sleep.
package scheduler

import (
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/internal/system/mono"
)

// An Event is a kind of work that another goroutine has for a shard.
type Event uint32

const (
	// LinkMessage is a message in a ring from another shard.
	LinkMessage Event = 1 << iota
	// InboxDatagram is a datagram from a tunnel, or from another shard's socket.
	InboxDatagram
	// sessionConnecting means that ICE has started to connect a session on some shard.
	sessionConnecting
)

// Shard is what a Scheduler needs to know of its shard. Only the shard's goroutine calls it.
type Shard interface {
	// HasPending reports whether work of any of the given kinds is queued. It must read the queues
	// with atomic operations.
	HasPending(Event) bool
	// NextDeadline returns when the next timer is due, or mono.Never.
	NextDeadline() mono.Time
	// Traffic returns the total traffic of the shard's socket and tunnels.
	Traffic() udp.Stats
}

// socket is the part of a udp.Socket on which a shard sleeps.
type socket interface {
	// watch selects the receive queues whose datagrams end a Wait.
	watch(main, lowPriority bool)
	Wait(timeout time.Duration) (readable bool)
	Wake()
}

type udpSocket struct{ *udp.Socket }

func (s udpSocket) watch(main, lowPriority bool) {
	udp.Mute(s.Socket, !main)
	s.Heed(lowPriority)
}

// A Scheduler decides when one shard polls, sleeps and is woken. Any goroutine may call Notify,
// Wake, BusyTime and Lifetime. The other methods are for the shard's goroutine.
type Scheduler struct {
	group     *Group
	shard     Shard
	socket    socket
	createdAt mono.Time

	wakeOn atomic.Uint32 // the Events that must wake the shard; 0 while it works
	busy   busyClock

	sleptAt     mono.Time // when the shard went to sleep; 0 if it has not slept since the last round
	woke        bool      // the current round follows a sleep
	readable    bool      // the socket may have datagrams
	connecting  bool      // the shard is counted in Group.connecting
	poller      poller
	lowPriority lowPriorityQueue
	backlog     backlogMeter
}

// A Round says which of its queues a shard reads in a round. It always reads the rings from other
// shards, and its commands.
type Round struct{ Socket, Inbox bool }

// BeginRound starts a round.
func (s *Scheduler) BeginRound(now mono.Time) Round {
	if s.woke = s.sleptAt != 0; s.woke {
		s.wakeOn.Store(0)
		s.busy.resume(now)
		s.backlog.recordPause(s.sleptAt, now)
		// An early wake-up does not read the socket, which would make the batches smaller.
		s.readable = s.readable && now >= s.poller.nextPollAt()
	}
	if s.readable {
		s.poller.polledAt = now
	}
	return Round{Socket: s.readable, Inbox: s.readable || s.poller.interval == 0}
}

// RecordDatagrams records how many datagrams the round has read from the socket and the inbox.
func (s *Scheduler) RecordDatagrams(n int) {
	if s.woke && n > 0 {
		s.poller.coalescer.Observe()
	}
}

// RecordMedia records that the shard has received media, from a client or from another shard.
func (s *Scheduler) RecordMedia(now mono.Time) { s.lowPriority.mediaAt = now }

// LowPriorityDue reports whether this round is to read the socket's low-priority queue.
func (s *Scheduler) LowPriorityDue(now mono.Time) bool { return s.lowPriority.isDue(now) }

// RecordLowPriorityRead records that the round has read n datagrams from the low-priority queue,
// and whether that emptied it.
func (s *Scheduler) RecordLowPriorityRead(now mono.Time, n int, emptied bool) {
	s.lowPriority.recordRead(now, n, emptied)
}

// SetConnecting says whether ICE is connecting or restarting any of the shard's sessions. Until the
// kernel steers a client's address, its checks may arrive on any shard's socket, so all shards of
// the group then read their low-priority queues without delay.
func (s *Scheduler) SetConnecting(connecting bool) {
	if connecting == s.connecting {
		return
	}
	if s.connecting = connecting; !connecting {
		s.group.connecting.Add(-1)
	} else if s.group.connecting.Add(1) == 1 {
		for _, other := range s.group.members {
			other.Notify(sessionConnecting)
		}
	}
}

// EndRound ends a round, and sleeps until the next one is due. It returns at once if the round has
// left work in a queue, which the shard indicates with more.
func (s *Scheduler) EndRound(more bool) {
	if more || s.lowPriority.unfinished {
		s.sleptAt, s.readable = 0, true
		return
	}
	now := s.group.Now()
	s.choosePollInterval(now)
	s.busy.pause(now)
	s.sleptAt, s.readable = now, s.sleep(now)
}

// sleep blocks unless work is pending, and reports whether the socket may have datagrams. It is the
// shard's side of the protocol in the package comment.
func (s *Scheduler) sleep(now mono.Time) (readable bool) {
	polling, idle := s.poller.interval > 0, s.lowPriority.isIdle(now)
	events := LinkMessage
	if !polling {
		events |= InboxDatagram
	}
	if !idle {
		events |= sessionConnecting
	}

	s.wakeOn.Store(uint32(events))  // S1
	if s.shard.HasPending(events) { // S2
		return true
	}
	s.lowPriority.urgent = idle || s.group.connecting.Load() > 0 // S2 for sessionConnecting

	s.socket.watch(!polling, s.lowPriority.urgent)
	return s.socket.Wait(s.computeTimeout(now))
}

// computeTimeout returns the longest time that the shard may sleep. It is negative for no limit.
func (s *Scheduler) computeTimeout(now mono.Time) time.Duration {
	deadline := s.poller.nextPollAt()
	if s.poller.interval == 0 {
		deadline = s.shard.NextDeadline()
	}
	if deadline = min(deadline, s.lowPriority.nextReadAt(now)); deadline == mono.Never {
		return -1
	}
	return max(deadline, now).Sub(now)
}

// Notify wakes the shard if it is asleep and waits for e. The caller must have published the work
// first, so that Shard.HasPending reports it.
func (s *Scheduler) Notify(e Event) {
	if Event(s.wakeOn.Load())&e != 0 { // P2
		s.socket.Wake()
	}
}

// Wake ends the shard's current sleep, or its next one if it is working.
func (s *Scheduler) Wake() { s.socket.Wake() }

// PollInterval returns the time between two polls, or 0 if each datagram wakes the shard.
func (s *Scheduler) PollInterval() time.Duration { return s.poller.interval }

// BusyTime returns the total time for which the shard has not slept.
func (s *Scheduler) BusyTime(now mono.Time) time.Duration { return s.busy.read(now) }

// Lifetime returns the time since the Scheduler was created.
func (s *Scheduler) Lifetime(now mono.Time) time.Duration { return now.Sub(s.createdAt) }

// BacklogTime returns the total time for which the shard has been behind its input.
func (s *Scheduler) BacklogTime(now mono.Time) time.Duration { return s.backlog.measure(now) }
