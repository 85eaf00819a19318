package srtp

import (
	"encoding/binary"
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

	// The lease; see lease.go. These three fields are not part of a checkpoint.
	leaseLen      uint64 // n of the latest call of Lease; 0 if no checkpoint can be restored
	checkpointDue bool   // an SSRC has used a quarter of the latest lease
	stopped       bool   // Lease(0) was called, so the Context never seals again

	// Sender. All SSRCs share one SRTCP index. It only has to increase, so an SSRC that sends only
	// RTCP needs no state.
	streams          table[Stream]
	rtcpNext         uint64 // the SRTCP index of the next packet
	rtcpLimit        uint64 // the highest SRTCP index that may be used
	rtcpPendingLimit uint64 // becomes rtcpLimit at Renew

	// Receiver.
	sources table[source]
}

// Stream is a sender's state for one SSRC. It belongs to its Context.
type Stream struct {
	owner *Context
	ssrc  uint32
	// hasPosition is false for a restored stream without a used index, until Context.Stream
	// supplies beforeFirst.
	hasPosition bool
	used        window // packet indices
	limit       uint64 // the highest packet index that may be used

	pendingLimit uint64 // becomes limit at Renew
	beforeFirst  uint64 // the packet index before the first; relevant only until one is used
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
	return &Context{role: role, m: m, t: t, rtcpLimit: maxRTCPIndex, rtcpPendingLimit: maxRTCPIndex}, nil
}

// Profile returns the profile, zero after Zero.
func (c *Context) Profile() Profile { return c.m.profile }

// Stream returns the sender's stream with the given SSRC, and creates it if necessary. A stream is
// never removed, because its packet indices could then be used again. After 512 SSRCs, Stream
// returns ErrTooManyStreams.
//
// last is the packet index before the first that the stream will use. If the latest checkpoint has
// no used index for this SSRC, the stream's lease counts from last. A successor that restores that
// checkpoint must start the SSRC above last plus the length of the lease.
func (c *Context) Stream(ssrc uint32, last uint64) (*Stream, error) {
	if err := c.check(Sender); err != nil {
		return nil, err
	}
	s := c.streams.get(ssrc)
	if s != nil && s.hasPosition {
		s.beforeFirst = max(s.beforeFirst, last) // the limit stays, because a successor counts from the old value
		return s, nil
	}
	if s == nil {
		if c.streams.len() >= maxSendStreams {
			return nil, ErrTooManyStreams
		}
		s = &Stream{owner: c, ssrc: ssrc, limit: noLimit, pendingLimit: noLimit}
		c.streams.put(ssrc, s)
	}
	s.hasPosition, s.beforeFirst = true, last
	if c.leaseLen > 0 {
		s.startLease(last, c.leaseLen)
	}
	return s, nil
}

// SSRC returns the stream's SSRC.
func (s *Stream) SSRC() uint32 { return s.ssrc }

// Highest returns the highest packet index that was used, or skipped by Restore. It returns false if
// there is none.
func (s *Stream) Highest() (uint64, bool) { return s.used.top, s.used.any }

// Spent reports whether the stream has used every packet index of its lease.
func (s *Stream) Spent() bool { return s.owner.stopped || s.used.any && s.used.top >= s.limit }

// RTCPNext returns the index of the sender's next SRTCP packet.
func (c *Context) RTCPNext() uint64 { return c.rtcpNext }

// SealRTP protects a packet. dst holds the RTP header with CSRCs and
// extension; the encrypted payload and the tag are appended. The payload is
// in place if it starts where dst ends.
//
// index is the 48-bit packet index, 2^16 * ROC + SEQ. The header must carry its SEQ and the SSRC of
// s. SealRTP returns ErrIndexReused for an index that was used or is more than 511 below the
// highest. It returns ErrLease for an index above the lease's limit; that index then counts as
// used, so the next lease starts above it.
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
	case c.stopped:
		return nil, ErrLease
	case index > maxIndex:
		return nil, ErrExhausted
	case s.used.seen(index):
		return nil, ErrIndexReused
	}
	// The index counts as used even if the lease refuses it.
	s.used.mark(index)
	if index+c.leaseLen-c.leaseLen/4 >= s.pendingLimit {
		c.checkpointDue = true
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
// ErrTooManyStreams refuses a new SSRC after 512 others. After ErrAuth the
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
// appends it to dst; dst = pkt[:0] seals in place. It returns ErrLease if that
// index is above the lease's limit.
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
	case c.stopped:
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
