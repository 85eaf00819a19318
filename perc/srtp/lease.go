package srtp

import "math"

// Index leases prevent keystream reuse when a session fails over to another node.
//
// # Requirement
//
// Under one master key, the IV of an SRTP packet depends only on its SSRC and its packet index
// i = 2^16 * ROC + SEQ (RFC 3711 §3.3.1 and §4.1.1, RFC 7714 §8.1). The IV of an SRTCP packet
// depends only on its SSRC and its SRTCP index (RFC 3711 §3.4, RFC 7714 §9.1). Two packets with the
// same IV share a keystream (RFC 3711 §9.1), and with AES-GCM they also reveal the authentication
// key. Within one Context, a window of used packet indices and a counter for the SRTCP index
// prevent that.
//
// A checkpoint (AppendState) gives the master key to a second node. The successor, which restores
// the checkpoint, cannot know what the owner has sent since, or whether it is still sending. The
// two must therefore use disjoint indices without communicating.
//
// # Rule
//
// Let n be the length of the lease. In a checkpoint, let h be the highest packet index used for an
// SSRC, and r the next SRTCP index, which all SSRCs share.
//
//	                                  packet index    SRTCP index
//	the owner, after Lease(n)         i <= h + n      j <  r + n
//	the successor, Restore(b, n)      i >  h + n      j >= r + n
//
// The owner obeys the rule for every checkpoint that may still be restored: the last one that the
// standby has acknowledged, and all later ones. Since h and r never decrease, the oldest of these
// sets the limit. Lease therefore never raises the limit; only Renew and Release do.
//
// All comparisons use the 48-bit packet index, so a wrap of SEQ needs no special case. A receiver
// estimates the ROC from SEQ (RFC 3711 §3.3.1), and can follow the successor only if the gap is
// less than 2^15. A larger gap loses packets, but reuses no keystream.
//
// # What the caller must ensure
//
//  1. It calls Lease after AppendState, and seals no packet between the two calls.
//  2. At most one successor ever sends from the checkpoints of one owner.
//  3. The successor passes Restore a skip of at least n.
//  4. It calls Renew only when no earlier checkpoint than the latest can be restored, and Release
//     only when none can.
//  5. For an SSRC without a used index in the checkpoint, h is the argument last of the owner's
//     call of Context.Stream. The checkpoint does not contain that value, so the successor must
//     derive it from other state, and start above last + n.

// noLimit is the limit of a stream's packet index while no lease applies to it.
const noLimit = math.MaxUint64

// Lease applies the rule above to the checkpoint that was just written: c may use n more packet
// indices for each SSRC, and n more SRTCP indices. A lower limit from an earlier checkpoint stays
// in force until Renew.
//
// Lease(0) stops c permanently, so that the successor can continue with the very next indices.
func (c *Context) Lease(n uint64) {
	if n == 0 {
		c.stopped = true
		return
	}
	c.leaseLen, c.checkpointDue = min(n, maxIndex), false
	c.rtcpPendingLimit = min(c.rtcpNext+c.leaseLen-1, maxRTCPIndex)
	c.rtcpLimit = min(c.rtcpLimit, c.rtcpPendingLimit)
	for _, s := range c.streams.values {
		if s.hasPosition { // otherwise Context.Stream starts the lease
			s.startLease(s.leaseBase(), c.leaseLen)
		}
	}
}

// CheckpointDue reports whether any SSRC has used a quarter of the latest lease.
func (c *Context) CheckpointDue() bool { return c.checkpointDue }

// Renew raises the limits to those of the latest checkpoint. Call it when the standby has
// acknowledged that checkpoint, and so will not restore an earlier one.
func (c *Context) Renew() {
	c.rtcpLimit = c.rtcpPendingLimit
	for _, s := range c.streams.values {
		s.limit = s.pendingLimit
	}
}

// Release removes the limits until the next call of Lease. Call it only when no checkpoint of c
// can be restored any more. It does not undo Lease(0).
func (c *Context) Release() {
	c.leaseLen, c.checkpointDue = 0, false
	c.rtcpLimit, c.rtcpPendingLimit = maxRTCPIndex, maxRTCPIndex
	for _, s := range c.streams.values {
		s.limit, s.pendingLimit = noLimit, noLimit
	}
}

// leaseBase returns h of the rule: the highest packet index used or, if there is none, the index
// before the stream's first.
func (s *Stream) leaseBase() uint64 {
	if s.used.any {
		return s.used.top
	}
	return s.beforeFirst
}

// startLease is the owner's side of the rule for one SSRC.
func (s *Stream) startLease(h, n uint64) {
	s.pendingLimit = h + n
	s.limit = min(s.limit, s.pendingLimit)
}

// skipLeasedIndices is the successor's side of the rule for one SSRC. It marks as used every packet
// index up to h + n, or up to the owner's limit in the checkpoint if that is higher. It then
// removes the limit, which applied only to the owner.
func (s *Stream) skipLeasedIndices(n uint64) {
	limited := s.limit != noLimit
	if !s.used.any && !limited {
		return // see obligation 5
	}
	var top uint64
	if s.used.any {
		top = s.used.top + min(n, maxIndex)
	}
	if limited {
		top = max(top, s.limit)
	}
	s.used.fill(min(top, maxIndex))
	s.limit = noLimit
}

// skipLeasedRTCPIndices is the successor's side of the rule for SRTCP. The next index becomes
// r + n, or the first one above the owner's limit in the checkpoint if that is higher.
func (c *Context) skipLeasedRTCPIndices(n uint64) {
	const exhausted = maxRTCPIndex + 1
	c.rtcpNext = min(c.rtcpNext+min(n, exhausted), exhausted) // the inner min prevents an overflow
	if c.rtcpLimit != maxRTCPIndex {
		c.rtcpNext = max(c.rtcpNext, c.rtcpLimit+1)
	}
	c.rtcpLimit, c.rtcpPendingLimit = maxRTCPIndex, maxRTCPIndex
}
