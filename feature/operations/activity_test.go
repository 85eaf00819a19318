package operations

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/sotto-edge/sotto/control/activity"
	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/refusals"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// Row AU2: a handler's panic is recorded as a failure, unless it is http.ErrAbortHandler.
func TestPanicIsRecorded(t *testing.T) {
	failures := activity.NewFailures(slog.DiscardHandler)
	d := newActivityLog(EventsConfig{Store: storetest.Open(t, storetest.SQLite.Fresh(t), activity.Domain), Version: "test", Log: slog.New(failures), Metrics: obs.NewMetrics("test")})
	for _, p := range []any{http.ErrAbortHandler, "index out of range"} {
		mux := http.NewServeMux()
		mux.Handle("/api/", refusals.Wrap(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(p) }), d.Log, slog.New(failures)))
		func() {
			defer func() {
				if got := recover(); got != p {
					t.Errorf("the server sees %v", got)
				}
			}()
			mux.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/api/secret-room", nil))
		}()
	}
	got, err := d.Activity(t.Context(), admin.ActivityQuery{Kind: "failure"})
	if err != nil || len(got) != 1 || got[0].Event != "request failed" || got[0].Reason != "path=/api/ err=panic: index out of range" {
		t.Errorf("%+v, %v", got, err)
	}
	if err := d.close(); err != nil {
		t.Error(err)
	}
}
