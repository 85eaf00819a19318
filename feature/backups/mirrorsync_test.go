package backups

import (
	"crypto/ed25519"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func TestRotatingCheckReadsEverythingOnceInItsPeriod(t *testing.T) {
	var files []File
	for i := range 1000 {
		files = append(files, File{Name: fmt.Sprintf("%04d", i), Size: int64(1+i*i%97) << 24})
	}
	m, reads, seen := &mirror{every: time.Hour}, 0, map[string]bool{}
	for range checkPeriod / time.Hour {
		m.visitShare(files, func() bool { return false }, func(f File) { reads, seen[f.Name] = reads+1, true })
	}
	if len(seen) != len(files) || reads > len(files)+1 {
		t.Errorf("%d reads of %d files", reads, len(seen))
	}
}

// A blob of an earlier release gets a digest. A damaged original then never replaces its copy, and the loss of both fails one set.
func TestBlobWithoutIntactOriginal(t *testing.T) {
	suite.SkipIfShort(t)
	synctest.Test(t, func(t *testing.T) {
		h := newHistory(t, 0)
		m, name, size := h.machines[0], formatBlobName(1), len(generateContent(1))
		check := func(complete, verified bool, want string) {
			t.Helper()
			_, _, backupErr := m.writeSet(fault{})
			if out, err := h.restore(m, "", true); (backupErr == nil) != complete || (err == nil) != verified || !strings.Contains(out, want) {
				t.Fatalf("backup: %v\n%s", backupErr, out)
			}
		}
		m.updateDatabases(func(tx *store.Tx) error {
			return sharedstate.Put(tx, "blobs", []File{{Name: name, Size: int64(size)}}, time.Time{})
		})
		check(true, true, "have no digest")
		must.Succeed(t, os.WriteFile(filepath.Join(string(m.blobs), name), make([]byte, size), 0o600))
		check(true, true, "1 of 1 blobs are intact")
		must.Succeed(t, os.WriteFile(filepath.Join(h.to, "core", mirrorName, name), make([]byte, size), 0o600))
		check(false, false, name+" is damaged")
		check(true, true, name+" was lost before")
		must.Succeed(t, os.WriteFile(filepath.Join(string(m.blobs), name), generateContent(1), 0o600))
		check(true, true, "1 of 1 blobs are intact")
	})
}

func FuzzParseManifest(f *testing.F) {
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	want := setManifest{Began: atSecond(0), Ended: atSecond(1), Line: "original", Node: "n_1", Files: []File{{Name: "core/a"}}}
	f.Add(want.formatName(), must.Get(want.sign(key))(f))
	f.Fuzz(func(t *testing.T, name string, text []byte) {
		if _, ok := parseManifestName(name); !ok && name == want.formatName() {
			t.Errorf("refused %q", name)
		}
		if m, err := parseManifest(text, derivePublicKey(key)); err == nil && (m.formatName() != want.formatName() || m.Files[0] != want.Files[0]) {
			t.Errorf("accepted %+v", m)
		}
	})
}
