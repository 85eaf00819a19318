package push

import (
	"errors"
	"net/http"
	"testing"

	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
)

func TestOnlyOutagesOfVendorsAreTracked(t *testing.T) {
	refused := errors.New("connection refused")
	for _, c := range []struct {
		endpoint string
		status   int
		err      error
		failures int
	}{
		{"https://web.push.apple.com/a", 0, refused, 1},
		{"https://fcm.googleapis.com/a", http.StatusBadGateway, nil, 1},
		{"https://fcm.googleapis.com/a", http.StatusGone, nil, 0},
		{"https://fcm.googleapis.com:444/a", 0, refused, 0},
		{"https://mypush.apple.com/a", 0, refused, 0},
		{"https://push.example/fcm.googleapis.com", 0, refused, 0},
	} {
		set, failures := dependency.OpenSet(t.TempDir()), 0
		trackVendors(set).recordOutcome(c.endpoint, c.status, c.err)
		for _, status := range set.List(t.Context()) {
			if status.Error != "" {
				failures++
			}
		}
		if failures != c.failures {
			t.Errorf("%+v: %d services have failed", c, failures)
		}
	}
}
