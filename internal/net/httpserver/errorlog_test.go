package httpserver

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestPanicIsLoggedAsAnError(t *testing.T) {
	for value, want := range map[any]int{"index out of range": 1, http.ErrAbortHandler: 0} {
		var log strings.Builder
		server := httptest.NewUnstartedServer(nil)
		server.Config = newHTTPServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(value) }), idleTimeout, new(Timeouts), slog.New(slog.NewTextHandler(&log, nil)))
		server.Start()
		if response, err := server.Client().Get(server.URL); err == nil {
			t.Errorf("got %s after a panic", response.Status)
		}
		server.Close()
		if got := strings.Count(log.String(), `level=ERROR msg="HTTP handler panicked"`); got != want {
			t.Errorf("%v: %d errors, want %d: %s", value, got, want, &log)
		}
	}
}
