package rtpleg

import (
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/media/codec"
)

const (
	// During an emergency call, a tick leaves out the remaining ordinary calls once it has run for
	// minOrdinaryTime and is maxEmergencyDelay past its due time. The first is less than a tick, so that
	// the clock catches up.
	minOrdinaryTime   = codec.FrameDuration * 75 / 100
	maxEmergencyDelay = 2 * codec.FrameDuration
)

// job is the work of a leg or a task in each tick.
type job interface {
	runTick(w *worker, now tick)
	isEmergency() bool
}

// schedule holds the jobs of one tick. Among the legs, and among the tasks, the oldest is first.
type schedule struct {
	emergency, ordinary []job
	taken               atomic.Int64 // of the list that is running
}

func (s *schedule) addJob(j job) {
	if j.isEmergency() {
		s.emergency = append(s.emergency, j)
	} else {
		s.ordinary = append(s.ordinary, j)
	}
}

// reset keeps the memory of the lists, but no call's.
func (s *schedule) reset() {
	clear(s.emergency)
	clear(s.ordinary)
	s.emergency, s.ordinary = s.emergency[:0], s.ordinary[:0]
}

// findDeadline returns the time at which a tick leaves out ordinary calls, if it has an emergency call.
func findDeadline(due, began time.Time) time.Time {
	return began.Add(max(minOrdinaryTime, due.Sub(began)+maxEmergencyDelay))
}

func (l *Leg) isEmergency() bool { return l.cfg.IsEmergency != nil && l.cfg.IsEmergency() }
