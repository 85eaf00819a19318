package rtpleg

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/media/codec"
)

const (
	// setupCost is about the CPU time of the handshakes with which a call joins an encrypted meeting.
	setupCost = 5 * time.Millisecond
	// minSetupTime is the share of a tick that set-ups get under any load, since their calls are answered.
	minSetupTime = codec.FrameDuration / 10
	// setupBurst is the number of set-ups that may start at once.
	setupBurst = 4
	// The queue is full if it has minFullQueue set-ups and would take maxSetupTime at the recent pace.
	minFullQueue = 20
	maxSetupTime = 4 * time.Second
)

// setupPacer starts set-ups only as fast as the ticks leave time for them. Goroutines have no
// priorities, so a burst of handshakes would otherwise delay the audio of the calls that are up.
type setupPacer struct {
	turns   chan struct{}
	waiting atomic.Int64
	overdue atomic.Int64 // set-ups that are unfinished after maxSetupTime
	full    atomic.Bool

	// These belong to the clock's goroutine.
	credit, meanSpare time.Duration
}

func newSetupPacer() *setupPacer {
	return &setupPacer{turns: make(chan struct{}, setupBurst), meanSpare: codec.FrameDuration}
}

// addSpareTime takes the CPU time that remains until the next tick.
func (p *setupPacer) addSpareTime(spare time.Duration) {
	spare = max(minSetupTime, spare)
	p.meanSpare += (spare - p.meanSpare) / time.Duration(ticksPerSecond)
	for p.credit += spare; p.credit >= setupCost; p.credit -= setupCost {
		select {
		case p.turns <- struct{}{}:
		default:
		}
	}
	waiting := p.waiting.Load()
	p.full.Store(waiting >= minFullQueue && time.Duration(waiting)*setupCost > maxSetupTime/codec.FrameDuration*p.meanSpare)
}

// beginSetup is Engine.BeginSetup.
func (p *setupPacer) beginSetup(ctx context.Context) (finish func(), err error) {
	p.waiting.Add(1)
	defer p.waiting.Add(-1)
	timer := time.AfterFunc(maxSetupTime, func() { p.overdue.Add(1) })
	finish = sync.OnceFunc(func() {
		if !timer.Stop() {
			p.overdue.Add(-1)
		}
	})
	select {
	case <-p.turns:
		return finish, nil
	case <-ctx.Done():
		finish()
		return nil, ctx.Err()
	}
}

// isBacklogged reports whether a further set-up would take too long, here or on the server.
func (p *setupPacer) isBacklogged() bool { return p.full.Load() || p.overdue.Load() >= minFullQueue }
