package bwe

import "github.com/sotto-edge/sotto/internal/system/mono"

const (
	lossSlots = 8
	lossSlot  = 128 * millisecond

	lossEnough = 20 // packets, before a ratio is worth anything
)

// loss counts what arrived and what did not, over the last second, by the time of the feedback.
type loss struct {
	arrived, lost [lossSlots]uint16
	head          int64

	lastAt mono.Time // last loss
}

func (l *loss) advance(now mono.Time) int {
	n := int64(now) / int64(lossSlot)
	if n > l.head+lossSlots {
		l.arrived, l.lost, l.head = [lossSlots]uint16{}, [lossSlots]uint16{}, n
	}
	for l.head < n {
		l.head++
		i := uint64(l.head) % lossSlots
		l.arrived[i], l.lost[i] = 0, 0
	}
	return int(uint64(l.head) % lossSlots)
}

func (l *loss) count(arrived bool, now mono.Time) {
	i := l.advance(now)
	if arrived {
		l.arrived[i] += one(l.arrived[i])
	} else {
		l.lost[i] += one(l.lost[i])
	}
}

// one is 1 unless n is full.
func one(n uint16) uint16 {
	if n == 1<<16-1 {
		return 0
	}
	return 1
}

// found takes back a loss: the packet was only late.
func (l *loss) found(now mono.Time) {
	l.advance(now)
	for i := range l.lost {
		if l.lost[i] > 0 {
			l.lost[i]--
			return
		}
	}
}

// ratio is the share of packets lost of those of the last second; 0 if there were few.
func (l *loss) ratio(now mono.Time) float64 {
	l.advance(now)
	arrived, lost := 0, 0
	for i := range l.lost {
		arrived += int(l.arrived[i])
		lost += int(l.lost[i])
	}
	if arrived+lost < lossEnough {
		return 0
	}
	return float64(lost) / float64(arrived+lost)
}

// recent says that a packet was lost just now.
func (l *loss) recent(now mono.Time) bool {
	return l.lastAt != 0 && now.Sub(l.lastAt) < 100*millisecond
}
