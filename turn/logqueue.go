package turn

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// maxQueuedLines takes about 25 MB, and holds the usage of many calls that end at once.
	maxQueuedLines = 1 << 15
	// logFlushTimeout is how long a stalled reader of the log can hold up Server.Close.
	logFlushTimeout = time.Second
)

// logQueue writes the server's log in the background, because a stalled reader of the log must not stop
// the goroutines that answer requests and relay media.
type logQueue struct {
	lost atomic.Uint64

	mu      sync.Mutex
	lines   []queuedLine
	drained chan struct{} // nil while no goroutine writes
}

type queuedLine struct {
	to     slog.Handler
	record slog.Record
}

func (q *logQueue) add(to slog.Handler, record slog.Record) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.lines) >= maxQueuedLines {
		q.lost.Add(1)
		return
	}
	if q.lines = append(q.lines, queuedLine{to, record.Clone()}); q.drained == nil {
		q.drained = make(chan struct{})
		go q.writeLines()
	}
}

func (q *logQueue) writeLines() {
	for line, ok := q.takeLine(); ok; line, ok = q.takeLine() {
		if line.to.Handle(context.Background(), line.record) != nil {
			q.lost.Add(1)
		}
	}
}

func (q *logQueue) takeLine() (line queuedLine, ok bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.lines) == 0 {
		close(q.drained)
		q.lines, q.drained = nil, nil
		return line, false
	}
	line, q.lines[0] = q.lines[0], queuedLine{}
	q.lines = q.lines[1:]
	return line, true
}

// flush waits until the queue is empty, or for logFlushTimeout.
func (q *logQueue) flush() {
	q.mu.Lock()
	drained := q.drained
	q.mu.Unlock()
	if drained != nil {
		select {
		case <-drained:
		case <-time.After(logFlushTimeout):
		}
	}
}

// queuingHandler is a slog.Handler that writes through a logQueue.
type queuingHandler struct {
	slog.Handler
	queue *logQueue
}

func (h queuingHandler) Handle(_ context.Context, record slog.Record) error {
	h.queue.add(h.Handler, record)
	return nil
}

func (h queuingHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return queuingHandler{h.Handler.WithAttrs(attrs), h.queue}
}

func (h queuingHandler) WithGroup(name string) slog.Handler {
	return queuingHandler{h.Handler.WithGroup(name), h.queue}
}
