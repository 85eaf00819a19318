package store

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyAQuietStoreWaitsForItsConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newConnSharing()
		expect := func(when string, wantTurn bool, wantWait time.Duration) {
			t.Helper()
			began := time.Now()
			if turn := s.takeTurn(requestWait); turn != wantTurn || time.Since(began) != wantWait {
				t.Fatalf("%s: turn %v after %v", when, turn, time.Since(began))
			}
		}
		expect("alone", true, 0)
		time.AfterFunc(time.Millisecond, s.endTurn)
		expect("behind a short transaction", true, time.Millisecond)
		expect("behind a long one", false, requestWait)
		for range quietBurst {
			expect("later behind the long one", false, 0)
		}
		s.endTurn()
		expect("busy", false, 0)
		<-time.After(busyPeriod)
		expect("quiet again", true, 0)
	})
}
