package backups

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func expectRestoreMarkers(t *testing.T, m *machine, want bool) {
	t.Helper()
	for _, target := range m.node.ListTargets() {
		if target.hasDatabase() && isPresent(target.locateRestoreMarker()) != want {
			t.Errorf("%s is marked as unfinished: %v, want %v", target.Name, !want, want)
		}
	}
}

// interruptAtBlobs returns a context that ends when a command turns to the machine's blobs.
func (m *machine) interruptAtBlobs() context.Context {
	ctx, cancel := context.WithCancel(m.h.Context())
	m.node.Core.OpenBlobs = func() (BlobStore, error) { cancel(); return m.blobs, nil }
	return ctx
}

func TestFailedRestoreStaysMarkedOnceItHasReplacedData(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHistory(t, 0)
		m, config := h.machines[0], RestoreConfig{Secret: Secret{KeyFile: h.keyFile}, From: h.to, Force: true}
		restoreWithObstacle := func(name string) error {
			path := filepath.Join(m.node.Core.Dir, name)
			must.Succeed(t, os.RemoveAll(path), os.MkdirAll(path+"/obstacle", 0o700))
			defer os.RemoveAll(path)
			return Restore(t.Context(), config, m.node.ListTargets(), io.Discard)
		}
		if err := restoreWithObstacle("core.db.sotto-replaced"); err == nil {
			t.Fatal("the database was replaced")
		}
		expectRestoreMarkers(t, m, false)
		if err := restoreWithObstacle("seed"); err == nil || !strings.Contains(err.Error(), "repeat the command") {
			t.Errorf("after the database was replaced: %v", err)
		}
		expectRestoreMarkers(t, m, true)
		must.Succeed(t, Restore(t.Context(), config, m.node.ListTargets(), io.Discard))
		expectRestoreMarkers(t, m, false)
	})
}

func TestRestoreInterruptedAtItsFilesCanBeRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHistory(t, 0)
		m, config := h.newMachine(), RestoreConfig{Secret: Secret{KeyFile: h.keyFile}, From: h.to}
		ctx := m.interruptAtBlobs()
		if err := Restore(ctx, config, m.node.ListTargets(), io.Discard); !errors.Is(err, context.Canceled) || strings.Contains(err.Error(), "--files-only") {
			t.Errorf("interrupted restore: %v", err)
		}
		expectRestoreMarkers(t, m, true)
		must.Succeed(t, Restore(t.Context(), config, m.node.ListTargets(), io.Discard))
		if got, _ := m.readState(); !got.equal(h.machines[0].state) {
			t.Errorf("restored %+v, want %+v", got, h.machines[0].state)
		}
	})
}

func TestInterruptedManualBackupCanBeRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHistory(t, 0)
		m, secret, set, file := h.machines[0], Secret{KeyFile: h.keyFile}, t.TempDir(), t.TempDir()+"/core.age"
		for name, write := range map[string]func(context.Context) error{
			"set": func(ctx context.Context) error { return m.node.WriteSet(ctx, secret, set, io.Discard) },
			"file": func(ctx context.Context) error {
				return Write(ctx, WriteConfig{Secret: secret, Output: file}, m.node.ListTargets()[0], io.Discard)
			},
		} {
			if err := write(m.interruptAtBlobs()); err == nil {
				t.Errorf("%s: the interrupted backup succeeds", name)
			}
			if err := write(t.Context()); err != nil {
				t.Errorf("%s: repeated backup: %v", name, err)
			}
		}
		if isPresent(filepath.Join(set, unfinishedSetFile)) {
			t.Error("the complete set is marked as unfinished")
		}
	})
}
