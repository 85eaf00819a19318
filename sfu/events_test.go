package sfu

import (
	"slices"
	"testing"
	"testing/synctest"
)

type observerFunc func(Event)

func (f observerFunc) Event(e Event) { f(e) }

func TestSlowConferenceDelaysOnlyItsOwnEvents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		release, seen := make(chan struct{}), make(chan ParticipantID, 8)
		q := eventQueues{byConference: true, queues: map[string][]Event{}, observer: observerFunc(func(e Event) {
			if e.Conference == "slow" {
				<-release
			}
			seen <- e.Participant
		})}
		for _, e := range []Event{{Conference: "slow", Participant: "b"}, {Conference: "slow", Participant: "c"}, {Conference: "other", Participant: "a"}} {
			q.put(e)
			synctest.Wait()
		}
		close(release)
		q.close()
		if got := []ParticipantID{<-seen, <-seen, <-seen}; !slices.Equal(got, []ParticipantID{"a", "b", "c"}) || len(q.queues) > 0 {
			t.Errorf("order %v, with %d queues left", got, len(q.queues))
		}
	})
}
