package turn

import (
	"net/netip"

	"github.com/sotto-edge/sotto/internal/net/ratelimit"
	"github.com/sotto-edge/sotto/internal/system/memquota"
)

// The memory of an allocation over UDP, and of one with a connection.
const (
	datagramAllocationBytes = 8 << 10
	streamAllocationBytes   = 56 << 10
)

// meetingShares bounds the allocations that were made with meetings' credentials. A guest gets any number
// of those under different names, so the quota of a user does not limit it. The table's lock guards it.
type meetingShares struct {
	bytes    int
	meetings map[string]meetingShare
	sources  map[meetingSource]int // bytes
}

type meetingShare struct{ allocations, bytes int }

type meetingSource struct {
	meeting string
	source  netip.Prefix
}

// meetingCharge is what one allocation counts for; the zero value for other credentials.
type meetingCharge struct {
	meetingSource
	bytes int
}

func newMeetingCharge(r *request) meetingCharge {
	if !r.mediaOnly {
		return meetingCharge{}
	}
	c := meetingCharge{meetingSource{r.meeting, ratelimit.SourceOfAddr(r.client.Addr())}, streamAllocationBytes}
	if r.transport == UDP {
		c.bytes = datagramAllocationBytes
	}
	return c
}

// hasRoom reports whether a meeting may have a further allocation while the server has free ones left.
// It gets no more than it leaves to others, and one source cannot use up its part of the memory.
func (s *meetingShares) hasRoom(c meetingCharge, free int) bool {
	own := s.meetings[c.meeting]
	return c.bytes == 0 || own.allocations < free &&
		s.sources[c.meetingSource] < memquota.Share(8) && own.bytes < memquota.Share(6) && s.bytes < 2*memquota.Share(4)
}

// add counts an allocation in (1) or out (-1).
func (s *meetingShares) add(c meetingCharge, n int) {
	if c.bytes == 0 {
		return
	}
	if s.meetings == nil {
		s.meetings, s.sources = map[string]meetingShare{}, map[meetingSource]int{}
	}
	own := s.meetings[c.meeting]
	s.bytes += n * c.bytes
	if s.meetings[c.meeting] = (meetingShare{own.allocations + n, own.bytes + n*c.bytes}); own.allocations+n == 0 {
		delete(s.meetings, c.meeting)
	}
	if s.sources[c.meetingSource] += n * c.bytes; s.sources[c.meetingSource] == 0 {
		delete(s.sources, c.meetingSource)
	}
}

// hasMeetingRoom reports whether a request is within its meeting's share of the most allocations.
func (t *table) hasMeetingRoom(r *request, most int) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.meetings.hasRoom(newMeetingCharge(r), most-t.opening)
}
