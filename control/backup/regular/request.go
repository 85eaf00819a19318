package regular

import (
	"os"
	"time"
)

const (
	requestPollInterval = 2 * time.Second
	// minRequestInterval keeps the writer of the request file from filling the destination.
	minRequestInterval = time.Minute
)

// requestWatcher detects changes of Config.RequestFile. It compares modification times only with
// each other, so that it does not depend on the clock.
type requestWatcher struct {
	file     string
	modified time.Time
	accepted time.Time
}

func newRequestWatcher(file string) *requestWatcher {
	w := &requestWatcher{file: file}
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
	if modified.IsZero() || modified.Equal(w.modified) || now.Sub(w.accepted) < minRequestInterval {
		return false
	}
	w.modified, w.accepted = modified, now
	return true
}
