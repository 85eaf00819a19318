//go:build unix

package atomicfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func listPaths(t *testing.T, dir string) []string { return must.Get(filepath.Glob(dir + "/*"))(t) }

func TestOnlyAbandonedEntriesAreRemoved(t *testing.T) {
	dir, target := t.TempDir(), t.TempDir()
	link, other := filepath.Join(dir, stagingPrefix+"1"), filepath.Join(dir, stagingPrefix+"notes")
	must.Succeed(t, os.Symlink(target, link), os.WriteFile(other, nil, 0o600), os.WriteFile(target+"/file", nil, 0o600))
	want := []string{link, other}
	for _, create := range []func(string) (*Staging, error){StageFile, StageDirectory} {
		used := must.Get(create(dir))(t)
		defer used.Discard()
		want = append(want, used.Name())
		must.Succeed(t, must.Get(create(dir))(t).Close()) // as a kill does
	}
	RemoveAbandoned(dir)
	if got := listPaths(t, dir); !slices.Equal(got, slices.Sorted(slices.Values(want))) || len(listPaths(t, target)) != 1 {
		t.Errorf("got %q, want %q and an untouched target of the link", got, want)
	}
}

func TestRemovalDisturbsNoWriter(t *testing.T) {
	dir := t.TempDir()
	var writers sync.WaitGroup
	for range 4 {
		writers.Go(func() {
			for range 25 {
				RemoveAbandoned(dir)
				if err := Put(filepath.Join(dir, "file"), []byte("content"), 0o600); err != nil {
					t.Error(err)
				}
			}
		})
	}
	writers.Wait()
}

func TestCreateKeepsAnExistingFile(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "key")
	must.Succeed(t, Create(file, []byte("first"), 0o400))
	err := Create(file, []byte("second"), 0o400)
	if content := string(must.Get(os.ReadFile(file))(t)); !errors.Is(err, fs.ErrExist) || content != "first" || len(listPaths(t, dir)) != 1 {
		t.Errorf("error %v, content %q, files %q", err, content, listPaths(t, dir))
	}
}
