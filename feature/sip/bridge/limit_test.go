package bridge

import (
	"slices"
	"strconv"
	"testing"

	"github.com/sotto-edge/sotto/client/audioport"
	"github.com/sotto-edge/sotto/internal/media/codec"
)

// C13: a meeting with an emergency call is exempt.
func TestNewestMeetingsLoseTalkersFirst(t *testing.T) {
	const meetings = minAudibleGroups + 3
	simulate(t, func(t *testing.T, r *room) {
		for i := range 2 * meetings {
			r.join(400).update(func(s *audioport.State) { s.Room = strconv.Itoa(i / 2) })
		}
		r.callers[2*meetings-1].emergency = true
		// expect takes the number of talkers in each meeting, the oldest first.
		expect := func(direction, ticks, limited int, want ...[]int) {
			t.Helper()
			for range ticks {
				r.hub.AdjustTalkers(direction)
			}
			r.advance(3)
			got := make([]int, meetings)
			for i, c := range r.callers {
				if last := c.sent[len(c.sent)-1]; last.Level != codec.SilentLevel && last.Timestamp == uint32(r.tick*opusTimestampsPerTick) {
					got[i/2]++
				}
			}
			if c := r.hub.Counters(); !slices.Equal(got, slices.Concat(want...)) || c.LimitedGroups != limited {
				t.Errorf("after %d steps of %d: talkers are %v, and %d meetings are limited", ticks, direction, got, c.LimitedGroups)
			}
		}
		repeat := func(count, talkers int) []int { return slices.Repeat([]int{talkers}, count) }
		r.advance(7)
		expect(0, 1, 0, repeat(meetings, 2))
		expect(-1, 3, 3, repeat(meetings-3, 2), []int{1, 1, 2})
		expect(-1, 100, meetings, repeat(minAudibleGroups, 1), []int{0, 0, 2})
		r.callers[2*minAudibleGroups].expect("in a meeting without talkers", remoteHz)
		expect(0, 100, meetings, repeat(minAudibleGroups, 1), []int{0, 0, 2})
		expect(1, 2*meetings*relaxTicks, 0, repeat(meetings, 2))
	})
}
