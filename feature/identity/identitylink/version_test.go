package identitylink

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// fixedStatus is an identity service that answers every request with one status.
type fixedStatus int

func (s fixedStatus) RoundTrip(*http.Request) (*http.Response, error) {
	return &http.Response{StatusCode: int(s), Body: io.NopCloser(strings.NewReader("{}"))}, nil
}

func TestOutdatedServiceIsRefused(t *testing.T) {
	l := &Link{roots: func() ([][]byte, error) { return [][]byte{{1}}, nil }}
	for i, step := range []struct {
		status    fixedStatus
		isRefused bool
	}{{503, false}, {404, true}, {503, true}, {200, false}} {
		l.Feed = &http.Client{Transport: step.status}
		faults, w := l.CheckVersion(t.Context()), httptest.NewRecorder()
		l.serveTrustRoots(w, httptest.NewRequest(http.MethodGet, "/api/v1/identity", nil))
		if (len(faults) > 0) != step.isRefused || (w.Code != http.StatusOK) != step.isRefused || strings.Contains(w.Body.String(), "upgrade it") != step.isRefused {
			t.Errorf("step %d: faults %v, response %d %s", i, faults, w.Code, w.Body)
		}
	}
}
