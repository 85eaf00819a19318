package store

import (
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"
)

const (
	// A store is quiet until it exceeds quietRate transactions a second, and again after busyPeriod.
	quietRate  = 10
	quietBurst = 30
	busyPeriod = 10 * time.Second
	// A request waits about as long as a new connection takes. No user waits for a poll or a probe.
	requestWait = 30 * time.Millisecond
	pollWait    = 100 * time.Millisecond
	probeWait   = 500 * time.Millisecond
)

func (a *attempt) getTurnWait() time.Duration {
	switch {
	case a.kind == probeTx:
		return probeWait
	case a.autocommit:
		return pollWait
	}
	return requestWait
}

// connSharing lets the transactions of a quiet store take turns on one connection. Timers that fire
// together would otherwise keep several open.
type connSharing struct {
	quiet *rate.Limiter
	turn  chan struct{} // full while a transaction has the turn

	takenAt, busyAt instant
}

func newConnSharing() *connSharing {
	return &connSharing{quiet: rate.NewLimiter(quietRate, quietBurst), turn: make(chan struct{}, 1)}
}

// takeTurn reports whether the caller has the turn, and must call endTurn. It does not wait if the store
// is busy, or for a transaction that has run for longer than wait.
func (s *connSharing) takeTurn(wait time.Duration) bool {
	if !s.quiet.Allow() {
		s.busyAt.setNow()
	}
	if age, ok := s.busyAt.getAge(); ok && age < busyPeriod {
		return false
	}
	select {
	case s.turn <- struct{}{}:
	default:
		held, _ := s.takenAt.getAge()
		select {
		case s.turn <- struct{}{}:
		case <-time.After(wait - held):
			return false
		}
	}
	s.takenAt.setNow()
	return true
}

func (s *connSharing) endTurn() {
	s.takenAt.Store(nil)
	<-s.turn
}

// instant is a reading of the monotonic clock that goroutines share.
type instant struct{ atomic.Pointer[time.Time] }

func (i *instant) setNow() { i.Store(new(time.Now())) }

// getAge returns 0 and false if the instant is not set.
func (i *instant) getAge() (time.Duration, bool) {
	if t := i.Load(); t != nil {
		return time.Since(*t), true
	}
	return 0, false
}
