package obs

import (
	"io"
	"sync"
)

// maxHeldBytes is the backlog at which a hold ends by itself.
const maxHeldBytes = 64 << 10

// holdingWriter passes writes on, or keeps them during a hold.
type holdingWriter struct {
	mu      sync.Mutex
	w       io.Writer
	holding bool
	held    []byte
}

// Hold delays the log's lines until release is called, so that they do not interrupt other output.
func (c *LogControl) Hold() (release func()) {
	h := &c.out
	h.mu.Lock()
	defer h.mu.Unlock()
	h.holding = true
	return func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.endHold()
	}
}

func (h *holdingWriter) Write(p []byte) (int, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.holding {
		return h.w.Write(p)
	}
	if h.held = append(h.held, p...); len(h.held) > maxHeldBytes {
		h.endHold()
	}
	return len(p), nil
}

func (h *holdingWriter) endHold() {
	if len(h.held) > 0 {
		_, _ = h.w.Write(h.held) // a logger has nowhere to report its own errors
	}
	h.holding, h.held = false, nil
}
