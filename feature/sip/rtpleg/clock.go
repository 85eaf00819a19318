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
type clock struct {
	legs     atomic.Pointer[[]*Leg] // replaced under Engine.mu
	tasks    taskSet
	changed  chan struct{}
	onTick   func(int64)
	load     loadMonitor
	setups   *setupPacer
	counters *engineCounters

	workers []worker // one per CPU
	helpers sync.WaitGroup
	taken   atomic.Int64 // legs of this tick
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
		c.runTick(now)
		ended := time.Since(start)
		c.load.recordTick(behind, ended-began, readThreadCPUTime()-cpuBefore)
		c.setups.addSpareTime((time.Duration(now+1)*codec.FrameDuration - ended) * time.Duration(len(c.workers)))
	}
}

func (c *clock) runTick(now tick) {
	if c.onTick != nil {
		c.onTick(int64(now))
	}
	c.runTasks()
	legs := c.loadLegs()
	c.taken.Store(0)
	for i := range max(0, min(len(c.workers), len(legs)/batchLegs)-1) {
		c.helpers.Go(func() { c.runLegs(&c.workers[i+1], legs, now) })
	}
	c.runLegs(&c.workers[0], legs, now)
	c.helpers.Wait()
}

func (c *clock) runLegs(w *worker, legs []*Leg, now tick) {
	for {
		end := int(c.taken.Add(batchLegs))
		if end-batchLegs >= len(legs) {
			return
		}
		for _, l := range legs[end-batchLegs : min(end, len(legs))] {
			l.runTick(w, now)
		}
		c.counters.sendErrors.Add(uint64(w.sends.flush()))
	}
}
