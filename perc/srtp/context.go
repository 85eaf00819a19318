package srtp

import (
	"encoding/binary"
	"math"
	"slices"
)

// Context protects (Sender) or opens (Receiver) the packets of one direction
// of one session. It is not safe for concurrent use.
//
// Packets may be sealed and opened in place; otherwise dst and the input
// must not overlap. A result that does not fit into the capacity of dst is
// allocated.
type Context struct {
	guard
	role Role
	m    *master
	t    transform // nil after Zero

	// Who else has the state. It is of this Context alone, and so in no copy.
	lease uint64 // indices left to a stream that the last copy does not have; 0: there is no copy
	due   bool   // a stream has used a quarter of the last copy's lease
	given bool   // another Context goes on: this one never seals again

	// Sender. SRTCP has one index for all SSRCs: it only has to grow, and so
	// an SSRC that comes and goes needs no memory of its own.
	streams     table[Stream]
	rtcpNext    uint64
	rtcpLimit   uint64
	rtcpGranted uint64 // the limit once the last copy has been taken

	// Receiver.
	sources table[source]
}

// Stream is what a sender knows of one SSRC. It belongs to its Context.
type Stream struct {
	owner  *Context
	ssrc   uint32
	placed bool // it is known where the stream is; not so after Restore, while nothing has been used
	used   window
	limit  uint64

	granted uint64 // the limit once the last copy has been taken
	last    uint64 // the index before the first, while nothing has been used
}

// source is what a receiver knows of one SSRC.
type source struct{ rtp, rtcp window }

// New makes a Context with keys of its own, so that k may be wiped.
func New(k Keys, role Role) (*Context, error) {
	if k.m == nil {
		return nil, errNoKeys
	}
	return newContext(k.m.clone(), role)
}

// newContext takes m over.
func newContext(m *master, role Role) (*Context, error) {
	if m.profile.KeyLen() == 0 {
		return nil, errNoKeys
	}
	if role != Sender && role != Receiver {
		return nil, errRole
	}
	t, err := newTransform(m)
	if err != nil {
		return nil, err
	}
	return &Context{role: role, m: m, t: t, rtcpLimit: maxRTCPIndex, rtcpGranted: maxRTCPIndex}, nil
}

// Profile returns the profile, zero after Zero.
func (c *Context) Profile() Profile { return c.m.profile }

// Stream returns the sender's stream with the given SSRC and makes it if
// there is none. A stream is never forgotten, because its indices must not
// come back; ErrTooManyStreams says that 512 SSRCs have been used.
//
// last is the index before the first that the stream will use. Where a copy
// of the state is elsewhere and the stream is not in it, its lease begins
// there, and so must who goes on by that copy: behind last and the lease.
// The same holds for one that nothing had been used of when it was restored:
// the state does not say where it is.
func (c *Context) Stream(ssrc uint32, last uint64) (*Stream, error) {
	if err := c.check(Sender); err != nil {
		return nil, err
	}
	s := c.streams.get(ssrc)
	if s != nil && s.placed {
		s.last = max(s.last, last) // its limit stays: who has the copy goes on from where it was
		return s, nil
	}
	if s == nil {
		if c.streams.len() >= maxSendStreams {
			return nil, ErrTooManyStreams
		}
		s = &Stream{owner: c, ssrc: ssrc, limit: math.MaxUint64, granted: math.MaxUint64}
		c.streams.put(ssrc, s)
	}
	s.placed, s.last = true, last
	if c.lease > 0 {
		s.granted = last + c.lease
		s.limit = min(s.limit, s.granted) // one that was restored may have a limit already
	}
	return s, nil
}

// SSRC returns the stream's SSRC.
func (s *Stream) SSRC() uint32 { return s.ssrc }

// Highest returns the highest index used or, after Restore, given up; false
// if there is none yet.
func (s *Stream) Highest() (uint64, bool) { return s.used.top, s.used.any }

// Spent reports whether nothing is left of the stream's lease.
func (s *Stream) Spent() bool { return s.owner.given || s.used.any && s.used.top >= s.limit }

// RTCPNext returns the index of the sender's next SRTCP packet.
func (c *Context) RTCPNext() uint64 { return c.rtcpNext }

// SealRTP protects a packet. dst holds the RTP header with CSRCs and
// extension; the encrypted payload and the tag are appended. The payload is
// in place if it starts where dst ends.
//
// index is the 48-bit SRTP index, roll-over counter and sequence number; its
// low 16 bits and the SSRC of s must be what the header says. ErrIndexReused
// refuses an index that has been used or is more than 511 below the highest,
// ErrLease one beyond the lease. Either way it is gone: a later lease counts
// from behind it.
func (c *Context) SealRTP(s *Stream, index uint64, dst, payload []byte) ([]byte, error) {
	if err := c.check(Sender); err != nil {
		return nil, err
	}
	if s.owner != c {
		return nil, errStream
	}
	if len(dst) < rtpHeaderLen {
		return nil, ErrShort
	}
	if len(dst)+len(payload) > maxPacket {
		return nil, errLong
	}
	if binary.BigEndian.Uint16(dst[2:]) != uint16(index) || binary.BigEndian.Uint32(dst[8:]) != s.ssrc {
		return nil, errHeader
	}
	switch {
	case c.given:
		return nil, ErrLease
	case index > maxIndex:
		return nil, ErrExhausted
	case s.used.seen(index):
		return nil, ErrIndexReused
	}
	// Marked first: whatever happens below, the index is gone.
	s.used.mark(index)
	if index+c.lease-c.lease/4 >= s.granted {
		c.due = true
	}
	if index > s.limit {
		return nil, ErrLease
	}
	return c.t.sealRTP(dst, payload, s.ssrc, index), nil
}

// OpenRTP authenticates and decrypts pkt, whose header with CSRCs and
// extension is headerLen long, and appends header and payload to dst;
// dst = pkt[:0] opens in place. It returns the 48-bit index of the packet.
//
// The state of an SSRC comes to be with its first authentic packet.
// ErrTooManyStreams refuses a new SSRC beside 64 others. After ErrAuth the
// contents of a packet opened in place are lost.
func (c *Context) OpenRTP(dst, pkt []byte, headerLen int) (out []byte, index uint64, err error) {
	return c.openRTP(dst, pkt, headerLen, unknownROC)
}

// OpenRTPWithROC is OpenRTP for a packet whose rollover counter is known, for example from an EKT
// tag (RFC 8870 §4.1), and therefore not estimated.
func (c *Context) OpenRTPWithROC(dst, pkt []byte, headerLen int, roc uint32) ([]byte, error) {
	out, _, err := c.openRTP(dst, pkt, headerLen, int64(roc))
	return out, err
}

const unknownROC = -1

func (c *Context) openRTP(dst, pkt []byte, headerLen int, roc int64) (out []byte, index uint64, err error) {
	if err := c.check(Receiver); err != nil {
		return nil, 0, err
	}
	if headerLen < rtpHeaderLen || len(pkt)-c.m.profile.RTPOverhead() < headerLen {
		return nil, 0, ErrShort
	}
	if len(pkt) > maxPacket+gcmTagLen {
		return nil, 0, errLong
	}
	ssrc := binary.BigEndian.Uint32(pkt[8:])
	src, err := c.source(ssrc)
	if err != nil {
		return nil, 0, err
	}
	index = uint64(binary.BigEndian.Uint16(pkt[2:]))
	if roc != unknownROC {
		index |= uint64(roc) << 16
	} else if src != nil {
		index = src.rtp.guess(uint16(index))
	}
	if src != nil && (index > maxIndex || src.rtp.seen(index)) {
		return nil, 0, ErrReplay
	}
	out, ok := c.t.openRTP(dst, pkt, headerLen, ssrc, index)
	if !ok {
		return nil, 0, ErrAuth
	}
	if src == nil {
		src = &source{}
		c.sources.put(ssrc, src)
	}
	src.rtp.mark(index)
	return out, index, nil
}

// SealRTCP protects the compound packet pkt under the next SRTCP index and
// appends it to dst; dst = pkt[:0] seals in place. ErrLease refuses an index
// beyond the lease.
func (c *Context) SealRTCP(dst, pkt []byte) ([]byte, error) {
	if err := c.check(Sender); err != nil {
		return nil, err
	}
	if len(pkt) < rtcpHeaderLen {
		return nil, ErrShort
	}
	if len(pkt) > maxPacket {
		return nil, errLong
	}
	switch {
	case c.given:
		return nil, ErrLease
	case c.rtcpNext > maxRTCPIndex:
		return nil, ErrExhausted
	case c.rtcpNext > c.rtcpLimit:
		return nil, ErrLease
	}
	index := uint32(c.rtcpNext)
	c.rtcpNext++
	return c.t.sealRTCP(dst, pkt, binary.BigEndian.Uint32(pkt[4:]), index), nil
}

// OpenRTCP authenticates and decrypts pkt and appends the compound packet to
// dst; dst = pkt[:0] opens in place. A packet that its sender authenticated
// but did not encrypt is accepted, as RFC 3711 §3.4 has it. State and errors
// are those of OpenRTP.
func (c *Context) OpenRTCP(dst, pkt []byte) ([]byte, error) {
	if err := c.check(Receiver); err != nil {
		return nil, err
	}
	if len(pkt) < rtcpHeaderLen+c.m.profile.RTCPOverhead() {
		return nil, ErrShort
	}
	if len(pkt) > maxPacket+gcmTagLen+rtcpWordLen {
		return nil, errLong
	}
	ssrc := binary.BigEndian.Uint32(pkt[4:])
	src, err := c.source(ssrc)
	if err != nil {
		return nil, err
	}
	word := binary.BigEndian.Uint32(pkt[c.rtcpWord(pkt):])
	index := uint64(word &^ encryptedFlag)
	if src != nil && src.rtcp.seen(index) {
		return nil, ErrReplay
	}
	out, ok := c.t.openRTCP(dst, pkt, ssrc, word)
	if !ok {
		return nil, ErrAuth
	}
	if src == nil {
		src = &source{}
		c.sources.put(ssrc, src)
	}
	src.rtcp.mark(index)
	return out, nil
}

// Zero overwrites the key material and makes the Context unusable. The key
// schedules inside the standard library's ciphers cannot be reached; they
// are let go.
func (c *Context) Zero() {
	c.m.wipe()
	if c.t != nil {
		c.t.wipe()
		c.t = nil
	}
}

func (c *Context) check(r Role) error {
	switch {
	case c.t == nil:
		return errNoKeys
	case c.role != r:
		return errRole
	}
	return nil
}

// source looks the state of an SSRC up; nil is one that may be made.
func (c *Context) source(ssrc uint32) (*source, error) {
	s := c.sources.get(ssrc)
	if s == nil && c.sources.len() >= maxReceiveStreams {
		return nil, ErrTooManyStreams
	}
	return s, nil
}

// rtcpWord is where E flag and index stand: before the tag of AES-CM (RFC
// 3711 §3.4), behind that of AES-GCM (RFC 7714 §9.2).
func (c *Context) rtcpWord(pkt []byte) int {
	if c.m.profile == AES128CMHMACSHA1_80 {
		return len(pkt) - cmTagLen - rtcpWordLen
	}
	return len(pkt) - rtcpWordLen
}

// table maps SSRCs to their state. It is small and grows seldom, so it is
// two sorted slices; that also gives the binary form its order.
type table[T any] struct {
	ssrcs  []uint32
	values []*T
}

func (t *table[T]) len() int { return len(t.ssrcs) }

func (t *table[T]) get(ssrc uint32) *T {
	if i, ok := slices.BinarySearch(t.ssrcs, ssrc); ok {
		return t.values[i]
	}
	return nil
}

func (t *table[T]) put(ssrc uint32, v *T) {
	i, _ := slices.BinarySearch(t.ssrcs, ssrc)
	t.ssrcs = slices.Insert(t.ssrcs, i, ssrc)
	t.values = slices.Insert(t.values, i, v)
}
