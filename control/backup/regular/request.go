package regular

import (
	"os"
	"time"

	"golang.org/x/time/rate"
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
	limit    *rate.Limiter
}

func newRequestWatcher(file string) *requestWatcher {
	w := &requestWatcher{file: file, limit: rate.NewLimiter(rate.Every(minRequestInterval), requestBurst)}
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
	if modified.IsZero() || modified.Equal(w.modified) || !w.limit.AllowN(now, 1) {
		return false
	}
	w.modified = modified
	return true
}
