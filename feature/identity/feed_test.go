package identity_test

import (
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// Anybody may wait for news. However many do, they do not look into the database while there is none, and hear of what another node has written
// (rows I10, DV9).
func TestManyWaitForNews(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := start(t, newDatabase(t, storetest.SQLite))
		r.shared = true
		r.open()
		here := r.Service
		r.open()
		var waiting sync.WaitGroup
		for range 50 {
			waiting.Go(func() {
				w := httptest.NewRecorder()
				here.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/v1/revocations?after=1&wait=30", nil))
				if w.Code != http.StatusOK {
					t.Errorf("%d %s", w.Code, w.Body)
				}
			})
		}
		time.Sleep(2 * time.Second) // each has looked, and was woken when it was found that there is something at all
		synctest.Wait()
		before := r.clock.asked.Load() // whoever looks asks for the time
		time.Sleep(20 * time.Second)
		synctest.Wait()
		if n := r.clock.asked.Load() - before; n > 20 {
			t.Errorf("%d looks in 20 seconds without news", n)
		}
		if w := r.operator(http.MethodPost, "/v1/signing-keys", "{}"); w.Code != http.StatusCreated {
			t.Fatalf("%d %s", w.Code, w.Body)
		}
		told := time.Now()
		waiting.Wait()
		if d := time.Since(told); d > 2*time.Second {
			t.Errorf("news of another node took %v", d)
		}
	})
}
