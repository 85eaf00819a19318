package reversehttp

import (
	"errors"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/version"
)

// refusalLifetime far exceeds the two seconds after which a [Dialer] tries again.
const refusalLifetime = time.Minute

// Refusals remembers why processes with a valid token are not used. The zero value is ready.
type Refusals struct {
	mu                  sync.Mutex
	cause               error
	refusedAt, loggedAt time.Time
}

// Accept is [Accept], and records the refusal of an outdated process.
func (r *Refusals) Accept(w http.ResponseWriter, request *http.Request, log *slog.Logger) (*Conn, error) {
	conn, err := Accept(w, request)
	if errors.Is(err, version.ErrOutdated) {
		r.Record(request.RemoteAddr, err, log)
	}
	return conn, err
}

// Record logs a refusal, at most once a minute. The caller closes the connection at once, so that the process
// does not report itself ready.
func (r *Refusals) Record(remote string, cause error, log *slog.Logger) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.cause, r.refusedAt = cause, time.Now()
	if time.Since(r.loggedAt) >= refusalLifetime {
		r.loggedAt = r.refusedAt
		log.Error("connection refused", "remote", remote, "err", cause)
	}
}

// FindRecent returns the cause of the latest refusal within a minute, or nil.
func (r *Refusals) FindRecent() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Since(r.refusedAt) >= refusalLifetime {
		return nil
	}
	return r.cause
}
