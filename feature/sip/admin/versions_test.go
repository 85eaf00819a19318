package admin

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

func (a testAPI) putIf(path, body, header, value string) int {
	r, w := httptest.NewRequest(http.MethodPut, Prefix+path, strings.NewReader(body)), httptest.NewRecorder()
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set(header, value)
	a.ServeHTTP(w, r)
	return w.Code
}

func TestOneOfConcurrentChangesWins(t *testing.T) {
	api := newTestAPI(t)
	api.send("PUT /trunks/a", `{"address":"a.example"}`)
	api.send("PUT /routes/r", `{"direction":"inbound","number":"*"}`)
	api.send("PUT /accounts/desk", `{"password":"classified-too"}`)
	for path, body := range map[string]string{
		"/trunks/a":      `{"address":"b.example"}`,
		"/routes/r":      `{"direction":"inbound","number":"*","label":"Tokyo"}`,
		"/accounts/desk": `{"video":true}`,
		"/calling":       `{"ringSeconds":9,"phonesDialOut":false}`,
		"/access":        strings.Replace(api.send("GET /access", "").Body.String(), "true", "false", 1),
		"/policy":        strings.Replace(api.send("GET /policy", "").Body.String(), `"countries":[]`, `"countries":["JP"]`, 1),
	} {
		version := api.send("GET "+path, "").Header().Get("ETag")
		var saved, refused atomic.Int32
		var writers sync.WaitGroup
		for range 4 {
			writers.Go(func() {
				switch api.putIf(path, body, "If-Match", version) {
				case http.StatusOK:
					saved.Add(1)
				case http.StatusPreconditionFailed:
					refused.Add(1)
				}
			})
		}
		writers.Wait()
		if saved.Load() != 1 || refused.Load() != 3 {
			t.Errorf("%s: %d saved and %d refused, want 1 and 3", path, saved.Load(), refused.Load())
		}
	}
}

func TestVersionOfAnEntry(t *testing.T) {
	api := newTestAPI(t)
	for _, want := range []int{http.StatusOK, http.StatusPreconditionFailed} {
		if got := api.putIf("/accounts/desk", `{"password":"classified-too"}`, "If-None-Match", "*"); got != want {
			t.Errorf("create: got %d, want %d", got, want)
		}
	}
	version := api.send("GET /accounts/desk", "").Header().Get("ETag")
	api.send("PUT /accounts/desk", `{"password":"another-password"}`)
	if got := api.send("GET /accounts/desk", "").Header().Get("ETag"); got != version {
		t.Error("the version derives from the password")
	}
	api.send("DELETE /accounts/desk", "")
	if got := api.putIf("/accounts/desk", `{"password":"classified-too"}`, "If-Match", version); got != http.StatusPreconditionFailed {
		t.Errorf("change a deleted account: got %d, want 412", got)
	}
}
