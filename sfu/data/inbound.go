package data

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"iter"
	"math/big"
	"math/bits"
	"net"
	"sync"
	"sync/atomic"
)

const (
	// Chunk types and sizes of RFC 9260 §3.2, RFC 6525 §3.1, RFC 3758 §3.2 and RFC 8260 §2.
	chunkData, dataHeaderBytes   = 0, 16
	chunkIData, iDataHeaderBytes = 64, 20
	chunkSack, windowOffset      = 3, 8
	chunkReconfig                = 130
	chunkForward, chunkIForward  = 192, 194
	checksumOffset               = 8
	tsnOffset, gapCountOffset    = 4, 12

	// chunkOverhead is what pion/sctp allocates for a chunk besides its packet.
	chunkOverhead = 256
	// namedStreamBytes is what it keeps for a stream that the client has reset or skipped, even if that
	// was never open.
	namedStreamBytes = 32
	// A client is asked to wait while its unread chunks take more than maxInboundBytes.
	maxInboundBytes = 4 << 20
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// inboundMeter is the connection of an association. It estimates the memory of the chunks that have
// been received and not read. SCTP's receive window counts only their payload, but a chunk of one byte
// keeps its whole packet. The estimate assumes that the smallest of the received chunks are unread.
type inboundMeter struct {
	net.Conn
	onPacket func() // called when SCTP has processed a packet

	// busy counts the channels that wait for their turn or for their end, and forwarding those that are
	// passing on a message.
	busy, forwarding atomic.Int32

	mu       sync.Mutex
	unread   int // payload bytes
	estimate int
	classes  [11]chunkClass // by the binary logarithm of the payload's size

	lastTSN       uint32 // of the last DATA chunk
	lastSize      int    // of its payload
	hasSack       bool
	ackedTSN      uint32 // the Cumulative TSN Ack of the last SACK
	readSinceSack int    // payload bytes

	// hasReset is set when a stream may have been reset, after which the window omits its chunks.
	hasReset bool
	// named has a bit for each stream in the client's RE-CONFIG and FORWARD TSN chunks.
	named      big.Int
	namedBytes int
}

type chunkClass struct{ count, maxBytes int }

// splitChunks returns the chunks of an SCTP packet, up to the first malformed one.
func splitChunks(packet []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for at := chunkTypeOffset; at+4 <= len(packet); {
			length := int(binary.BigEndian.Uint16(packet[at+2:]))
			if length < 4 || at+length > len(packet) || !yield(packet[at:at+length]) {
				return
			}
			at += (length + 3) &^ 3
		}
	}
}

// Read implements net.Conn.
func (c *inboundMeter) Read(b []byte) (int, error) {
	for c.onPacket(); ; {
		if n, err := c.Conn.Read(b); err != nil || c.countPacket(b[:n]) {
			return n, err
		}
	}
}

// countPacket adds a received packet. It reports false for one with an empty DATA chunk, which is
// invalid (RFC 9260 §6.2) and would be held outside the window.
func (c *inboundMeter) countPacket(packet []byte) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	packetBytes := len(packet)
	for chunk := range splitChunks(packet) {
		size := len(chunk)
		switch chunk[0] {
		case chunkData:
			size -= dataHeaderBytes
		case chunkIData:
			size -= iDataHeaderBytes
		case chunkReconfig, chunkForward, chunkIForward:
			c.countNamedStreams(chunk)
			continue
		default:
			continue
		}
		if size <= 0 {
			return false
		}
		class := &c.classes[min(bits.Len(uint(size)), len(c.classes))-1]
		class.count, class.maxBytes = class.count+1, max(class.maxBytes, len(packet)+chunkOverhead)
		tsn := binary.BigEndian.Uint32(chunk[tsnOffset:])
		if !c.isRetransmission(tsn, size) {
			c.unread += size
		}
		c.lastTSN, c.lastSize = tsn, size
		c.estimate += packetBytes + chunkOverhead
		packetBytes = 0
	}
	return true
}

// isRetransmission reports whether a chunk is known to have been counted. The lock is held.
func (c *inboundMeter) isRetransmission(tsn uint32, size int) bool {
	return tsn == c.lastTSN && size == c.lastSize || c.hasSack && int32(tsn-c.ackedTSN) <= 0
}

// countNamedStreams adds the streams of a RE-CONFIG or FORWARD TSN chunk. The header of a second
// RE-CONFIG parameter counts as a few more. The lock is held.
func (c *inboundMeter) countNamedStreams(chunk []byte) {
	at, step := 8, 4
	switch chunk[0] {
	case chunkReconfig:
		at, step = 20, 2
	case chunkIForward:
		step = 8
	}
	for ; at+2 <= len(chunk); at += step {
		if stream := int(binary.BigEndian.Uint16(chunk[at:])); c.named.Bit(stream) == 0 {
			c.named.SetBit(&c.named, stream, 1)
			c.namedBytes += namedStreamBytes
		}
	}
}

// Write implements net.Conn. It closes the advertised window while reading can reduce an excess.
func (c *inboundMeter) Write(b []byte) (int, error) {
	if c.inspectPacket(b) {
		b = bytes.Clone(b)
		for chunk := range splitChunks(b) {
			if isSack(chunk) {
				binary.BigEndian.PutUint32(chunk[windowOffset:], 0)
			}
		}
		binary.LittleEndian.PutUint32(b[checksumOffset:], 0)
		binary.LittleEndian.PutUint32(b[checksumOffset:], crc32.Checksum(b, castagnoli))
	}
	return c.Conn.Write(b)
}

func isSack(chunk []byte) bool { return chunk[0] == chunkSack && len(chunk) >= windowOffset+4 }

// inspectPacket applies the SACKs of an outgoing packet, and reports whether their window must be closed.
func (c *inboundMeter) inspectPacket(packet []byte) (closesWindow bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for chunk := range splitChunks(packet) {
		c.hasReset = c.hasReset || chunk[0] == chunkReconfig
		if !isSack(chunk) {
			continue
		}
		c.hasReset = c.hasReset && c.busy.Load()+c.forwarding.Load() > 0
		c.applySack(chunk)
		closesWindow = c.lowerEstimate() > maxInboundBytes && c.forwarding.Load() > 0
	}
	return closesWindow
}

// applySack corrects the number of unread bytes by the advertised window. The lock is held.
//
// SCTP builds a SACK some time before it sends it, so the window may still include messages that have
// been read, and no later SACK need follow. The window may also lack the latest chunks, and that error
// must not add up. A SACK that acknowledges new data therefore raises the number, but only as far as
// reading cannot explain the difference.
func (c *inboundMeter) applySack(sack []byte) {
	tsn := binary.BigEndian.Uint32(sack[tsnOffset:])
	hasGaps := len(sack) >= gapCountOffset+2 && binary.BigEndian.Uint16(sack[gapCountOffset:]) > 0
	if window := int(binary.BigEndian.Uint32(sack[windowOffset:])); window > 0 && !c.hasReset { // a full buffer may be overfull
		buffered := max(0, receiveBuffer-window)
		c.unread = min(c.unread, buffered)
		if !c.hasSack || tsn != c.ackedTSN || hasGaps { // repeated SACKs may have been built together
			c.unread = max(c.unread, buffered-c.readSinceSack)
		}
	}
	c.ackedTSN, c.hasSack, c.readSinceSack = tsn, true, 0
}

// noteRead subtracts a message that has been read.
func (c *inboundMeter) noteRead(n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	n = max(n, 1) // an empty message has one byte (RFC 8831 §6.6)
	c.unread = max(0, c.unread-n)
	c.readSinceSack += n
}

func (c *inboundMeter) estimateBytes() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lowerEstimate() + c.namedBytes
}

// lowerEstimate forgets the chunks that the unread bytes cannot include. The lock is held.
func (c *inboundMeter) lowerEstimate() int {
	left, most := c.unread, 0
	for i := range c.classes {
		class := &c.classes[i]
		class.count = min(class.count, c.unread>>i)
		n := min(class.count, left>>i)
		left, most = left-n<<i, most+n*class.maxBytes
	}
	c.estimate = min(c.estimate, most)
	return c.estimate
}
