// Package refusals records unauthorized requests in the activity log, at a bounded rate.
package refusals

import (
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"time"

	"github.com/sotto-edge/sotto/control/activity"
	"github.com/sotto-edge/sotto/internal/net/ratelimit"
)

// Interval is the minimum time between two entries for a repeated refusal.
const Interval = time.Minute

// Record records an unauthorized attempt.
func Record(log *activity.Log, event, reason, remote string) {
	recordActor(log, "", event, reason, remote)
}

func recordActor(log *activity.Log, actor, event, reason, remote string) {
	log.Often(activity.Entry{Kind: activity.Security, Event: event, Outcome: activity.Refused, Reason: reason, Actor: actor, Source: FormatSource(remote)}, Interval)
}

// FormatSource returns the address or network of a client, without the ephemeral port.
func FormatSource(remote string) string {
	if p := ratelimit.SourceOf(remote); p.IsSingleIP() {
		return p.Addr().String()
	} else if p.IsValid() {
		return p.String()
	}
	return "localhost"
}

// Wrap records the 401 and 403 responses of a handler, and its panics, which the HTTP
// server would log only at debug level. Signaling records refusals within a WebSocket itself.
func Wrap(next http.Handler, entries *activity.Log, log *slog.Logger) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		path := r.Pattern // the URL path contains room IDs and untrusted text
		defer func() {
			if p := recover(); p != nil {
				if err, _ := p.(error); !errors.Is(err, http.ErrAbortHandler) {
					log.Error("request failed", "path", path, "err", fmt.Sprint("panic: ", p))
				}
				panic(p) // the server must abort the connection
			}
		}()
		if r.Header.Get("Upgrade") != "" {
			next.ServeHTTP(w, r)
			return
		}
		recorder := &statusWriter{ResponseWriter: w}
		next.ServeHTTP(recorder, r)
		if w.Header().Get("DPoP-Nonce") != "" { // without the database, every signed-in request gets this challenge
			return
		}
		if recorder.status == http.StatusUnauthorized || recorder.status == http.StatusForbidden {
			recordActor(entries, recorder.actor, "call", path+": "+http.StatusText(recorder.status), r.RemoteAddr)
		}
	})
}

// statusWriter remembers the response status and the authenticated caller.
type statusWriter struct {
	http.ResponseWriter
	status int
	actor  string
}

// NoteActor names the account that has made the request. Authentication finds the method by a type assertion.
func (w *statusWriter) NoteActor(account string) { w.actor = account }

// WriteHeader implements http.ResponseWriter.
func (w *statusWriter) WriteHeader(status int) {
	w.status = status
	w.ResponseWriter.WriteHeader(status)
}

// Unwrap supports http.ResponseController.
func (w *statusWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
