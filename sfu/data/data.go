// Package data forwards application data between the members of a conference, using data channels
// (RFC 8831, RFC 8832) over SCTP on each member's existing DTLS association.
//
// Start with [NewHub], [Hub.Room] and [Room.Join]. The package owns the SCTP associations of
// members that requested data, and their goroutines. A message sent on a channel is forwarded
// unchanged to every other member of the room. Each receiver gets a separate channel per sender's
// channel, opened with the first message; it has the same label and reliability, and its protocol
// field identifies the sender. An encrypted data message that has a recipient goes only to that member.
//
// Guarantees:
//   - Neither media packets nor a fast member wait longer than Config.Patience for a slow member.
//   - The data queued for a member is bounded, and Config.TotalBytes bounds that of all. Beyond it, the
//     member that causes most in the room that holds most loses its association.
//   - A room in which channels are closed often opens new ones later, and loses no message by that.
//   - If a receiver falls behind on a partially reliable channel, the oldest messages are dropped.
//   - If it falls behind on a reliable channel, the sender is held back until half the queue has
//     drained. After Config.Patience the receiver's channel is closed, and both members get the
//     reason.
//   - When a sender flushes or closes a reliable channel, the server confirms after the receivers
//     have acknowledged all messages, or after Config.Patience. A receiver's channel stays open
//     until its application has them, for at most 30 s more; see [Member.SetOfferRequester].
//   - Hub.Close returns after all goroutines have exited.
//
// A shard only copies each DTLS datagram into a bounded queue; SCTP retransmits what overflows.
//
// The package has no notion of roles, stores nothing, and does not decrypt end-to-end encrypted
// payloads.
package data

import (
	"net"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/sotto-edge/sotto/internal/system/memquota"
)

// Config is what a Hub is made of. The zero value has the defaults in brackets.
type Config struct {
	MessageBytes      int           // of one message [256 KiB]
	Channels          int           // that one member may have open [32]
	BytesPerSecond    int           // that one member may send, sustained [2 MiB]
	MessagesPerSecond int           // that one member may send, sustained [500]
	QueueBytes        int           // that wait for one receiver, in one reliable channel [1 MiB]; all together may be four times that
	LossyBytes        int           // that wait for one receiver, in one channel that may lose messages [256 KiB]
	Patience          time.Duration // for a receiver of a reliable channel [3 s]
	TotalBytes        int           // that all members hold together [a quarter of the process's memory]
}

// MessageBytes is the default of Config.MessageBytes.
const MessageBytes = 256 << 10

// Bounds that are nobody's choice.
const (
	maxLabel    = 128 // bytes
	maxProtocol = 64  // bytes, of the sender's
	maxStream   = 1023
	// How many channels beyond Config.Channels are heard at a time, so that the client learns which one was refused. What is more is
	// closed unheard: each costs a goroutine and its buffer.
	maxRefusing = 4
	// How many channels are closed unheard before the association ends: the client may keep its half of each open, and SCTP remembers it.
	maxUnheard = 1000
	// How long a channel may take to say what it is.
	openPatience = 10 * time.Second
	// Of an SCTP packet: with the record around it, it fits where media does.
	mtu = 1191
	// What SCTP itself holds of one channel before the rest waits here, where it can still be dropped.
	inFlight = 128 << 10
	// Of what a member sends, before it is read.
	receiveBuffer = 1 << 20
)

func (c *Config) defaults() {
	for _, n := range []struct {
		field *int
		value int
	}{
		{&c.MessageBytes, MessageBytes},
		{&c.Channels, 32},
		{&c.BytesPerSecond, 2 << 20},
		{&c.MessagesPerSecond, 500},
		{&c.QueueBytes, 1 << 20},
		{&c.LossyBytes, 256 << 10},
		{&c.TotalBytes, memquota.Share(4)},
	} {
		if *n.field == 0 {
			*n.field = n.value
		}
	}
	if c.Patience == 0 {
		c.Patience = 3 * time.Second
	}
}

// Reason says why a channel was closed, or not opened, by the server.
type Reason string

// The reasons.
const (
	Slow    Reason = "slow"      // its receiver did not take what came
	TooMany Reason = "too-many"  // the member has as many channels as it may have
	Refused Reason = "refused"   // its label or protocol is too long, or no text
	TooBig  Reason = "too-large" // a message on it was larger than it may be
	Moved   Reason = "moved"     // another node has the conference now; it affects all channels
	Evicted Reason = "evicted"   // the node is short of memory for data; it affects all channels
)

// Closed says that a channel was closed by the server.
type Closed struct {
	Member string // whose channel it was; the one who is told
	From   string // whose messages it carried; the member itself for a channel of its own
	Label  string
	Reason Reason
	// Restarted qualifies Moved: the channels continue, but messages may have been lost.
	Restarted bool
}

// Stats count, but for the first two and the last, from the start.
type Stats struct {
	Members      int   `metric:"members" help:"Participants with an SCTP association."`
	Channels     int   `metric:"channels" help:"Data channels that participants have open."`
	MessagesIn   int64 `metric:"messages_in_total" help:"Data channel messages received."`
	BytesIn      int64 `metric:"bytes_in_total" help:"Data channel bytes received."`
	MessagesOut  int64 `metric:"messages_out_total" help:"Data channel messages sent."`
	BytesOut     int64 `metric:"bytes_out_total" help:"Data channel bytes sent."`
	Muted        int64 `metric:"muted_total" help:"Data channel messages dropped because the sender is muted."`
	Limited      int64 `metric:"limited_total" help:"Data channel messages dropped by the rate limit."`
	Overrun      int64 `metric:"overrun_total" help:"Data channel messages dropped because a receiver was too slow."`
	Oversized    int64 `metric:"oversized_total" help:"Data channel messages dropped because they were too large for a receiver."`
	ClosedSlow   int64 `metric:"closed_slow_total" help:"Data channels closed because the receiver was too slow."`
	ClosedTooBig int64 `metric:"closed_too_big_total" help:"Data channels closed because a message was too large."`
	NotOpened    int64 `metric:"not_opened_total" help:"Data channels that were refused or failed to open."`
	Delayed      int64 `metric:"delayed_total" help:"Data channels that opened late because many were closed in their meeting."`
	Evicted      int64 `metric:"evicted_total" help:"Participants who lost their data channels because the memory for them was full."`
	HeldBytes    int   `metric:"held_bytes" help:"Estimated memory of all data channels."`
}

type counters struct {
	members, channels, messagesIn, bytesIn, messagesOut, bytesOut atomic.Int64
	muted, limited, overrun, oversized                            atomic.Int64
	closedSlow, closedTooBig, notOpened                           atomic.Int64
	delayed, evicted, heldBytes                                   atomic.Int64
}

// Hub is the data of one node.
type Hub struct {
	cfg      Config
	tell     func(room string, c Closed)
	counters counters
	work     sync.WaitGroup

	budget      budget
	flightBytes atomic.Int64 // of all members
}

// NewHub returns a Hub. tell is called when the server has closed a channel; it must not block. The caller closes the Hub.
func NewHub(cfg Config, tell func(room string, c Closed)) *Hub {
	cfg.defaults()
	return &Hub{cfg: cfg, tell: tell, budget: budget{members: map[*Member]struct{}{}}}
}

// MessageBytes is the largest message that is taken.
func (h *Hub) MessageBytes() int { return h.cfg.MessageBytes }

// Close waits until the goroutines of all members are gone, who must have been closed before.
func (h *Hub) Close() { h.work.Wait() }

// Stats returns a snapshot.
func (h *Hub) Stats() Stats {
	c := &h.counters
	return Stats{
		Members: int(c.members.Load()), Channels: int(c.channels.Load()), MessagesIn: c.messagesIn.Load(), BytesIn: c.bytesIn.Load(),
		MessagesOut: c.messagesOut.Load(), BytesOut: c.bytesOut.Load(), Muted: c.muted.Load(), Limited: c.limited.Load(),
		Overrun: c.overrun.Load(), Oversized: c.oversized.Load(), ClosedSlow: c.closedSlow.Load(), ClosedTooBig: c.closedTooBig.Load(),
		NotOpened: c.notOpened.Load(), Delayed: c.delayed.Load(), Evicted: c.evicted.Load(), HeldBytes: int(c.heldBytes.Load()),
	}
}

// Room is the data of one conference.
type Room struct {
	hub     *Hub
	id      string
	changed func() // nil without Watch

	replacements             *rate.Limiter // of closed channels by new ones
	queuedBytes, flightBytes atomic.Int64  // of all members
	size                     atomic.Int64  // len(members)

	mu      sync.Mutex
	members map[*Member]bool // false until it has an association
}

// Room returns an empty room.
func (h *Hub) Room(id string) *Room {
	return &Room{hub: h, id: id, members: make(map[*Member]bool), replacements: rate.NewLimiter(channelsPerSecond, channelBurst)}
}

// Join begins the association of a member over conn, of which each Read and Write is one packet. The client begins the SCTP handshake,
// now or later. The member is the caller's to close.
func (r *Room) Join(id string, conn net.Conn) *Member {
	m := newMember(r, id, conn)
	r.mu.Lock()
	r.members[m] = false
	r.size.Store(int64(len(r.members)))
	r.mu.Unlock()
	r.hub.work.Go(m.run)
	return m
}

func (r *Room) add(m *Member) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.members[m] {
		r.members[m] = true
		r.size.Store(int64(len(r.members))) // a resumed member has not joined
		r.hub.counters.members.Add(1)
	}
}

func (r *Room) remove(m *Member) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.members[m] {
		r.hub.counters.members.Add(-1)
	}
	delete(r.members, m)
	r.size.Store(int64(len(r.members)))
}

// isConnecting reports whether a new member has yet to complete the SCTP handshake.
func (r *Room) isConnecting(m *Member) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	associated, present := r.members[m]
	return present && !associated
}

// together says whether two are in one circle.
func (r *Room) together(a, b *Member) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return a.circle == b.circle
}

// others returns everybody who is to have what m sends.
func (r *Room) others(m *Member) []*Member {
	r.mu.Lock()
	defer r.mu.Unlock()
	out := make([]*Member, 0, len(r.members))
	for o := range r.members {
		if o != m && o.circle == m.circle {
			out = append(out, o)
		}
	}
	return out
}
