package httpapi

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"runtime"
	"testing"

	"github.com/danielgtaylor/huma/v2"
)

func readLiveHeap() int64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

func TestOperationsShareCompiledPatterns(t *testing.T) {
	type input struct {
		ID   string `path:"id" pattern:"^[a-z0-9_]{1,64}$"`
		Kind string `query:"kind" pattern:"^[a-z0-9_]{1,64}$" maxLength:"2"`
	}
	const operations = 100
	api, before := New(Config{Title: "Test", DescriptionPath: "/openapi.json"}), readLiveHeap()
	for i := range operations {
		huma.Get(api, fmt.Sprintf("/%d/{id}", i), func(context.Context, *input) (*struct{}, error) { return nil, nil })
	}
	if each := (readLiveHeap() - before) / operations; each > 15_000 {
		t.Errorf("an operation keeps %d bytes", each)
	}
	for path, want := range map[string]int{"/99/abc?kind=ab": 204, "/99/ABC": 422, "/99/abc?kind=abc": 422} {
		w := httptest.NewRecorder()
		if api.Mux.ServeHTTP(w, httptest.NewRequest(http.MethodGet, path, nil)); w.Code != want {
			t.Errorf("%s: got %d, want %d", path, w.Code, want)
		}
	}
}
