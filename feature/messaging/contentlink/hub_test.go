package contentlink

import (
	"context"
	"log/slog"
	"net"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/sotto-edge/sotto/internal/net/reversehttp"
)

func TestOutdatedProcessIsRefused(t *testing.T) {
	for _, isOutdated := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			var log strings.Builder
			var process Router
			if !isOutdated {
				ListFailures.Handle(&process, func(context.Context, struct{}) (map[string]string, error) { return map[string]string{}, nil })
			}
			hub := NewHub(Config{Log: slog.New(slog.NewTextHandler(&log, nil))})
			defer hub.Close()
			near, far := net.Pipe()
			go reversehttp.Serve(t.Context(), reversehttp.Wrap(far), &process)
			go hub.Attach(t.Context(), RequestsPath, "remote", reversehttp.Wrap(near))
			synctest.Wait()
			if (hub.Stats().Processes == 0) != isOutdated || strings.Contains(log.String(), "upgrade it") != isOutdated {
				t.Errorf("outdated %t: %+v, log %q", isOutdated, hub.Stats(), &log)
			}
		})
	}
}
