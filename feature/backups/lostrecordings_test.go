package backups

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// addCatalog gives the machine a catalog that has a recording for each blob in its database.
func (m *machine) addCatalog() *machine {
	m.node.Core.ListRecordings = func(ctx context.Context, db *store.Store, _ map[string]int64) (ids []string, _ error) {
		blobs, err := m.blobs.List(ctx, db, nil)
		for _, blob := range blobs {
			ids = append(ids, "20260301T120000Z-"+strings.TrimPrefix(blob.Name, "blob-"))
		}
		return ids, err
	}
	return m
}

// outliveBackups writes sets until all earlier ones have expired.
func (m *machine) outliveBackups() {
	for range 5 {
		<-time.After(7 * time.Hour)
		_, _, err := m.writeSet(fault{})
		must.Succeed(m.h, err)
	}
}

// expectRecordings restores onto the machine, and returns the output.
func (m *machine) expectRecordings(c RestoreConfig, want ...int) string {
	m.h.Helper()
	var out strings.Builder
	c.KeyFile, c.From = m.h.keyFile, m.h.to
	err := Restore(m.h.Context(), c, m.node.ListTargets(), &out)
	if got, _ := m.readState(); err != nil || !slices.Equal(got.recordings, want) {
		m.h.Fatalf("got the recordings %v, want %v: %v\n%s", got.recordings, want, err, &out)
	}
	return out.String()
}

func (h *history) listArchives(n int) []string {
	return must.Get(filepath.Glob(h.to + "/core/recordings/" + formatRecordingName(n) + ".*"))(h)
}

func TestRecordingThatLeavesTheDiskStaysInTheBackups(t *testing.T) {
	suite.SkipIfShort(t)
	synctest.Test(t, func(t *testing.T) {
		h := newHistory(t, 0)
		m := h.machines[0].addCatalog()
		m.changeData()
		h.backUp(m, fault{})
		must.Succeed(t, os.RemoveAll(m.locateRecording(1)), os.Remove(m.locateRecording(2)+"/audio"))
		m.outliveBackups()
		out := h.newMachine().expectRecordings(RestoreConfig{}, 1, 2) + m.expectRecordings(RestoreConfig{FilesOnly: true}, 1, 2)
		if strings.Contains(out, "warning: the recording") {
			t.Error(out)
		}

		m.changeData()
		m.changeData() // deletes the first recording
		m.outliveBackups()
		if left := h.listArchives(1); len(left) > 0 {
			t.Errorf("a deleted recording has the copies %q", left)
		}
	})
}

func TestFilesOnlyCompletesARestoreAfterTheStart(t *testing.T) {
	suite.SkipIfShort(t)
	synctest.Test(t, func(t *testing.T) {
		h := newHistory(t, 0)
		original, m := h.machines[0], h.newMachine().addCatalog()
		must.Succeed(t, os.WriteFile(original.locateRecording(1)+"/transcript", []byte("text"), 0o600)) // supersedes the first archive
		_, _, err := original.writeSet(fault{})
		obstacle := m.node.describeRecordings().recordings
		must.Succeed(t, err, os.WriteFile(obstacle, nil, 0o600))
		if out, err := h.restore(m, "", false); err == nil || !strings.Contains(out, "--files-only repeats") {
			t.Fatal(out)
		}
		must.Succeed(t, os.Remove(obstacle))
		m.outliveBackups()

		if out := h.newMachine().expectRecordings(RestoreConfig{}); !strings.Contains(out, "add it with --files-only") {
			t.Errorf("a whole restore does not name the copy without a digest:\n%s", out)
		}
		m.expectRecordings(RestoreConfig{FilesOnly: true}, 1)
		if archives := h.listArchives(1); len(archives) != 1 || !isPresent(m.locateRecording(1)+"/transcript") {
			t.Errorf("want only the later archive, and its files: %q", archives)
		}
	})
}

func TestNoRecordingExpiresWithoutTheCatalog(t *testing.T) {
	suite.SkipIfShort(t)
	synctest.Test(t, func(t *testing.T) {
		h := newHistory(t, 0)
		m := h.machines[0]
		m.node.Core.ListRecordings = func(context.Context, *store.Store, map[string]int64) ([]string, error) {
			return nil, errors.New("unavailable")
		}
		must.Succeed(t, os.RemoveAll(m.locateRecording(1)))
		m.outliveBackups()
		m.expectRecordings(RestoreConfig{FilesOnly: true}, 1)
	})
}
