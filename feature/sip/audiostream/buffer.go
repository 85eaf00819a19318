package audiostream

import "sync"

const (
	reserveFrames = 3
	maxFrames     = 20
)

// Buffer is a jitter buffer for frames that arrive in order. The zero value is empty. It is safe for
// concurrent use.
type Buffer struct {
	mu      sync.Mutex
	frames  []Frame
	playing bool
}

// AddFrame drops the backlog that a stalled connection leaves.
func (b *Buffer) AddFrame(f Frame) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.frames = append(b.frames, f); len(b.frames) > maxFrames {
		b.frames = b.frames[len(b.frames)-reserveFrames:]
	}
}

// TakeFrame returns silence after an underrun, until there is a reserve again.
func (b *Buffer) TakeFrame() (f Frame) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.playing = len(b.frames) >= reserveFrames || b.playing && len(b.frames) > 0; b.playing {
		f, b.frames = b.frames[0], b.frames[1:]
	}
	return f
}
