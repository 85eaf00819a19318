package signaling

import (
	"testing"

	"github.com/sotto-edge/sotto/signaling/wire"
	labmust "github.com/sotto-edge/sotto/test/lab/must"
)

// During an outage, the lookup passes any room that has a meeting.
func TestARunningMeetingRemembersItsCancellation(t *testing.T) {
	withSites(t, false, func(t *testing.T, s *sites) {
		host := s.newHost("host")
		s.gather(s.center, host)
		labmust.Succeed(t, scheduleStore{rooms: s.center.rooms}.cancel(t.Context(), s.center.room))
		s.center.rooms.copy.Store(nil)
		advanceClock(2 * renewalInterval)
		see[*wire.Canceled](host.client)
		s.center.rooms.env.HasMeeting = func(string) bool { return true }
		s.center.rooms.db.SetSuspended(true)
		s.want(s.newVisitor("late").enter(s.center), wire.RoomClosed)
	})
}
