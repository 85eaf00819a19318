package rtpleg

import (
	"slices"
	"sync"
	"sync/atomic"
)

// task is work of each tick that belongs to no leg.
type task struct {
	run       func()
	emergency func() bool
}

func (t *task) runTick(*worker, tick) { t.run() }
func (t *task) isEmergency() bool     { return t.emergency() }

// taskSet holds the tasks of a clock.
type taskSet struct {
	mu   sync.Mutex // serializes changes
	list atomic.Pointer[[]*task]
}

// AddTask runs a function once per tick, like the processor of a leg without RTP. It may run once more
// after remove has returned. isEmergency is as in Config, but must not be nil.
func (e *Engine) AddTask(isEmergency func() bool, run func()) (remove func()) {
	tasks, added := &e.clock.tasks, &task{run, isEmergency}
	tasks.update(func(list []*task) []*task { return append(list, added) })
	select {
	case e.clock.changed <- struct{}{}:
	default:
	}
	return func() {
		tasks.update(func(list []*task) []*task {
			return slices.DeleteFunc(list, func(other *task) bool { return other == added })
		})
	}
}

func (s *taskSet) load() []*task {
	if list := s.list.Load(); list != nil {
		return *list
	}
	return nil
}

func (s *taskSet) update(change func([]*task) []*task) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.list.Store(new(change(slices.Clone(s.load()))))
}
