package place

import (
	"net/http"
	"net/http/httptest"
	"os"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestEmptyUploadHasContentLength(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Content-Length") == "" {
			w.WriteHeader(http.StatusLengthRequired)
		}
	}))
	defer server.Close()
	empty := must.Get(os.Create(t.TempDir() + "/empty"))(t)
	defer empty.Close()
	must.Succeed(t, must.Get(NewBucket(server.URL+"/backups?region=test", "id:secret", nil))(t).Put(t.Context(), "marker", empty))
}
