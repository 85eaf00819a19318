package forward

import (
	"encoding/binary"
	"net/netip"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/format/plain"
	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/trunk"
)

// Timers of the trunk protocol. A pull is soft state: the pulling node repeats it, and the
// publisher's node forgets one that is not repeated. Any loss therefore heals by itself.
const (
	trunkTick    = 100 * time.Millisecond
	pullRefresh  = time.Second
	pullRetry    = 200 * time.Millisecond // while a pull is not acknowledged
	feedLifetime = 5 * time.Second
)

// The messages of a trunk. Each starts with its type (1 byte) and the ID of a pull (8 bytes).
const (
	// To the publisher's node.
	messagePull    = iota + 1 // track name (8), flags, highest layer, send time (8), optional RTCP
	messageRelease            //
	// From the publisher's node.
	messageAck     // send time of the pull (8), NTP time (8), whether the track exists, layers seen
	messagePacket  // layer, whether it is late, extended sequence number (8), 3 extension IDs, RTP
	messageReport  // layer, SSRC (4), NTP time (8), RTP timestamp (4)
	messageStopped // layer
)

// The flags of messagePull.
const (
	flagSpeechOnly = 1 << iota
	flagKeyFrame
)

// Trunks exchanges the tracks of one shard with other nodes (docs/design/cascade.md). It sends
// the tracks given to Offer to the nodes that pull them, and receives those of NewPull. It is
// used by package sfu.
type Trunks struct {
	router *Router
	port   *trunk.Port // nil: the node is not in a cluster
	shard  uint16
	links  []*Link // to the other shards, by index
	out    TrunkOutput

	offered map[uint64]*Track  // by name
	feeds   map[uint64]*feed   // by pull ID
	pulls   map[uint64]*Pull   // by ID
	sources map[string]*source // by node

	hasMoved bool // an offered track has moved to another shard
	tickAt   mono.Time
	head     [32]byte // a message's fixed fields are built here
}

// source is a node from which tracks are pulled.
type source struct {
	session      *trunk.Session // nil: no key yet
	addr         netip.AddrPort
	clock        clock     // relates the node's clock to this one
	waitingSince mono.Time // time of the first pull since the last acknowledgment; 0: none
	pulledAt     mono.Time
}

// Trunks returns the shard's side of the cascade. It may be called from any goroutine.
func (r *Router) Trunks() *Trunks { return &r.trunks }

func (x *Trunks) init(r *Router) {
	*x = Trunks{
		router: r, tickAt: mono.Never, offered: make(map[uint64]*Track), feeds: make(map[uint64]*feed),
		pulls: make(map[uint64]*Pull), sources: make(map[string]*source),
	}
}

// TrunkOutput is a trunk.Output that also reaches the shards to which there is no Link.
type TrunkOutput interface {
	trunk.Output
	// PassToShard takes a datagram that is addressed to another shard. It returns false if there is no such shard.
	PassToShard(index int, d *udp.Datagram) bool
}

// Enable lets the shard send and receive trunk datagrams. links leads to the node's other shards.
func (x *Trunks) Enable(shard int, out TrunkOutput, links []*Link) {
	x.shard, x.out, x.links, x.port = uint16(shard), out, links, trunk.NewPort(uint16(shard), out)
}

// AddKey accepts datagrams with a key. If node is not empty, tracks are pulled from that node with
// this key and at addr from now on. It reports false if the key's ID is in use.
func (x *Trunks) AddKey(k trunk.Key, node string, addr netip.AddrPort) bool {
	s := x.port.AddKey(k)
	if s != nil && node != "" {
		from := x.sourceOf(node)
		from.session, from.addr, from.waitingSince = s, addr, 0
		for _, p := range x.pulls {
			if p.source == from {
				p.sentAt = 0 // repeat it now: the node may have lost it with the previous key
			}
		}
		x.wake()
	}
	return s != nil
}

// RemoveKey is the reverse of AddKey.
func (x *Trunks) RemoveKey(id uint32) { x.port.RemoveKey(id) }

func (x *Trunks) sourceOf(node string) *source {
	if x.sources[node] == nil {
		x.sources[node] = &source{}
	}
	return x.sources[node]
}

// HasTracksOf reports whether any Pull has node as its source.
func (x *Trunks) HasTracksOf(node string) bool {
	for _, p := range x.pulls {
		if p.source != nil && p.source == x.sources[node] {
			return true
		}
	}
	return false
}

// Unanswered returns for how long node has left current pulls unanswered.
func (x *Trunks) Unanswered(node string, now mono.Time) time.Duration {
	s := x.sources[node]
	if s == nil || s.waitingSince == 0 || now.Sub(s.pulledAt) > pullRefresh {
		return 0
	}
	return now.Sub(s.waitingSince)
}

// Stats returns the shard's trunk metrics.
func (x *Trunks) Stats() trunk.Stats {
	st := x.port.Stats
	st.TracksSent = len(x.feeds)
	for _, p := range x.pulls {
		if p.mode != pullNothing {
			st.TracksReceived++
		}
	}
	return st
}

// Offer lets other nodes pull t under a name until t is closed. If t had another name, the pulls of
// that name end at once.
func (x *Trunks) Offer(t *Track, name uint64, now mono.Time) {
	if x.offered[name] == t {
		return
	}
	for old, other := range x.offered {
		if other == t {
			delete(x.offered, old)
		}
	}
	x.offered[name] = t
	x.expireFeeds(now)
	x.wake()
}

// wake makes the next tick due at once.
func (x *Trunks) wake() { x.tickAt = 0 }

func (x *Trunks) tick(now mono.Time) {
	for name, t := range x.offered {
		if !slices.Contains(t.peer.tracks, t) {
			delete(x.offered, name)
		}
	}
	x.expireFeeds(now)
	for _, p := range x.pulls {
		p.tick(now)
	}
	x.tickAt = mono.Never
	if len(x.offered)+len(x.pulls) > 0 {
		x.tickAt = now.Truncate(trunkTick).Add(trunkTick)
	}
}

func (x *Trunks) expireFeeds(now mono.Time) {
	for _, f := range x.feeds {
		if now >= f.expiresAt || x.offered[f.name] != f.mirror.origin {
			f.close(now)
		}
	}
}

// begin starts a message in the shared buffer.
func (x *Trunks) begin(message byte, pull uint64) []byte {
	return binary.BigEndian.AppendUint64(append(x.head[:0], message), pull)
}

// ReceiveTrunk implements transport.Handler.
func (r *Router) ReceiveTrunk(d *udp.Datagram, now mono.Time) bool {
	x := &r.trunks
	shard, ok := trunk.Destination(d.Data)
	if !ok || x.port == nil || d.Path.Way != udp.Wire {
		return false
	}
	if int(shard) < len(x.links) && x.links[shard] != nil {
		x.links[shard].Forward(d)
		return true
	}
	if shard != x.shard && x.out.PassToShard(int(shard), d) {
		return true
	}
	message, from := x.port.Open(d)
	if message == nil {
		return true
	}
	if x.hasMoved && x.isForUnknownTrack(message) {
		x.relayMessage(message, from)
	}
	if !x.handleMessage(message, from, now) {
		x.port.Stats.Malformed++
	}
	return true
}

// handleMessage reports whether an authenticated message was well-formed. It ignores unknown types
// and trailing fields, which a later version may add.
func (x *Trunks) handleMessage(message []byte, from trunk.Route, now mono.Time) bool {
	r := plain.Read(message)
	kind, id := r.Uint8(), r.Uint64()
	if !r.OK() {
		return false
	}
	switch kind {
	case messagePull:
		x.handlePull(id, &r, from, now)
	case messageRelease:
		if f := x.feeds[id]; f != nil {
			f.close(now)
		}
	default:
		if p := x.pulls[id]; p != nil && p.mode != pullNothing {
			p.handleMessage(kind, &r, now)
		}
	}
	return r.OK()
}
