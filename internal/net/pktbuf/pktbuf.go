// Package pktbuf provides a shard's packet buffers: fixed-size, reference-counted, and with
// headroom so that a header can grow without a copy.
//
// Create a [Pool] with [NewPool] and take buffers with [Pool.Get].
//
// Guarantees:
//   - Get, Retain and Release do not allocate once the pool has grown to the shard's working set.
//   - The number of live buffers never exceeds the pool's limit.
//   - A double release panics immediately, rather than letting two packets share memory later.
//   - Trim returns memory that has been unused for a while to the operating system.
//
// There is no locking: a Pool and its buffers belong to one shard's thread. Memory is not cleared;
// outside its empty window, a new buffer holds the previous user's data. With the build tag
// sotto_invariants, released buffers are poisoned, and a read or write through a stale pointer
// panics at the next use.
package pktbuf

import (
	"math/bits"

	"github.com/sotto-edge/sotto/internal/system/offheap"
	"github.com/sotto-edge/sotto/internal/system/prefetch"
)

// Headroom is the space in front of the window of a fresh buffer.
const Headroom = 64

// Size is the total number of bytes in a buffer, headroom included. It holds any
// packet of an Ethernet path with the headers and tags that a leg adds.
const Size = 2048

// perChunk is how many buffers a pool grows by: 128 KiB at a time, so that a small
// node stays small and a busy one stops growing after a few steps.
const perChunk = 64

// Buf is one packet in memory. Its window is the part in use.
type Buf struct {
	data       *[Size]byte // apart from Buf, and from Go's heap
	chunk      *chunk
	next       *Buf // in the free list
	refs       int32
	start, end int32
}

// chunk is the buffers that a pool has grown by at one time.
type chunk struct {
	pool  *Pool
	index int
	data  []byte
	free  *Buf // last in, first out, so that the next packet lands in memory that is still in the cache
	inUse int
	state state
}

// state is whether a chunk is needed.
type state uint8

const (
	used  state = iota // now, or since the last Trim
	idle               // not since then
	given              // and the system has its memory back
)

// Pool hands out buffers and takes them back. It takes them from the first chunk that has one: so those at the end come free when
// less is needed than at the peak, although each packet of a history lies somewhere for a second.
type Pool struct {
	chunks []*chunk
	some   []uint64 // a bit for each chunk that has a free buffer
	from   int      // the words of some before it are 0
	inUse  int
	grown  int
	limit  int
}

// NewPool makes an empty pool of at most limit live buffers. It grows as needed.
func NewPool(limit int) *Pool {
	return &Pool{limit: limit}
}

// Get returns a buffer with one reference and an empty window behind the headroom, or
// nil when the limit is reached; the caller counts the drop.
func (p *Pool) Get() *Buf {
	for p.from < len(p.some) && p.some[p.from] == 0 {
		p.from++
	}
	if p.from == len(p.some) && !p.grow() {
		return nil
	}
	c := p.chunks[p.from*64+bits.TrailingZeros64(p.some[p.from])]
	b := c.free
	if c.free, b.next = b.next, nil; c.free == nil {
		p.some[p.from] &^= 1 << (c.index % 64)
	}
	c.inUse++
	c.state = used
	p.inUse++
	if invariants {
		b.checkPoison()
	}
	b.refs, b.start, b.end = 1, Headroom, Headroom
	return b
}

// InUse is the number of buffers that are out.
func (p *Pool) InUse() int { return p.inUse }

// grow adds a chunk. Its payloads are no part of Go's heap: they are never garbage, and would let half as much garbage lie.
func (p *Pool) grow() bool {
	n := min(perChunk, p.limit-p.grown)
	if n <= 0 {
		return false
	}
	c := &chunk{pool: p, index: len(p.chunks)}
	c.data = offheap.Bytes(c, n*Size)
	bufs := make([]Buf, n)
	for i := range bufs {
		b := &bufs[i]
		b.data, b.chunk = (*[Size]byte)(c.data[i*Size:]), c
		if invariants {
			b.poison()
		}
		c.put(b)
	}
	p.chunks = append(p.chunks, c)
	p.grown += n
	return true
}

// put takes a free buffer in.
func (c *chunk) put(b *Buf) {
	if c.free == nil {
		p, word := c.pool, c.index/64
		if word == len(p.some) {
			p.some = append(p.some, 0)
		}
		p.some[word] |= 1 << (c.index % 64)
		p.from = min(p.from, word)
	}
	b.next, c.free = c.free, b
	b.Prefetch() // it is the next to be used, and a second in a history has left it cold
}

// trimMost is how many chunks give their memory back at a time: that takes some microseconds each, and packets wait.
const trimMost = 32

// Trim gives the system back the memory of chunks of which nothing was needed since the last call. They stay in the pool, and have
// memory again as soon as they are written to. The first one is kept. It returns whether there may be more to give back later.
func (p *Pool) Trim() (more bool) {
	left := trimMost
	for _, c := range p.chunks[min(1, len(p.chunks)):] {
		switch {
		case c.state == given:
		case c.state == idle && left > 0:
			left--
			c.state = given
			if !invariants { // released buffers are looked at there
				offheap.Discard(c.data)
			}
		default:
			more = true
			if c.inUse == 0 {
				c.state = idle
			}
		}
	}
	return more
}

// Prefetch requests the memory that a full video packet occupies.
func (b *Buf) Prefetch() { prefetch.Object((*[1216]byte)(b.data[Headroom:])) }

// Bytes is the current window. It is valid until the last reference is released.
func (b *Buf) Bytes() []byte {
	if invariants {
		b.checkLive()
	}
	return b.data[b.start:b.end:b.end]
}

// Tail is the whole space from the start of the window to the end of the buffer, to be
// written before SetLen says how much of it counts.
func (b *Buf) Tail() []byte {
	if invariants {
		b.checkLive()
	}
	return b.data[b.start:]
}

// SetLen makes the window the first n bytes of Tail. It panics when Tail is shorter.
func (b *Buf) SetLen(n int) {
	if n < 0 || n > Size-int(b.start) {
		panic("pktbuf: SetLen beyond the buffer")
	}
	if invariants {
		b.checkLive()
	}
	b.end = b.start + int32(n)
}

// Prepend takes n bytes of the headroom into the front of the window and returns them
// to be written. It panics when the headroom left is smaller.
func (b *Buf) Prepend(n int) []byte {
	if n < 0 || n > int(b.start) {
		panic("pktbuf: Prepend beyond the headroom")
	}
	if invariants {
		b.checkLive()
	}
	b.start -= int32(n)
	end := b.start + int32(n)
	return b.data[b.start:end:end]
}

// Retain adds a reference. Who holds one may read the window; who changes the window or
// its bytes must be the only holder.
func (b *Buf) Retain() {
	if b.refs <= 0 {
		panic("pktbuf: Retain of a released buffer")
	}
	b.refs++
}

// Release gives one reference back; the last one returns the buffer to its pool.
func (b *Buf) Release() {
	if b.refs <= 0 {
		panic("pktbuf: Release of a released buffer")
	}
	b.refs--
	if b.refs > 0 {
		return
	}
	if invariants {
		b.poison()
	}
	c := b.chunk
	c.put(b)
	c.inUse--
	c.pool.inUse--
}

// poisonByte fills a released buffer in invariant builds. As the first byte of a packet
// it belongs to no protocol (RFC 7983 §7), so that a leak of it is recognised.
const poisonByte = 0xDB

func (b *Buf) poison() {
	for i := range b.data {
		b.data[i] = poisonByte
	}
}

func (b *Buf) checkPoison() {
	for _, v := range b.data {
		if v != poisonByte {
			panic("pktbuf: buffer written after its release")
		}
	}
}

func (b *Buf) checkLive() {
	if b.refs <= 0 {
		panic("pktbuf: use of a released buffer")
	}
}
