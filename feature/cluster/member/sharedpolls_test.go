package member

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
)

func TestEqualKeyPollsAreForwardedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var forwarded atomic.Int64
		release := make(chan struct{})
		h := shareKeyPolls(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			forwarded.Add(1)
			select {
			case <-release:
				_, _ = io.WriteString(w, r.Header.Get("Authorization"))
			case <-r.Context().Done():
			}
		}))
		poll := func(ctx context.Context, token string) string {
			w, r := httptest.NewRecorder(), httptest.NewRequestWithContext(ctx, http.MethodGet, "/whep/room/keys?after=3", nil)
			r.Header.Set("Authorization", token)
			h.ServeHTTP(w, r)
			return w.Body.String()
		}
		var viewers sync.WaitGroup
		first, disconnect := context.WithCancel(t.Context())
		viewers.Go(func() { poll(first, "a") })
		synctest.Wait()
		for i := range 1000 {
			viewers.Go(func() {
				if token := []string{"a", "b"}[i%2]; poll(t.Context(), token) != token {
					t.Errorf("viewer %d has not got the response to its token", i)
				}
			})
		}
		synctest.Wait()
		disconnect()
		synctest.Wait()
		close(release)
		if viewers.Wait(); forwarded.Load() != 2 {
			t.Errorf("%d requests were forwarded for two tokens", forwarded.Load())
		}
	})
}
