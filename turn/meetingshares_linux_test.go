package turn_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/pion/stun/v4"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/turn"
)

// Each join gives a guest a new user name, and loopback stands for any number of addresses.
func TestOneMeetingLeavesAllocationsToOthers(t *testing.T) {
	authority := newMeetingAuthority(t)
	s := serve(t, func(c *turn.Config) { c.Auth, c.Limits.Allocations = authority, 8 })
	guests := 0
	join := func(room string) *client {
		guests++
		issued := must.Get(authority.IssueMediaOnly(authority.FormatParticipant(fmt.Sprint("h_", guests), room), time.Now().Add(time.Hour)))(t)
		c := dial(t, s.udp, name)
		c.name, c.key = issued.Username, stun.NewLongTermIntegrity(issued.Username, realm, issued.Password)
		return c
	}
	udp := attr(stun.AttrRequestedTransport, 17, 0, 0, 0)
	first := join("crowded")
	first.allocate()
	for range 3 {
		join("crowded").allocate()
	}
	join("crowded").expectCode(486, stun.MethodAllocate, udp)
	if st, user := s.Stats(), s.Allocations()[0].User; st.Requests.QuotaRefused != 1 || user != "h_1" {
		t.Errorf("%d refusals; the first user is %q", st.Requests.QuotaRefused, user)
	}
	first.expectCode(0, stun.MethodRefresh, attr(stun.AttrLifetime, 0, 0, 0, 0))
	must.WaitFor(t, "the end of the allocation", func() bool { return len(s.Allocations()) == 3 })
	join("crowded").allocate()
	join("other").expectCode(405, stun.MethodAllocate, udp, attr(attrMobilityTicket))
	join("other").allocate()
}

// The credentials that a node of version 1.2.0 issues name no room.
func TestReleasedCredentialsAreNotOneMeeting(t *testing.T) {
	authority := newMeetingAuthority(t)
	s := serve(t, func(c *turn.Config) { c.Auth, c.Limits.Allocations = authority, 8 })
	for i := range 8 {
		issued := must.Get(authority.IssueMediaOnly(fmt.Sprint("h_", i), time.Now().Add(time.Hour)))(t)
		c := dial(t, s.udp, name)
		c.name, c.key = issued.Username, stun.NewLongTermIntegrity(issued.Username, realm, issued.Password)
		c.expectCode(0, stun.MethodAllocate, wantUDP)
	}
}
