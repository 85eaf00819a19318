package streamlink

import (
	"bytes"
	"context"
	"crypto/tls"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// refusalLog notes whether a line has said to upgrade a peer.
type refusalLog struct{ atomic.Bool }

func (l *refusalLog) Write(line []byte) (int, error) {
	l.CompareAndSwap(false, bytes.Contains(line, []byte("the streaming connector is older than version 1.2.0; upgrade it")))
	return len(line), nil
}

func TestOutdatedConnectorIsRefused(t *testing.T) {
	for status, isOutdated := range map[int]bool{http.StatusNotFound: true, http.StatusOK: false, http.StatusServiceUnavailable: false} {
		var log refusalLog
		hub := NewHub(Streaming, token.Seed{}, slog.New(slog.NewTextHandler(&log, nil)))
		server := httptest.NewTLSServer(hub)
		link := must.Get(New(Config{Service: Streaming, URL: server.URL, Token: hub.Token, TLS: &tls.Config{InsecureSkipVerify: true}, Log: slog.New(slog.DiscardHandler)}))(t)
		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		running.Go(func() {
			_ = link.Run(ctx, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }))
		}) // it never fails
		must.WaitFor(t, "the decision", func() bool { return log.Load() || hub.Stats().Connectors > 0 })
		if log.Load() != isOutdated || (hub.Stats().Connectors == 0) != isOutdated {
			t.Errorf("status %d for the jobs: refused %t, %+v", status, log.Load(), hub.Stats())
		}
		cancel()
		running.Wait()
		hub.Close()
		server.Close()
	}
}
