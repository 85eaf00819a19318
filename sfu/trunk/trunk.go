// Package trunk implements the authenticated datagram transport between the shards of two nodes
// (docs/design/cascade.md).
//
// Each shard has a [Port]. A [Key] is added to every Port of both nodes, and gives a [Session] on
// each. A datagram is an 18-byte header, which is authenticated, and an AES-128-GCM ciphertext:
//
//	marker (1) | part (1) | key ID (4) | source shard (2) | destination shard (2) | counter (8)
//
// The last three fields are the nonce.
//
// Guarantees:
//   - No nonce is used twice, provided that a Key is never added again after its removal.
//   - A forged, replayed or reflected datagram is dropped and counted, and changes no state.
//   - No datagram exceeds MaxDatagram bytes: a longer message is sent in two parts.
//   - Sending and receiving do not allocate, except for the first datagram between two shards.
//
// A Port and its Sessions belong to one thread.
package trunk

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"

	"github.com/sotto-edge/sotto/internal/net/udp"
)

const (
	// MaxDatagram fits an MTU of 1420 bytes, which is WireGuard's, with IPv6.
	MaxDatagram = 1372
	// MaxMessage is the maximum size of a message.
	MaxMessage = 2 * maxPart
	// SecretSize is the size of the shared secret from which NewKey takes a Key.
	SecretSize = 4 + 2*keySize

	marker     = 0x08 // RFC 7983 §7 assigns 4 to 15 to no protocol
	headerSize = 18
	nonceStart = 6
	tagSize    = 16
	keySize    = 16
	maxPart    = MaxDatagram - headerSize - tagSize
)

// The parts of a message.
const (
	partWhole = iota
	partFirst
	partLast
)

// Key is one side's key material for one connection between two nodes.
type Key struct {
	id            uint32 // of received datagrams; the other side's differs in the lowest bit
	send, receive [keySize]byte
}

// NewKey returns the Key of the side that dialed the connection, or of the side that accepted it.
// The secret must be random and used for one connection only.
func NewKey(secret [SecretSize]byte, dialed bool) Key {
	k := Key{id: binary.BigEndian.Uint32(secret[:]) &^ 1}
	k.send, k.receive = [keySize]byte(secret[4:]), [keySize]byte(secret[4+keySize:])
	if dialed {
		k.id, k.send, k.receive = k.id|1, k.receive, k.send
	}
	return k
}

// ID identifies the key on this node.
func (k Key) ID() uint32 { return k.id }

// String hides the key material.
func (Key) String() string { return "trunk.Key(redacted)" }

// GoString hides the key material.
func (k Key) GoString() string { return k.String() }

// Stats are the metrics of a Port. Its user maintains the last four.
type Stats struct {
	Sent           uint64 `metric:"sent_datagrams_total" help:"Datagrams sent to other nodes."`
	SentBytes      uint64 `metric:"sent_bytes_total" help:"UDP payload bytes sent to other nodes."`
	Received       uint64 `metric:"received_datagrams_total" help:"Authenticated datagrams received from other nodes."`
	ReceivedBytes  uint64 `metric:"received_bytes_total" help:"UDP payload bytes of authenticated datagrams received from other nodes."`
	Split          uint64 `metric:"split_total" help:"Packets sent in two datagrams because one would exceed the trunk's MTU."`
	Rejected       uint64 `metric:"rejected_total" help:"Datagrams dropped because their key is unknown or their authentication failed."`
	Replayed       uint64 `metric:"replayed_total" help:"Datagrams dropped as duplicates or as too old."`
	Malformed      uint64 `metric:"malformed_total" help:"Authenticated messages that could not be parsed."`
	Retransmitted  uint64 `metric:"retransmitted_total" help:"Retransmitted or late packets sent to other nodes."`
	TracksSent     int    `metric:"outgoing_tracks" help:"Tracks that other nodes pull from this one, counted once per node."`
	TracksReceived int    `metric:"incoming_tracks" help:"Tracks that this node pulls from other nodes."`
}

// Output is the shard's socket.
type Output interface {
	Reserve(n int) []byte
	Commit(n int, p udp.Path)
}

// Port sends and receives the trunk datagrams of one shard.
type Port struct {
	Stats Stats

	shard    uint16
	out      Output
	sessions map[uint32]*Session
}

// NewPort returns the Port of a shard. No two Ports of a node may have the same shard index.
func NewPort(shard uint16, out Output) *Port {
	return &Port{shard: shard, out: out, sessions: make(map[uint32]*Session)}
}

// AddKey starts a Session. It returns nil if the key's ID is in use.
func (p *Port) AddKey(k Key) *Session {
	if p.sessions[k.id] != nil {
		return nil
	}
	s := &Session{port: p, id: k.id, seal: newAEAD(k.send), open: newAEAD(k.receive), channels: make(map[uint16]*channel)}
	p.sessions[k.id] = s
	return s
}

// RemoveKey ends a Session: it no longer sends or receives.
func (p *Port) RemoveKey(id uint32) {
	if s := p.sessions[id]; s != nil {
		s.seal, s.open = nil, nil
		delete(p.sessions, id)
	}
}

func newAEAD(key [keySize]byte) cipher.AEAD {
	block, err := aes.NewCipher(key[:])
	if err != nil {
		panic(err) // the key size is constant
	}
	aead, err := cipher.NewGCM(block)
	if err != nil {
		panic(err)
	}
	return aead
}

// Destination returns the shard to which a datagram is addressed, which is not authenticated yet.
// It reports false if b is not a trunk datagram.
func Destination(b []byte) (shard uint16, ok bool) {
	if len(b) < headerSize+tagSize || len(b) > MaxDatagram || b[0] != marker {
		return 0, false
	}
	return binary.BigEndian.Uint16(b[8:]), true
}

// Route is the way to one shard of another node.
type Route struct {
	Session *Session
	Shard   uint16
	Path    udp.Path
}

// Adopt returns this Port's equivalent of a route from another Port of the node.
func (p *Port) Adopt(r Route) Route {
	if r.Session != nil {
		r.Session = p.sessions[r.Session.id]
	}
	return r
}

// Open decrypts a datagram in place, and returns its message and the route for a reply. The message
// is valid until the next call. It is nil if the datagram was dropped or is a first part.
func (p *Port) Open(d *udp.Datagram) ([]byte, Route) {
	b := d.Data
	var s *Session
	if shard, ok := Destination(b); ok && shard == p.shard {
		s = p.sessions[binary.BigEndian.Uint32(b[2:])]
	}
	if s == nil {
		p.Stats.Rejected++
		return nil, Route{}
	}
	plaintext, err := s.open.Open(b[headerSize:headerSize], b[nonceStart:headerSize], b[headerSize:], b[:headerSize])
	if err != nil {
		p.Stats.Rejected++
		return nil, Route{}
	}
	from, counter := binary.BigEndian.Uint16(b[6:]), binary.BigEndian.Uint64(b[10:])
	c := s.channelTo(from)
	if !c.window.accept(counter) {
		p.Stats.Replayed++
		return nil, Route{}
	}
	p.Stats.Received++
	p.Stats.ReceivedBytes += uint64(len(b))
	return c.reassemble(b[1], counter, plaintext), Route{Session: s, Shard: from, Path: d.Path}
}

// Send sends the concatenation of head and body as one message. It does nothing if the route has no
// key, or if the message exceeds MaxMessage or head alone exceeds a datagram.
func (r *Route) Send(head, body []byte) {
	s := r.Session
	if s == nil || s.seal == nil || len(head) > maxPart || len(head)+len(body) > MaxMessage {
		return
	}
	c := s.channelTo(r.Shard)
	if fits := maxPart - len(head); len(body) > fits {
		s.port.Stats.Split++
		r.sendPart(c, partFirst, head, body[:fits])
		r.sendPart(c, partLast, nil, body[fits:])
		return
	}
	r.sendPart(c, partWhole, head, body)
}

func (r *Route) sendPart(c *channel, part byte, head, body []byte) {
	s, p := r.Session, r.Session.port
	size := headerSize + len(head) + len(body) + tagSize
	c.sent++
	b := append(p.out.Reserve(size)[:0], marker, part)
	b = binary.BigEndian.AppendUint32(b, s.id^1)
	b = binary.BigEndian.AppendUint16(b, p.shard)
	b = binary.BigEndian.AppendUint16(b, r.Shard)
	b = binary.BigEndian.AppendUint64(b, c.sent)
	b = append(append(b, head...), body...)
	s.seal.Seal(b[headerSize:headerSize], b[nonceStart:headerSize], b[headerSize:], b[:headerSize])
	p.out.Commit(size, r.Path)
	p.Stats.Sent++
	p.Stats.SentBytes += uint64(size)
}

// Session is the state of one Key on one shard.
type Session struct {
	port       *Port
	id         uint32
	seal, open cipher.AEAD         // nil after RemoveKey
	channels   map[uint16]*channel // by the other node's shard
}

func (s *Session) channelTo(shard uint16) *channel {
	c := s.channels[shard]
	if c == nil {
		c = &channel{}
		s.channels[shard] = c
	}
	return c
}

// channel is the state between one shard of each node.
type channel struct {
	sent         uint64 // last counter used
	window       window
	first        []byte // first part of a message
	firstCounter uint64
}

// reassemble returns the message that a datagram completes, or nil. The parts of a message have
// consecutive counters; a message whose parts are reordered counts as lost.
func (c *channel) reassemble(part byte, counter uint64, plaintext []byte) []byte {
	switch {
	case part == partWhole:
		return plaintext
	case part == partFirst:
		c.first, c.firstCounter = append(c.first[:0], plaintext...), counter
	case part == partLast && c.firstCounter != 0 && counter == c.firstCounter+1:
		c.first, c.firstCounter = append(c.first, plaintext...), 0
		return c.first
	}
	return nil
}

// windowWords is the size of the replay window in 64-bit words, of which one is partly used.
const windowWords = 64

// window is a replay window that slides by whole words (RFC 6479).
type window struct {
	highest uint64
	seen    [windowWords]uint64
}

// accept records a counter and reports whether it is new.
func (w *window) accept(counter uint64) bool {
	word, top := counter/64, w.highest/64
	if word+windowWords <= top {
		return false
	}
	if counter > w.highest {
		for i := range min(word-top, windowWords) {
			w.seen[(top+1+i)%windowWords] = 0
		}
		w.highest = counter
	}
	seen, bit := &w.seen[word%windowWords], uint64(1)<<(counter%64)
	fresh := *seen&bit == 0
	*seen |= bit
	return fresh
}
