package captioner

import (
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/feature/recording/speech"
)

const (
	// maxBacklogSamples bounds the audio of one meeting that waits for the recognizer.
	maxBacklogSamples = 60 * speech.SampleRate
	// maxMergedSamples is below the 30 s that cost Whisper about as much as one word does.
	maxMergedSamples = 20 * speech.SampleRate
	// maxWait is the age at which a passage is of no more use to a reader.
	maxWait = 30 * time.Second
)

// origin is who has spoken, and whether that was encrypted and authenticated end to end.
type origin struct {
	speaker   string
	encrypted bool
}

// passage is the speech for one caption.
type passage struct {
	origin
	pcm               []int16
	beganAt, queuedAt time.Time
}

// backlog is the bounded queue between a meeting's tracks and the recognizer.
type backlog struct {
	ready chan struct{} // of capacity 1
	drop  func()        // called for each passage that is lost

	mu       sync.Mutex
	passages []passage
	samples  int
}

// addPassage never blocks. It extends a waiting passage of the same speaker, which lets a slow
// recognizer catch up, and drops the oldest when the backlog is full.
func (b *backlog) addPassage(p passage) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if last := len(b.passages) - 1; last >= 0 && b.passages[last].origin == p.origin && len(b.passages[last].pcm)+len(p.pcm) <= maxMergedSamples {
		b.passages[last].pcm = append(b.passages[last].pcm, p.pcm...)
	} else {
		b.passages = append(b.passages, p)
	}
	for b.samples += len(p.pcm); b.samples > maxBacklogSamples; b.drop() {
		b.removeOldest()
	}
	select {
	case b.ready <- struct{}{}:
	default:
	}
}

// takePassage returns the oldest passage that is still of use.
func (b *backlog) takePassage() (passage, bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for ; len(b.passages) > 0; b.drop() {
		if p := b.removeOldest(); time.Since(p.queuedAt) < maxWait {
			return p, true
		}
	}
	return passage{}, false
}

func (b *backlog) removeOldest() passage {
	p := b.passages[0]
	b.passages, b.samples = slices.Delete(b.passages, 0, 1), b.samples-len(p.pcm)
	return p
}
