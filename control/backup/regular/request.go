package regular

import (
	"os"
	"time"
)

const (
	requestPollInterval = 2 * time.Second
	// minRequestInterval keeps the writer of the request file from filling the destination.
	minRequestInterval = time.Minute
	requestBurst       = 3
)

// requestWatcher detects changes of Config.RequestFile. It compares modification times only with
// each other, so that it does not depend on the clock.
type requestWatcher struct {
	file     string
	modified time.Time
	limit    tokenBucket
}

func newRequestWatcher(file string) *requestWatcher {
	w := &requestWatcher{file: file, limit: tokenBucket{burst: requestBurst}}
	w.modified = w.readModified()
	return w
}

func (w *requestWatcher) readModified() time.Time {
	info, err := os.Lstat(w.file)
	if err != nil {
		return time.Time{}
	}
	return info.ModTime()
}

// takeRequest reports whether there is a new request. One that comes too early stays pending.
func (w *requestWatcher) takeRequest(now time.Time) bool {
	modified := w.readModified()
	if modified.IsZero() || modified.Equal(w.modified) || !w.limit.take(now) {
		return false
	}
	w.modified = modified
	return true
}

// tokenBucket gains a token every minRequestInterval.
type tokenBucket struct {
	burst  int
	fullAt time.Time
}

func (b *tokenBucket) take(now time.Time) bool {
	if b.fullAt.Before(now) {
		b.fullAt = now
	}
	if b.fullAt.Sub(now) > time.Duration(b.burst-1)*minRequestInterval {
		return false
	}
	b.fullAt = b.fullAt.Add(minRequestInterval)
	return true
}
