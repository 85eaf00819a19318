package main

import (
	"bytes"
	"compress/gzip"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/auditarchive"
	"github.com/sotto-edge/sotto/kms/decision"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/seal"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// archivedKMS is a stopped KMS with three archives. Each has a key release and an eDiscovery search.
type archivedKMS struct {
	t     *testing.T
	data  string
	files []string // oldest first
}

func newArchivedKMS(t *testing.T) archivedKMS {
	const host, day = "example.org", 24 * time.Hour
	ctx, data := t.Context(), filepath.Join(t.TempDir(), "kms")
	must.Succeed(t, must.Get(dirlock.Lock(data))(t).Release(), os.MkdirAll(filepath.Dir(datadir.KMSSealKey(data)), 0o700))
	s := must.Get(store.Open(ctx, service.KMSData(data, "").Store()))(t)
	wrapper, barrier := must.Get(seal.NewFile(datadir.KMSSealKey(data), data))(t), seal.New(time.Now)
	must.Succeed(t, barrier.Init(ctx, s, wrapper), barrier.Unseal(ctx, s, wrapper))
	ring := must.Get(keyring.Open(keyring.Config{Host: host, Store: s, Barrier: barrier}))(t)
	ages := []int{50, 30, 10}
	for _, days := range ages {
		log := audit.New(barrier, func() time.Time { return time.Now().Add(-time.Duration(days) * day) })
		for _, event := range []string{"disclosure.search", "key.release"} {
			must.Succeed(t, s.Update(ctx, func(tx *store.Tx) error {
				_, err := log.Append(tx, audit.Entry{Org: host, Event: event, Outcome: audit.Done})
				return err
			}))
		}
	}
	dir := auditarchive.LocateDirectory(data)
	for _, days := range ages {
		archiver := auditarchive.Archiver{Ledger: decision.Ledger{Host: host, Keyring: ring, Store: s}, Dir: dir, Days: days - 2}
		must.Succeed(t, archiver.ArchiveDue(ctx, time.Now()))
	}
	must.Succeed(t, ring.Close(), barrier.Seal(), s.Close())
	return archivedKMS{t, data, must.Get(filepath.Glob(dir + "/*"))(t)}
}

// expect runs a subcommand of `sotto kms`, checks its exit code and parts of its output, and returns the output.
func (k archivedKMS) expect(code int, command string, parts ...string) string {
	k.t.Helper()
	var out bytes.Buffer
	got := execute(strings.Fields("kms "+command+" --data "+k.data), environment{Out: &out, Err: &out, Getenv: func(string) string { return "" }, UID: 1})
	if got != code {
		k.t.Errorf("%s: exit %d, want %d:\n%s", command, got, code, &out)
	}
	for _, part := range parts {
		if !strings.Contains(out.String(), part) {
			k.t.Errorf("%s: want %q in:\n%s", command, part, &out)
		}
	}
	return out.String()
}

func (k archivedKMS) copyArchives() (dir string) {
	dir = k.t.TempDir()
	must.Succeed(k.t, os.CopyFS(dir, os.DirFS(filepath.Dir(k.files[0]))))
	return dir
}

// removeSearch deletes the search from an archive, which remains a valid gzip file.
func removeSearch(t *testing.T, file string) {
	text := must.Get(io.ReadAll(must.Get(gzip.NewReader(bytes.NewReader(must.Get(os.ReadFile(file))(t))))(t)))(t)
	var changed bytes.Buffer
	w := gzip.NewWriter(&changed)
	must.Get(w.Write(regexp.MustCompile(`.*disclosure.*\n`).ReplaceAll(text, nil)))(t)
	must.Succeed(t, w.Close(), os.WriteFile(file, changed.Bytes(), 0o600))
}

func TestAuditVerifyReadsEveryCopyOfAnArchive(t *testing.T) {
	k := newArchivedKMS(t)
	dir := k.copyArchives()
	verify, second := "audit verify --archives "+dir, filepath.Join(dir, filepath.Base(k.files[1]))
	k.expect(0, verify, "6 of them verified", dir+" has 6 of them")
	removeSearch(t, second)
	k.expect(1, verify, "NOT intact", second+": row 3 is missing")
	must.Succeed(t, os.Remove(second))
	k.expect(1, verify, k.files[1]+" has no complete copy", dir+" has 4 of them", "2 of them are only in the data directory")
	k.expect(0, verify+" --archives "+filepath.Dir(k.files[0]))
	k.expect(1, "audit verify --archives "+t.TempDir(), "NOT intact, 3 problems")

	removeSearch(t, k.files[1])
	k.expect(1, "audit verify", k.files[1])
	must.Succeed(t, os.Remove(k.files[1]))
	k.expect(0, "audit verify", "2 of them verified", "does not lead to it: "+k.files[0])
	removeSearch(t, k.files[0])
	k.expect(1, verify, filepath.Base(second)+" is missing", k.files[0]+": row 1 is missing")
}

func TestAuditListPrintsArchivedRecordsOrNamesThem(t *testing.T) {
	k := newArchivedKMS(t)
	expectSearches := func(code int, flags string, want int, parts ...string) {
		t.Helper()
		if out := k.expect(code, "audit list example.org --event disclosure "+flags, parts...); strings.Count(out, "disclosure.search") != want {
			t.Errorf("%q: want %d searches in:\n%s", flags, want, out)
		}
	}
	expectSearches(0, "", 3)
	expectSearches(0, "--after 3", 1)
	dir := k.copyArchives()
	must.Succeed(t, os.Remove(k.files[0]))
	expectSearches(1, "", 2, "rows 1 to 2 are left out", "--after 2")
	expectSearches(0, "--after 2", 2)
	removeSearch(t, k.files[1])
	expectSearches(1, "", 1, "rows 1 to 4 are left out", k.files[1])
	expectSearches(0, "--archives "+dir, 3)
}

func TestManualBackupChecksItsArchives(t *testing.T) {
	suite.SkipIfShort(t)
	k, dir, key := newArchivedKMS(t), t.TempDir(), must.Get(age.GenerateX25519Identity())(t)
	must.Succeed(t, os.WriteFile(dir+"/key", []byte(key.String()), 0o600))
	backUp := func(name string, parts ...string) (restore string) {
		t.Helper()
		k.expect(0, "backup --key-file "+dir+"/key --output "+dir+"/"+name, parts...)
		return "restore --key-file " + dir + "/key --from " + dir + "/" + name
	}
	intact := backUp("intact")
	k.expect(0, intact+" --verify")
	removeSearch(t, k.files[2])
	damaged := backUp("damaged", "lacks archived records")
	k.expect(1, damaged+" --verify", filepath.Base(k.files[2]))

	for _, restore := range []string{intact, damaged} { // the intact copy wins, wherever it is
		k.expect(0, restore+" --force")
		k.expect(0, "audit verify", "6 of them verified")
	}
	must.Succeed(t, os.Remove(k.files[1]))
	k.expect(1, backUp("gap", "lacks archived records")+" --verify", filepath.Base(k.files[1])+" is missing")
}
