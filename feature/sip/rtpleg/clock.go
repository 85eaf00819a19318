package rtpleg

import (
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/media/codec"
)

const (
	// maxBacklogTicks is the number of missed ticks that the clock makes up for. It skips older ones.
	maxBacklogTicks = 10
	// batchLegs is the number of legs that a worker takes at a time. Fewer are not worth a thread.
	batchLegs = 16
)

// tick counts periods of 20 ms since the clock started.
type tick int64

const ticksPerSecond = tick(codec.FramesPerSecond)

// worker is the scratch memory of a goroutine that runs legs.
type worker struct {
	batch   receiveBatch
	sends   sendBatch
	in, out [codec.MaxFrameSamples]int16
	packet  [maxDatagramBytes]byte
}

// clock runs every leg once per tick: it reads the leg's sockets, calls its processor and sends its
// packet. A tick is complete before the next begins, so processors can exchange audio without buffers.
// Emergency calls run first, and the others cannot put the clock behind while one is in progress.
type clock struct {
	legs     atomic.Pointer[[]*Leg] // replaced under Engine.mu
	tasks    taskSet
	changed  chan struct{}
	onTick   func(int64)
	load     loadMonitor
	setups   *setupPacer
	counters *engineCounters

	workers  []worker // one per CPU
	helpers  sync.WaitGroup
	schedule schedule
}

func newClock(onTick func(int64), counters *engineCounters) *clock {
	c := &clock{changed: make(chan struct{}, 1), onTick: onTick, counters: counters, workers: make([]worker, runtime.GOMAXPROCS(0))}
	c.setups = newSetupPacer()
	c.legs.Store(new([]*Leg))
	for i := range c.workers {
		c.workers[i].sends.open()
	}
	return c
}

// close releases the resources of a clock that has stopped.
func (c *clock) close() {
	for i := range c.workers {
		c.workers[i].sends.close()
	}
}

func (c *clock) loadLegs() []*Leg { return *c.legs.Load() }

func (c *clock) storeLegs(legs []*Leg) {
	c.legs.Store(&legs)
	select {
	case c.changed <- struct{}{}:
	default:
	}
}

func (c *clock) run(stop <-chan struct{}) {
	runtime.LockOSThread() // the thread's CPU time is then that of the ticks
	defer runtime.UnlockOSThread()
	start := time.Now()
	timer := time.NewTimer(0)
	defer timer.Stop()
	for now := tick(1); ; now++ {
		for len(c.loadLegs())+len(c.tasks.load()) == 0 {
			c.load.reset()
			c.setups.full.Store(false)
			c.counters.emergencies.Store(0)
			select {
			case <-stop:
				return
			case <-c.changed:
				now = max(now, tick(time.Since(start)/codec.FrameDuration)+1)
			}
		}
		timer.Reset(time.Duration(now)*codec.FrameDuration - time.Since(start))
		select {
		case <-stop:
			return
		case <-timer.C:
		}
		began := time.Since(start)
		behind := tick(began/codec.FrameDuration) - now
		if behind > 0 {
			skipped := max(0, behind-maxBacklogTicks)
			c.counters.lateTicks.Add(uint64(skipped) + 1)
			now += skipped
		}
		cpuBefore := readThreadCPUTime()
		complete := c.runTick(now, findDeadline(start.Add(time.Duration(now)*codec.FrameDuration), start.Add(began)))
		ended := time.Since(start)
		if complete {
			c.load.recordTick(behind, ended-began, readThreadCPUTime()-cpuBefore)
		} else {
			c.load.recordIncompleteTick()
		}
		c.setups.addSpareTime((time.Duration(now+1)*codec.FrameDuration - ended) * time.Duration(len(c.workers)))
	}
}

// runTick reports whether all jobs ran. The deadline applies only during an emergency call.
func (c *clock) runTick(now tick, deadline time.Time) (complete bool) {
	if c.onTick != nil {
		c.onTick(int64(now))
	}
	s := &c.schedule
	defer s.reset()
	for _, t := range c.tasks.load() {
		s.addJob(t)
	}
	for _, l := range c.loadLegs() {
		s.addJob(l)
	}
	if c.counters.emergencies.Store(int64(len(s.emergency))); len(s.emergency) == 0 {
		deadline = time.Time{}
	}
	omitted := c.counters.omitted.Load()
	c.runJobs(s.emergency, now, time.Time{})
	c.runJobs(s.ordinary, now, deadline)
	return c.counters.omitted.Load() == omitted
}

// runJobs shares jobs among the workers. It starts none after the deadline, unless that is zero.
func (c *clock) runJobs(jobs []job, now tick, deadline time.Time) {
	c.schedule.taken.Store(0)
	for i := range max(0, min(len(c.workers), len(jobs)/batchLegs)-1) {
		c.helpers.Go(func() { c.runBatches(&c.workers[i+1], jobs, now, deadline) })
	}
	c.runBatches(&c.workers[0], jobs, now, deadline)
	c.helpers.Wait()
}

func (c *clock) runBatches(w *worker, jobs []job, now tick, deadline time.Time) {
	for {
		end := int(c.schedule.taken.Add(batchLegs))
		if end-batchLegs >= len(jobs) {
			return
		}
		for _, j := range jobs[end-batchLegs : min(end, len(jobs))] {
			if deadline.IsZero() || time.Until(deadline) > 0 {
				j.runTick(w, now)
			} else {
				c.counters.omitted.Add(1)
			}
		}
		c.counters.sendErrors.Add(uint64(w.sends.flush()))
	}
}
