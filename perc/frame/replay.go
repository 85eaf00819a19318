package frame

// windowSize is the number of counters in a window: 45 s of three layers at 30 frames per second.
const windowSize = 4096

// replayWindow holds the counters of one KID that were accepted (RFC 9605 §9.3).
type replayWindow struct {
	highest uint64
	seen    [windowSize / 64]uint64 // a ring of bits
}

// isFresh reports whether a counter is neither accepted already nor older than the window.
func (w *replayWindow) isFresh(counter uint64) bool {
	word, bit := w.locateBit(counter)
	return counter > w.highest || w.highest-counter < windowSize && *word&bit == 0
}

// accept records the counter of an authentic frame, and returns false if it is not fresh.
func (w *replayWindow) accept(counter uint64) bool {
	if !w.isFresh(counter) {
		return false
	}
	if counter > w.highest {
		for i := range min(counter-w.highest, windowSize) {
			word, bit := w.locateBit(counter - i)
			*word &^= bit
		}
		w.highest = counter
	}
	word, bit := w.locateBit(counter)
	*word |= bit
	return true
}

func (w *replayWindow) locateBit(counter uint64) (word *uint64, bit uint64) {
	return &w.seen[counter%windowSize/64], 1 << (counter % 64)
}
