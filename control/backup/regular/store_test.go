package regular_test

import (
	"crypto/md5"
	"encoding/base64"
	"encoding/xml"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// objectStore speaks as much of S3 as keeps backups.
type objectStore struct {
	*httptest.Server
	id, secret string

	mu   sync.Mutex
	kept map[string][]byte // by bucket and key
}

func newStore(t *testing.T) *objectStore {
	s := &objectStore{id: "berlin", secret: "not in any log", kept: map[string][]byte{}}
	s.Server = httptest.NewTLSServer(s)
	t.Cleanup(s.Close)
	return s
}

func (s *objectStore) objects() map[string][]byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.kept)
}

type listed struct {
	XMLName  xml.Name `xml:"ListBucketResult"`
	Contents []object
}

type object struct {
	Key  string
	Size int
}

// ServeHTTP implements http.Handler.
func (s *objectStore) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !strings.HasPrefix(r.Header.Get("Authorization"), "AWS4-HMAC-SHA256 Credential="+s.id+"/") {
		http.Error(w, "", http.StatusForbidden)
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	name, ask := strings.TrimPrefix(r.URL.Path, "/"), r.URL.Query()
	switch content, there := s.kept[name]; {
	case ask.Has("location"):
		_, _ = io.WriteString(w, `<LocationConstraint>eu-central-1</LocationConstraint>`)
	case ask.Get("list-type") == "2":
		bucket, out := strings.TrimSuffix(name, "/")+"/", listed{}
		for _, name := range slices.Sorted(maps.Keys(s.kept)) {
			if key, ours := strings.CutPrefix(name, bucket); ours && strings.HasPrefix(key, ask.Get("prefix")) {
				out.Contents = append(out.Contents, object{key, len(s.kept[name])})
			}
		}
		_ = xml.NewEncoder(w).Encode(out)
	case r.Method == http.MethodPut:
		content, err := io.ReadAll(r.Body)
		sum := md5.Sum(content) // as a bucket with Object Lock requires
		if err != nil || r.Header.Get("Content-MD5") != base64.StdEncoding.EncodeToString(sum[:]) {
			http.Error(w, "", http.StatusBadRequest)
			return
		}
		s.kept[name] = content
		w.Header().Set("ETag", `"1"`)
	case !there:
		http.Error(w, "", http.StatusNotFound)
	case r.Method == http.MethodDelete:
		delete(s.kept, name)
		w.WriteHeader(http.StatusNoContent)
	default:
		w.Header().Set("ETag", `"1"`)
		http.ServeContent(w, r, "", time.Unix(1, 0), strings.NewReader(string(content)))
	}
}
