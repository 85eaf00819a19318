package turn

import (
	"net/netip"

	"github.com/sotto-edge/sotto/internal/net/ratelimit"
	"github.com/sotto-edge/sotto/internal/system/memquota"
)

const (
	// The memory of an allocation over UDP, and of one with a connection.
	datagramAllocationBytes = 8 << 10
	streamAllocationBytes   = 56 << 10
	// A network may hold networkFactor times what it leaves to others. That is more than the usual fair
	// share, because most of a meeting may be in one office.
	networkFactor = 3
)

// meetingShares bounds the allocations that were made with meetings' credentials. A guest gets any number
// of those under different names, so the quota of a user does not limit it. The table's lock guards it.
type meetingShares struct {
	bytes int
	held  map[meetingHolder]meetingUsage
}

type meetingUsage struct{ allocations, bytes int }

// meetingHolder is a meeting, a network, or a network in a meeting.
type meetingHolder struct {
	meeting string
	network netip.Prefix // an IPv4 address or an IPv6 /48
}

// meetingCharge is what one allocation counts for; the zero value for other credentials.
type meetingCharge struct {
	meetingHolder
	bytes int
}

func newMeetingCharge(r *request) meetingCharge {
	if !r.mediaOnly {
		return meetingCharge{}
	}
	c := meetingCharge{meetingHolder{r.meeting, ratelimit.SourceOfAddr(r.client.Addr())}, streamAllocationBytes}
	if c.network.Addr().Is6() {
		c.network = netip.PrefixFrom(c.network.Addr(), 48).Masked()
	}
	if r.transport == UDP {
		c.bytes = datagramAllocationBytes
	}
	return c
}

// hasRoom reports whether a meeting may have a further allocation, of the server's most, of which some
// are free. One network can use up neither a meeting's share nor the memory of all meetings.
func (s *meetingShares) hasRoom(c meetingCharge, most, free int) bool {
	if c.bytes == 0 {
		return true
	}
	meeting := s.held[meetingHolder{meeting: c.meeting}]
	var own, overall meetingUsage
	if c.network.IsValid() { // loopback is exempt
		own, overall = s.held[c.meetingHolder], s.held[meetingHolder{network: c.network}]
	}
	return own.allocations < networkFactor*min((most+1)/2-meeting.allocations, free) &&
		own.bytes/networkFactor < memquota.Share(6)-meeting.bytes &&
		overall.bytes/networkFactor < 2*memquota.Share(4)-s.bytes
}

// add counts an allocation in (1) or out (-1).
func (s *meetingShares) add(c meetingCharge, n int) {
	if c.bytes == 0 {
		return
	}
	if s.held == nil {
		s.held = map[meetingHolder]meetingUsage{}
	}
	s.bytes += n * c.bytes
	holders := []meetingHolder{{meeting: c.meeting}}
	if c.network.IsValid() {
		holders = append(holders, c.meetingHolder, meetingHolder{network: c.network})
	}
	for _, h := range holders {
		u := s.held[h]
		if s.held[h] = (meetingUsage{u.allocations + n, u.bytes + n*c.bytes}); u.allocations+n == 0 {
			delete(s.held, h)
		}
	}
}

// hasMeetingRoom reports whether a request is within its meeting's share of the most allocations.
func (t *table) hasMeetingRoom(r *request, most int) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.meetings.hasRoom(newMeetingCharge(r), most, most-t.inUse)
}
