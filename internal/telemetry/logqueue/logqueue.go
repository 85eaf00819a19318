// Package logqueue writes a log in the background, so that a stalled reader of the log stops nothing else.
//
// A process that owns its output wraps it with a [Queue]. A component that is given a logger calls [Ensure].
// Records are formatted later, so the values of their attributes must not change.
package logqueue

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// MaxLines takes about 25 MB, and holds the usage of many TURN allocations that end at once.
	MaxLines = 1 << 15
	// flushTimeout is how long a stalled reader can hold up an exit.
	flushTimeout = time.Second
)

// Queue keeps the lines of its loggers and writers in order. The zero value is ready for concurrent use.
type Queue struct {
	lost atomic.Uint64

	mu      sync.Mutex
	writes  []func() error
	drained chan struct{} // nil while no goroutine writes
}

// Ensure returns a logger that never waits, and a function to call after its last line. If the logger
// already has a queue, it is returned as it is, and flushing is left to the owner of that queue.
func Ensure(log *slog.Logger) (queued *slog.Logger, flush func()) {
	if _, ok := log.Handler().(handler); ok {
		return log, func() {}
	}
	q := new(Queue)
	return q.WrapLogger(log), q.Flush
}

// CountLost returns how many lines the queue of a logger has dropped or failed to write.
func CountLost(log *slog.Logger) uint64 {
	if h, ok := log.Handler().(handler); ok {
		return h.queue.lost.Load()
	}
	return 0
}

// WrapLogger returns a logger that writes through the queue.
func (q *Queue) WrapLogger(log *slog.Logger) *slog.Logger { return slog.New(handler{log.Handler(), q}) }

// WrapWriter returns a writer that writes through the queue. Each call of Write counts as a line.
func (q *Queue) WrapWriter(w io.Writer) io.Writer { return writer{w, q} }

// Flush waits until the queue is empty, for a second at most.
func (q *Queue) Flush() {
	q.mu.Lock()
	drained := q.drained
	q.mu.Unlock()
	if drained != nil {
		select {
		case <-drained:
		case <-time.After(flushTimeout):
		}
	}
}

func (q *Queue) add(write func() error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.writes) >= MaxLines {
		q.lost.Add(1)
		return
	}
	if q.writes = append(q.writes, write); q.drained == nil {
		q.drained = make(chan struct{})
		go q.writeLines()
	}
}

func (q *Queue) writeLines() {
	for write := q.takeNext(); write != nil; write = q.takeNext() {
		if write() != nil {
			q.lost.Add(1)
		}
	}
}

// takeNext returns nil if the queue is empty.
func (q *Queue) takeNext() (write func() error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.writes) == 0 {
		close(q.drained)
		q.writes, q.drained = nil, nil
		return nil
	}
	write, q.writes[0] = q.writes[0], nil
	q.writes = q.writes[1:]
	return write
}

type handler struct {
	slog.Handler
	queue *Queue
}

func (h handler) Handle(_ context.Context, record slog.Record) error {
	kept := record.Clone()
	h.queue.add(func() error { return h.Handler.Handle(context.Background(), kept) })
	return nil
}

func (h handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return handler{h.Handler.WithAttrs(attrs), h.queue}
}

func (h handler) WithGroup(name string) slog.Handler {
	return handler{h.Handler.WithGroup(name), h.queue}
}

type writer struct {
	next  io.Writer
	queue *Queue
}

func (w writer) Write(p []byte) (int, error) {
	kept := bytes.Clone(p)
	w.queue.add(func() error {
		_, err := w.next.Write(kept)
		return err
	})
	return len(p), nil
}
