package journal

import (
	"bytes"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestReplicaFollowsDirectory(t *testing.T) {
	w, replica := Writer{Dir: t.TempDir()}, Replica{TempDir: t.TempDir()}
	defer replica.Close()
	long := strings.Repeat("a", 3*edgeBytes)
	for _, step := range []struct {
		name, content string
		maxBytes      int // that are sent
	}{
		{"new", "head" + long, 5 * edgeBytes},
		{"grown and patched", "HEAD" + long + "more", 3 * edgeBytes},
		{"replaced by a longer file", strings.Repeat("b", 4*edgeBytes), 6 * edgeBytes},
		{"replaced by a shorter file", "c", 2 * edgeBytes},
		{"larger than a segment", strings.Repeat("defghij", maxSegmentBytes/6), 2 * maxSegmentBytes},
	} {
		want, got, sent := map[string]string{"001-video.webm": step.content, manifestName: step.name}, map[string]string{}, 0
		for name, content := range want {
			must.Succeed(t, os.WriteFile(filepath.Join(w.Dir, name), []byte(content), 0o600))
		}
		refuse := func([]byte) error { return io.ErrClosedPipe }
		if err := w.Flush(refuse); !errors.Is(err, io.ErrClosedPipe) {
			t.Fatalf("%s: got %v", step.name, err)
		}
		must.Succeed(t, w.Flush(func(segment []byte) error {
			sent += len(segment)
			return replica.Apply(bytes.NewReader(segment), int64(len(segment)))
		}))
		must.Succeed(t, w.Flush(refuse)) // nothing has changed
		must.Succeed(t, replica.VisitFiles(func(name string, _ int64, content io.Reader) error {
			got[name] = string(must.Get(io.ReadAll(content))(t))
			return nil
		}))
		if !maps.Equal(got, want) || sent > step.maxBytes {
			t.Errorf("%s: equal %v after %d bytes", step.name, maps.Equal(got, want), sent)
		}
	}
}

func FuzzApply(f *testing.F) {
	for name, offset := range map[string]int64{"a.ogg": 0, "../a": 0, "..": 0, "gap": 1 << 40} {
		s := newSegment()
		must.Succeed(f, s.addEntry("append", offset, name, []byte("data")), s.archive.Close())
		f.Add(s.content.Bytes())
	}
	dir := f.TempDir()
	f.Fuzz(func(t *testing.T, segment []byte) {
		replica := Replica{TempDir: dir}
		defer replica.Close()
		_ = replica.Apply(bytes.NewReader(segment), int64(len(segment))) // most are malformed
		for name, file := range replica.files {
			if !filepath.IsLocal(name) || filepath.Base(name) != name || file.size > int64(len(segment)) {
				t.Errorf("file %q has %d bytes", name, file.size)
			}
		}
	})
}
