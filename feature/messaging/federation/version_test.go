package federation

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/internal/version"
)

func TestOutdatedPeerIsRefusedInBothDirections(t *testing.T) {
	each(t, func(f *fixture) {
		const refusal = "the installation of b.example has version"
		for reported, isOutdated := range map[string]bool{"": false, "1.2.0": true, "1.4.0": false} {
			before := f.service.Stats().Outdated
			f.answer = func(w http.ResponseWriter, r *http.Request) {
				if got := r.Header.Get(version.Header); got != version.String() {
					f.Errorf("the request reports %q", got)
				}
				w.Header().Set(version.Header, reported)
				w.WriteHeader(http.StatusNoContent)
			}
			if err := f.service.sendBatch(f.Context(), f.service.peers[partner], batch{}, false); (err != nil) != isOutdated || isOutdated && !strings.Contains(err.Error(), refusal) {
				f.Errorf("a batch to version %q: %v", reported, err)
			}

			r, w := f.newRequest(http.MethodPost, BasePath+"/events", batch{}), httptest.NewRecorder()
			r.Header.Set("Authorization", signAs(partner))
			r.Header.Set(version.Header, reported)
			f.service.Handler(f.server, f.spaces.Members).ServeHTTP(w, r)
			if (w.Code == http.StatusServiceUnavailable) != isOutdated || strings.Contains(w.Body.String(), refusal) != isOutdated || w.Header().Get(version.Header) == "" {
				f.Errorf("a batch from version %q: %d %s %v", reported, w.Code, w.Body, w.Header())
			}
			if refused := f.service.Stats().Outdated - before; (refused == 2) != isOutdated {
				f.Errorf("version %q: %d refusals", reported, refused)
			}
		}
	})
}
