package ua

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"golang.org/x/time/rate"
)

const (
	logBurst    = 10
	logInterval = 10 * time.Second
)

// sampledLog limits the rate of each log message that a peer can cause.
type sampledLog struct {
	log *slog.Logger

	mu       sync.Mutex
	messages map[logKey]*logSample
}

type logKey struct {
	message   string
	knownPeer bool
}

type logSample struct {
	limiter    *rate.Limiter
	suppressed int
}

func newSampledLog(log *slog.Logger) *sampledLog {
	return &sampledLog{log: log, messages: map[logKey]*logSample{}}
}

// write logs a message, which must be a constant, with the number of lines suppressed before it.
func (l *sampledLog) write(level slog.Level, message string, args ...any) {
	l.writeInClass(false, level, message, args...)
}

// writeInClass is write with separate limits for known and unknown peers.
func (l *sampledLog) writeInClass(knownPeer bool, level slog.Level, message string, args ...any) {
	key := logKey{message, knownPeer}
	l.mu.Lock()
	s := l.messages[key]
	if s == nil {
		s = &logSample{limiter: rate.NewLimiter(rate.Every(logInterval), logBurst)}
		l.messages[key] = s
	}
	if !s.limiter.Allow() {
		s.suppressed++
		l.mu.Unlock()
		return
	}
	if s.suppressed > 0 {
		args = append(args, "suppressed", s.suppressed)
		s.suppressed = 0
	}
	l.mu.Unlock()
	l.log.Log(context.Background(), level, message, args...)
}
