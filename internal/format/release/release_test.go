package release_test

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/sotto-edge/sotto/internal/format/release"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/releasetest"
)

// Only an authentic and current release is accepted (L3).
func TestSourceRefusesBadReleases(t *testing.T) {
	s, other := releasetest.Start(t, "127.0.0.1"), releasetest.Start(t, "127.0.0.1")
	read := func(name string) []byte { return must.Get(os.ReadFile(filepath.Join(s.Dir, name)))(t) }
	newest := time.Now().Add(-time.Hour)
	for _, tt := range []struct {
		want   string
		sign   func(*release.Feed)
		tamper func()
	}{
		{want: "seen before", sign: func(f *release.Feed) { f.Published = newest.Add(-time.Second) }},
		{want: "expired", sign: func(f *release.Feed) { f.Published, f.Expires = newest, newest.Add(time.Second) }},
		{want: "future", sign: func(f *release.Feed) { f.Published, f.Expires = newest.AddDate(1, 0, 0), newest.AddDate(2, 0, 0) }},
		{want: "invalid version", sign: func(f *release.Feed) { f.Version = "latest" }},
		{want: "plain name", sign: func(f *release.Feed) { f.Files[0].Name = "a/../../b" }},
		{want: "1 GiB", sign: func(f *release.Feed) { f.Files[0].Size = release.MaxFileBytes + 1 }},
		{want: "no tarball", sign: func(f *release.Feed) { f.Files[0].Arch = "mips" }},
		{want: "404", sign: func(f *release.Feed) { f.Files[0].Name = "absent" }},
		{want: "larger than", sign: func(f *release.Feed) { f.Files[0].Size-- }},
		{want: "larger than", tamper: func() { s.WriteFile("feed.json", make([]byte, 1<<17)) }},
		{want: "signed SHA-256", tamper: func() { s.WriteFile("sotto.tar.gz", read("sotto.tar.gz")[1:]) }},
		{want: "does not match", tamper: func() {
			s.WriteFile("feed.json", bytes.Replace(read("feed.json"), []byte("1.2.3"), []byte("2.2.3"), 1))
		}},
		{want: "does not match", tamper: func() { s.WriteFile("feed.json.sig", s.Sign("sotto-release", read("feed.json"))) }},
		{want: "trusted key", tamper: func() { s.WriteFile("feed.json.sig", other.Sign("sotto-update", read("feed.json"))) }},
		{want: "ssh-keygen", tamper: func() { s.WriteFile("feed.json.sig", nil) }},
	} {
		if feed := s.Publish("feed.go", "1.2.3"); tt.sign != nil {
			tt.sign(&feed)
			s.WriteFeed(feed)
		} else {
			tt.tamper()
		}
		path := filepath.Join(t.TempDir(), "download")
		feed, err := s.Fetch(t.Context(), newest)
		if err == nil {
			err = s.Download(t.Context(), feed, release.Tarball, path)
		}
		if _, statErr := os.Stat(path); err == nil || !strings.Contains(err.Error(), tt.want) || statErr == nil {
			t.Errorf("got %v, want %q and no file", err, tt.want)
		}
	}
}

func TestSourceUsesTheProxyAndAnyKey(t *testing.T) {
	s := releasetest.Start(t, "127.0.0.1")
	published := s.Publish("feed.go", "1.2.3").Published
	t.Setenv("HTTP_PROXY", strings.TrimSuffix(s.URL, "/sotto/feed.json")) // the server also answers absolute URLs
	t.Setenv("NO_PROXY", "other.invalid")
	source := release.Source{URL: "http://feed.invalid/sotto/feed.json", Keys: append(releasetest.Start(t, "127.0.0.1").Keys, s.Keys...)}
	feed := must.Get(source.Fetch(t.Context(), published))(t)
	must.Succeed(t, source.Download(t.Context(), feed, release.Tarball, filepath.Join(t.TempDir(), "download")))
}

func TestCheckWebClientNamesDifferences(t *testing.T) {
	s, served := releasetest.Start(t, "127.0.0.1"), fstest.MapFS{"changed.js": {Data: []byte("changed")}}
	for _, name := range []string{"index.html", "m/room", "messages", "sign-in"} {
		served[name] = &fstest.MapFile{}
	}
	var text []byte
	for _, name := range []string{"index.html", "changed.js", "missing.js", "console/index.html"} {
		text = fmt.Appendf(text, "%x  %s\n", sha256.Sum256(nil), name)
	}
	if _, err := release.OpenManifest(text, s.Sign("sotto-web", text[1:]), s.Keys[0]); err == nil {
		t.Error("a wrong signature is accepted")
	}
	server := httptest.NewServer(http.FileServerFS(served))
	defer server.Close()
	manifest := must.Get(release.OpenManifest(text, s.Sign("sotto-web", text), s.Keys[0]))(t)
	got := must.Get(release.CheckWebClient(t.Context(), server.Client(), server.URL, manifest))(t)
	if got.Matching != 4 || got.NotServed != 1 || !slices.Equal(got.Differing, []string{"/changed.js", "/missing.js"}) {
		t.Errorf("got %+v", got)
	}
}
