package rtpleg

import (
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/media/codec"
)

// The clock is overloaded if one of four counts reaches its limit. They count ticks that ran, not
// time, so that a single stall reaches none of them, however long it is.
const (
	// A costly tick needs so much CPU time that the calls have little reserve. This count acts first,
	// and neither set-ups nor other processes raise it.
	costlyTick                = codec.FrameDuration * 70 / 100
	costlyWindow, costlyLimit = 50, 26
	// For cautionTicks after that count was at its limit, busy ticks count in the same way. The cost
	// varies by half on a shared core, so calls admitted in a fast second would not fit in a slow one.
	busyTick     = codec.FrameDuration * 50 / 100
	cautionTicks = 30 * ticksPerSecond
	// A long tick leaves too little time for signaling and further calls, whatever has prolonged it.
	// Set-ups prolong some ticks, but not nearly all.
	longTick              = codec.FrameDuration * 80 / 100
	longWindow, longLimit = 50, 45
	// A late tick starts after the next one was due.
	lateWindow, lateLimit = 250, 150
	// A stall skips ticks, whose audio is lost.
	stallWindow, stallLimit = 250, 5

	// Costly ticks that fall economyBacklog ticks behind start a period of economy, before any is skipped.
	// Costly ticks within it prolong it, and a second of light ticks ends it.
	economyCostlyLimit = 10
	economyBacklog     = 3
	economyTicks       = 30 * ticksPerSecond
	lightTick          = codec.FrameDuration / 4

	// In economy, a full tick that starts limitBacklog ticks behind leaves no headroom. A punctual tick
	// that is not long has some.
	fullTick     = codec.FrameDuration * 95 / 100
	limitBacklog = 6

	// recoveryTicks is how long all counts must stay below their limits to end the overload.
	recoveryTicks = 2 * ticksPerSecond
)

// loadMonitor decides whether the clock can take more calls, and whether the existing ones must save CPU time.
type loadMonitor struct {
	overloaded, economy atomic.Bool
	headroom            atomic.Int32 // see Engine.Headroom

	// These belong to the clock's goroutine.
	ticks, recoversAt, cautionEndsAt, economyEndsAt tick
	lightTicks                                      tick // in a row
	costly, busy, long, late, stalls                eventWindow
}

// recordTick takes a tick that started behind periods late, with its duration and its CPU time.
func (m *loadMonitor) recordTick(behind tick, took, cpu time.Duration) {
	m.ticks++
	costly := m.costly.countEvents(cpu > costlyTick, m.ticks%costlyWindow)
	economy := m.updateEconomy(behind, cpu, costly)
	if costly >= costlyLimit || economy {
		m.cautionEndsAt = m.ticks + cautionTicks
	}
	// A costly tick is also busy.
	isFull := m.busy.countEvents(cpu > busyTick, m.ticks%costlyWindow) >= costlyLimit && m.ticks < m.cautionEndsAt
	long := m.long.countEvents(took > longTick, m.ticks%longWindow)
	late := m.late.countEvents(behind > 0, m.ticks%lateWindow)
	stalls := m.stalls.countEvents(behind > maxBacklogTicks, m.ticks%stallWindow)
	if economy || isFull || long >= longLimit || late >= lateLimit || stalls >= stallLimit {
		m.recoversAt = m.ticks + recoveryTicks
	}
	m.overloaded.Store(m.ticks < m.recoversAt)
	switch {
	case !economy, behind == 0 && took <= longTick:
		m.headroom.Store(1)
	case behind >= limitBacklog && took > fullTick:
		m.headroom.Store(-1)
	default:
		m.headroom.Store(0)
	}
}

// recordIncompleteTick takes a tick that left calls out, as the tick that would have run them all.
func (m *loadMonitor) recordIncompleteTick() {
	m.recordTick(limitBacklog, codec.FrameDuration, codec.FrameDuration)
}

// updateEconomy reports whether the next tick must save CPU time. costly counts the recent costly ticks.
func (m *loadMonitor) updateEconomy(behind tick, cpu time.Duration, costly int) bool {
	if m.lightTicks++; cpu > lightTick {
		m.lightTicks = 0
	}
	if costly >= economyCostlyLimit && (behind >= economyBacklog || m.economy.Load()) {
		m.economyEndsAt = m.ticks + economyTicks
	} else if m.lightTicks >= ticksPerSecond {
		m.economyEndsAt = 0
	}
	m.economy.Store(m.ticks < m.economyEndsAt)
	return m.economy.Load()
}

func (m *loadMonitor) reset() {
	m.recoversAt, m.cautionEndsAt, m.economyEndsAt = 0, 0, 0
	m.costly, m.busy, m.long, m.late, m.stalls = eventWindow{}, eventWindow{}, eventWindow{}, eventWindow{}, eventWindow{}
	m.overloaded.Store(false)
	m.economy.Store(false)
	m.headroom.Store(1)
}

// eventWindow is a ring that counts the recent ticks with an event.
type eventWindow struct {
	happened [max(costlyWindow, longWindow, lateWindow, stallWindow)]bool
	count    int
}

func (w *eventWindow) countEvents(happened bool, position tick) int {
	if w.happened[position] {
		w.count--
	}
	if w.happened[position] = happened; happened {
		w.count++
	}
	return w.count
}
