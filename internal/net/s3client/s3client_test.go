package s3client

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestOpen(t *testing.T) {
	requests := make(chan string, 1)
	store := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests <- r.URL.Path + " " + r.Header.Get("Authorization")
		w.WriteHeader(http.StatusNoContent)
	}))
	defer store.Close()
	at, err := Open(Config{URL: store.URL + "/backups/berlin/core/?region=north", Credentials: "id:se:cret\n", MaxAttempts: 1})
	if err != nil {
		t.Fatal(err)
	}
	if err := at.RemoveObject(t.Context(), at.Prefix+"/a"); err != nil {
		t.Fatal(err)
	}
	if got := <-requests; !strings.HasPrefix(got, "/backups/berlin/core/a AWS4-HMAC-SHA256 Credential=id/") || !strings.Contains(got, "/north/s3/") {
		t.Errorf("request: %s", got)
	}
}

func TestOpenRefuses(t *testing.T) {
	for _, c := range []struct{ url, credentials, want string }{
		{"https://user:hidden@s3.test/", "id:hidden", "want https://host/bucket"},
		{"https://user:hidden@s3.test:port/bucket", "id:hidden", "want https://host/bucket"},
		{"https://s3.test/bucket", "hidden", "want ID:SECRET"},
		{"https://s3.test/bucket", ":hidden", "want ID:SECRET"},
	} {
		_, err := Open(Config{URL: c.url, Credentials: c.credentials})
		if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "hidden") {
			t.Errorf("%s with %q: %v", c.url, c.credentials, err)
		}
	}
}
