package apiclient

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
)

func TestPutSendsTheVersionThatWasRead(t *testing.T) {
	sent := make(chan string, 5)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut {
			sent <- r.Header.Get("If-Match") + r.Header.Get("If-None-Match")
		} else if r.URL.Path == "/policy" {
			w.Header().Set("ETag", `"1"`)
		}
	}))
	defer server.Close()
	client := &Client{base: server.URL, http: server.Client(), Versions: map[string]string{}}
	client.ExpectAbsent("/new?organization=a")
	for _, request := range [][2]string{{"PUT", "/policy"}, {"GET", "/policy"}, {"GET", "/old"}, {"PUT", "/old"}, {"PUT", "/policy?signOut=false"}, {"PUT", "/policy"}, {"PUT", "/new"}} {
		if _, err := client.Do(request[0], request[1], nil); err != nil {
			t.Fatal(err)
		}
	}
	if got, want := []string{<-sent, <-sent, <-sent, <-sent, <-sent}, []string{"", "", `"1"`, "", "*"}; !slices.Equal(got, want) {
		t.Errorf("If-Match: got %q, want %q", got, want)
	}
}
