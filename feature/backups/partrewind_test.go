package backups

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/control/lineage"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// The appliance's database and the status of its backups stay current, as they do in PostgreSQL.
func TestDataDirectoryReturnsBesideItsDatabase(t *testing.T) {
	suite.SkipIfShort(t)
	synctest.Test(t, func(t *testing.T) {
		h, image, repairs := newHistory(t, 0), t.TempDir(), 0
		m := h.machines[0]
		dir := m.node.Core.Dir
		must.Succeed(t, os.CopyFS(image, os.DirFS(dir)))
		m.work(&repairs)
		lost := m.state.version
		for _, path := range []string{dir + "/identity", dir + "/kms", m.node.describeRecordings().recordings, datadir.RecordingBackupState(dir)} {
			must.Succeed(t, os.RemoveAll(path), os.CopyFS(path, os.DirFS(filepath.Join(image, must.Get(filepath.Rel(dir, path))(t)))))
		}
		must.Succeed(t, os.Remove(filepath.Join(string(m.blobs), formatBlobName(lost))))
		m.work(&repairs)
		<-time.After(time.Hour)
		if _, _, err := m.writeSet(fault{}); err != nil || repairs != 0 {
			t.Fatalf("%d repairs of the current database: %v", repairs, err)
		}

		restored := h.newMachine()
		restore := func(c RestoreConfig) (state, string) {
			var out strings.Builder
			c.KeyFile, c.From = h.keyFile, h.to
			must.Succeed(t, Restore(t.Context(), c, restored.node.ListTargets(), &out))
			got, _ := restored.readState()
			return got, out.String()
		}
		findAdvice := func(out, pattern string) time.Time {
			found := regexp.MustCompile(pattern+"--at (.*)`").FindAllStringSubmatch(out, -1)
			if len(found) != 1 {
				t.Fatalf("want one warning %q:\n%s", pattern, out)
			}
			return must.Get(time.Parse(time.RFC3339, found[0][1]))(t)
		}
		got, out := restore(RestoreConfig{})
		if got.version != m.state.version || !slices.Equal(got.blobs, m.state.blobs) {
			t.Errorf("restored %+v, want the database and the files of %+v", got, m.state)
		}
		if got, _ := restore(RestoreConfig{FilesOnly: true, At: findAdvice(out, "recordings went back.*--files-only ")}); !got.equal(m.state) {
			t.Errorf("with the lost recordings: %+v, want %+v", got, m.state)
		}
		findAdvice(out, "identity service went back.*")
		h.expectVersion(RestoreConfig{At: findAdvice(out, "KMS went back.*")}, lost)
	})
}

func TestRewindWithoutLostRecordingsIsNoLoss(t *testing.T) {
	suite.SkipIfShort(t)
	synctest.Test(t, func(t *testing.T) {
		h, image := newHistory(t, 0), t.TempDir()
		m := h.machines[0]
		state := datadir.RecordingBackupState(m.node.Core.Dir)
		backUp := func() {
			<-time.After(time.Hour)
			_, _, err := m.writeSet(fault{})
			must.Succeed(t, err)
		}
		must.Succeed(t, os.CopyFS(image, os.DirFS(state)))
		backUp()
		must.Succeed(t, os.RemoveAll(state), os.CopyFS(state, os.DirFS(image)))
		backUp()
		var out strings.Builder
		must.Succeed(t, Restore(t.Context(), RestoreConfig{Secret: Secret{KeyFile: h.keyFile}, From: h.to}, h.newMachine().node.ListTargets(), &out))
		if len(m.node.describeRecordings().listRewinds()) != 1 || strings.Contains(out.String(), "recordings went back") {
			t.Errorf("after the rewinds %v:\n%s", m.node.describeRecordings().listRewinds(), &out)
		}
	})
}

func TestRewoundServiceIsRepairedOnce(t *testing.T) {
	dir, repairs, now := t.TempDir(), 0, time.Now()
	kms := Target{Name: kmsName, Dir: dir, Store: store.Config{Database: dir + "/kms.db", Domains: []*store.Domain{sharedstate.Domain}}}
	openRunning(t, &kms, &repairs)
	defer kms.Running.Close()
	record := func(from, forgotten time.Duration) {
		must.Get(kms.recordPartRewind(t.Context(), lineage.Line{}, lineage.Rewind{From: now.Add(from), Forgotten: now.Add(forgotten), Noticed: now}))(t)
	}
	must.Succeed(t, kms.writeLine(lineage.Begin("", now.Add(-5*time.Hour), now)))
	if record(-6*time.Hour, -5*time.Hour); repairs != 0 {
		t.Error("a restore of the forgotten backup counts as a rewind")
	}
	record(-3*time.Hour, -time.Hour)
	record(-3*time.Hour, -2*time.Hour) // another destination
	if rewinds := store.ListRewinds(kms.Running); repairs != 1 || len(rewinds) != 1 {
		t.Errorf("%d repairs of the rewinds %v", repairs, rewinds)
	}
}
