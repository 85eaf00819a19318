package rtpleg

import (
	"slices"
	"sync"
	"sync/atomic"
)

// taskSet is the work of each tick that belongs to no leg.
type taskSet struct {
	mu    sync.Mutex // serializes changes
	list  atomic.Pointer[[]*func()]
	taken atomic.Int64 // tasks of this tick
}

// AddTask runs a function once per tick, like the processor of a leg without RTP. It may run once more
// after remove has returned.
func (e *Engine) AddTask(task func()) (remove func()) {
	tasks := &e.clock.tasks
	tasks.update(func(list []*func()) []*func() { return append(list, &task) })
	select {
	case e.clock.changed <- struct{}{}:
	default:
	}
	return func() {
		tasks.update(func(list []*func()) []*func() {
			return slices.DeleteFunc(list, func(other *func()) bool { return other == &task })
		})
	}
}

func (s *taskSet) load() []*func() {
	if list := s.list.Load(); list != nil {
		return *list
	}
	return nil
}

func (s *taskSet) update(change func([]*func()) []*func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.list.Store(new(change(slices.Clone(s.load()))))
}

// runTasks shares the tasks among the workers.
func (c *clock) runTasks() {
	tasks := c.tasks.load()
	if len(tasks) == 0 {
		return
	}
	c.tasks.taken.Store(0)
	work := func() {
		for i := c.tasks.taken.Add(1); int(i) <= len(tasks); i = c.tasks.taken.Add(1) {
			(*tasks[i-1])()
		}
	}
	for range min(len(c.workers), len(tasks)/batchLegs) - 1 {
		c.helpers.Go(work)
	}
	work()
	c.helpers.Wait()
}
