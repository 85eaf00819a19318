package bwe

const (
	lossSlots = 8
	lossSlot  = 128 * millisecond

	lossEnough = 20 // packets, before a ratio is worth anything
)

// loss counts what arrived and what did not, over the last second, by the time of the feedback.
type loss struct {
	arrived, lost [lossSlots]uint16
	head          int64

	lastAt int64 // last loss
}

func (l *loss) advance(now int64) int {
	n := now / lossSlot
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

func (l *loss) count(arrived bool, now int64) {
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
func (l *loss) found(now int64) {
	l.advance(now)
	for i := range l.lost {
		if l.lost[i] > 0 {
			l.lost[i]--
			return
		}
	}
}

// ratio is the share of packets lost of those of the last second; 0 if there were few.
func (l *loss) ratio(now int64) float64 {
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
func (l *loss) recent(now int64) bool { return l.lastAt != 0 && now-l.lastAt < 100*millisecond }
