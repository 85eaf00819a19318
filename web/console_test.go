package web

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"testing"
)

func requestPath(h http.Handler, method, path string) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequest(method, path, nil))
	return w
}

func TestConsoleRoutes(t *testing.T) {
	console := ConsoleHandler()
	for _, test := range []struct {
		method, path string
		want         int
	}{
		{"GET", "/", 303},
		{"GET", "/console", 303},
		{"GET", "/console/", 200},
		{"GET", "/console/?code=1", 200},
		{"GET", "/console/assets/", 404},
		{"GET", "/console/../index.html", 404},
		{"GET", "/sdk/sotto.js", 404},
		{"POST", "/console/", 405},
	} {
		w := requestPath(console, test.method, test.path)
		if w.Code != test.want || w.Header().Get("Content-Security-Policy") != consolePolicy {
			t.Errorf("%s %s: status %d, want %d; header %v", test.method, test.path, w.Code, test.want, w.Header())
		}
	}
}

func TestConsoleIsNotOnThePublicListener(t *testing.T) {
	console, public := ConsoleHandler(), Handler(Config{})
	paths := regexp.MustCompile(`/console/assets/[\w.-]+`).FindAllString(requestPath(console, "GET", consolePath).Body.String(), -1)
	if len(paths) < 2 {
		t.Fatalf("the page references %q, want a script and a style sheet", paths)
	}
	for _, path := range append(paths, consolePath) {
		if got := requestPath(console, "GET", path).Code; got != http.StatusOK {
			t.Errorf("console: %s: status %d, want 200", path, got)
		}
		if got := requestPath(public, "GET", path).Code; got != http.StatusNotFound {
			t.Errorf("public listener: %s: status %d, want 404", path, got)
		}
	}
}
