package client

import (
	"context"
	"math/rand/v2"
	"time"
)

// maxResumeSpread limits the delay that a server can ask for.
const maxResumeSpread = 5 * time.Second

// resumeSpread delays the resume of an idle client, so that the clients of a lost node do not all
// connect while its media is being taken over.
type resumeSpread struct {
	longest time.Duration // belongs to the goroutine that reads the WebSocket
	urgent  chan struct{}
}

func newResumeSpread() resumeSpread { return resumeSpread{urgent: make(chan struct{}, 1)} }

func (s *resumeSpread) set(milliseconds int) {
	s.longest = min(time.Duration(milliseconds)*time.Millisecond, maxResumeSpread)
}

// hurry ends the delay before a resume. It does not block.
func (l *link) hurry() {
	select {
	case l.spread.urgent <- struct{}{}:
	default:
	}
}

// awaitTurn returns when the first attempt to resume is due.
func (l *link) awaitTurn(ctx context.Context) {
	select {
	case <-l.spread.urgent: // from an earlier resume
	default:
	}
	longest := l.spread.longest
	if longest <= 0 || l.hasRequests() {
		return
	}
	select {
	case <-time.After(longest - rand.N(longest*7/8)):
	case <-l.spread.urgent:
	case <-ctx.Done():
	}
}

// hasRequests reports whether anything but a ping awaits its reply.
func (l *link) hasRequests() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, c := range l.pending {
		if !c.ping {
			return true
		}
	}
	return false
}
