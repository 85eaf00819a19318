package turn

import (
	"fmt"
	"net/netip"
	"testing"
)

func TestOneGuestLeavesAllocationsToItsMeeting(t *testing.T) {
	for name, tt := range map[string]struct {
		over    Transport
		most    int
		address func(i int) string
	}{
		"allocations": {UDP, 10_000, func(int) string { return "192.0.2.1" }},
		"memory":      {TLS, 1 << 20, func(int) string { return "192.0.2.1" }},
		"a whole /48": {UDP, 10_000, func(i int) string { return fmt.Sprintf("2001:db8:1:%x::1", i%0x10000) }},
	} {
		t.Run(name, func(t *testing.T) {
			var shares meetingShares
			var charges []meetingCharge
			allocate := func(meeting, from string) bool {
				r := &request{mediaOnly: true, meeting: meeting}
				r.client, r.transport = netip.AddrPortFrom(netip.MustParseAddr(from), 1), tt.over
				c := newMeetingCharge(r)
				if !shares.hasRoom(c, tt.most, tt.most-len(charges)) {
					return false
				}
				shares.add(c, 1)
				charges = append(charges, c)
				return true
			}
			for _, meeting := range []string{"first", "second", "third", "fourth"} {
				for allocate(meeting, tt.address(len(charges))) {
				}
				if meeting == "first" && tt.over == UDP && len(charges) != 3750 {
					t.Errorf("one network has %d allocations", len(charges))
				}
				for range 20 {
					if !allocate("first", "198.51.100.7") {
						t.Fatalf("another participant is refused once the guest has filled the %s meeting", meeting)
					}
				}
			}
			for _, c := range charges {
				shares.add(c, -1)
			}
			if shares.bytes != 0 || len(shares.held) != 0 {
				t.Errorf("left over: %+v", shares)
			}
		})
	}
}
