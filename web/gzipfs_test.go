package web

import (
	"bytes"
	"compress/gzip"
	"io/fs"
	"net/http"
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

// compressFiles returns a build with these files, by name.
func compressFiles(t *testing.T, files map[string]string) gzipFS {
	t.Helper()
	compressed := fstest.MapFS{}
	for name, content := range files {
		var data bytes.Buffer
		w := gzip.NewWriter(&data)
		if _, err := w.Write([]byte(content)); err != nil || w.Close() != nil {
			t.Fatalf("compress %s: %v", name, err)
		}
		compressed[name+gzipSuffix] = &fstest.MapFile{Data: data.Bytes()}
	}
	return gzipFS{compressed}
}

func TestCompressedFilesBehaveLikeFiles(t *testing.T) {
	// With the suffix, a and a-b sort in the other order.
	files := compressFiles(t, map[string]string{"a": "first", "a-b": "", "dir/b.js": strings.Repeat("0123456789", 9), "dir/sub/c.gz": "c"})
	files.stored.(fstest.MapFS)["dir/plain.js"] = &fstest.MapFile{Data: []byte("plain")}
	if err := fstest.TestFS(files, "a", "a-b", "dir/b.js", "dir/plain.js", "dir/sub/c.gz"); err != nil {
		t.Error(err)
	}
	if _, err := files.Open("a.gz"); !os.IsNotExist(err) {
		t.Errorf("open a.gz: %v, want fs.ErrNotExist", err)
	}
}

func TestRangesAndValidatorsInBothEncodings(t *testing.T) {
	wasm, err := fs.Glob(FS(), "assets/rnnoise*.wasm")
	if _, plain := os.Stat("dist/" + wasm[0]); err != nil || plain == nil {
		t.Fatalf("%q is not stored compressed: %v", wasm, err)
	}
	checkRangesAndValidators(t, "/service-worker.js")
	checkRangesAndValidators(t, "/"+wasm[0])
}

func checkRangesAndValidators(t *testing.T, target string) {
	etags := make(map[string]bool)
	for _, encoding := range []string{"", "gzip"} {
		_, whole := do(t, "GET", target, "Accept-Encoding", encoding)
		head, _ := do(t, "HEAD", target, "Accept-Encoding", encoding)
		etag := head.Header.Get("ETag")
		etags[etag] = true
		if head.Header.Get("Content-Encoding") != encoding || encoding == "" && head.ContentLength != int64(len(whole)) {
			t.Errorf("HEAD with %q: %v, want %d bytes", encoding, head.Header, len(whole))
		}
		for _, c := range []struct {
			header []string
			status int
			body   string
		}{
			{nil, http.StatusOK, whole},
			{[]string{"Range", "bytes=1000-1099", "If-Range", etag}, http.StatusPartialContent, whole[1000:1100]},
			{[]string{"Range", "bytes=-7"}, http.StatusPartialContent, whole[len(whole)-7:]},
			{[]string{"Range", "bytes=0-9", "If-Range", `"other"`}, http.StatusOK, whole},
			{[]string{"Range", "bytes=0-9,20-29"}, http.StatusOK, whole},
			{[]string{"Range", "bytes=20-29,0-9"}, http.StatusOK, whole},
			{[]string{"If-None-Match", etag}, http.StatusNotModified, ""},
		} {
			response, body := do(t, "GET", target, append(c.header, "Accept-Encoding", encoding)...)
			if response.StatusCode != c.status || body != c.body {
				t.Errorf("GET with %q and %q: status %d and %d bytes, want %d and %d", encoding, c.header, response.StatusCode, len(body), c.status, len(c.body))
			}
		}
	}
	if len(etags) != 2 {
		t.Errorf("both encodings have the ETag %v", etags)
	}
}

func TestNoticesCoverWhatIsBundled(t *testing.T) {
	_, notices := do(t, "GET", "/third-party-licenses.txt")
	for _, want := range []string{"Twilio Inc", "TensorFlow", "==== preact ", "==== ts-mls ", "==== @hpke/core ", "==== lib0 ", "Unicode License", "Adobe Systems", "Xiph.Org"} {
		if !strings.Contains(notices, want) {
			t.Errorf("the notices lack %q", want)
		}
	}
}
