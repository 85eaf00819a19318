package auditarchive

import (
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/decision"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/seal"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestMain(m *testing.M) { storetest.Main(m) }

const host = "example.org"

var (
	changeRow = audit.Domain.Query(`UPDATE audit_row SET actor = 'nobody' WHERE org = 'example.org' AND seq = ?`)
	removeRow = audit.Domain.Query(`DELETE FROM audit_row WHERE org = 'example.org' AND seq = ?`)
	clearSent = audit.Domain.Query(`DELETE FROM audit_sink`)
	setSent   = audit.Domain.Query(`INSERT INTO audit_sink (org, seq) VALUES ('example.org', ?)`)
)

type rig struct {
	Archiver
	t        *testing.T
	barrier  *seal.Barrier
	database string
}

// open returns a log with 300 rows: a hundred each from 50, 30 and 0 days ago.
func open(t *testing.T, e storetest.Engine) rig {
	database, barrier := e.Fresh(t), seal.New(time.Now)
	s := must.Get(store.Open(t.Context(), store.Config{Database: database, Domains: keyring.Domains(), Service: "kms"}))(t)
	keeper := must.Get(seal.NewFile(filepath.Join(t.TempDir(), "key"), t.TempDir()))(t)
	must.Succeed(t, barrier.Init(t.Context(), s, keeper), barrier.Unseal(t.Context(), s, keeper))
	ring := must.Get(keyring.Open(keyring.Config{Host: host, Store: s, Barrier: barrier, Hurry: time.Minute}))(t)
	t.Cleanup(func() { must.Succeed(t, errors.Join(ring.Close(), barrier.Seal(), s.Close())) })
	r := rig{Archiver{decision.Ledger{Host: host, Keyring: ring, Store: s}, filepath.Join(t.TempDir(), "archives"), 40}, t, barrier, database}
	for _, age := range []time.Duration{50 * day, 30 * day, 0} {
		log := audit.New(barrier, func() time.Time { return time.Now().Add(-age) })
		must.Succeed(t, s.Update(t.Context(), func(tx *store.Tx) (err error) {
			for range 100 {
				_, failure := log.Append(tx, audit.Entry{Org: host, Event: "key.release", Outcome: audit.Done, Actor: "山田 <\"x\">\n"})
				err = errors.Join(err, failure)
			}
			return err
		}))
	}
	return r
}

func (r rig) execute(query store.Query, args ...any) {
	must.Succeed(r.t, r.Store.Update(r.t.Context(), func(tx *store.Tx) error {
		_, err := tx.Exec(query, args...)
		return err
	}))
}

func (r rig) archive(days int) error {
	r.Days = days
	return r.ArchiveDue(r.t.Context(), time.Now())
}

func (r rig) verify(anchors ...audit.Anchor) (archived, first int64, problems []audit.Problem) {
	for _, report := range must.Get(r.Keyring.Audit().VerifyAll(r.t.Context(), r.Store))(r.t) {
		if problems = append(problems, report.Problems...); report.Org == host {
			files := must.Get(Verify([]string{r.Dir}, host, report.Archived, anchors))(r.t)
			archived, first, problems = report.Archived.Seq, files.First, slices.Concat(problems, files.Damaged, files.Missing)
		}
	}
	return archived, first, problems
}

func (r rig) expectArchived(want int64) {
	r.t.Helper()
	if archived, first, problems := r.verify(); archived != want || first != 1 || len(problems) > 0 {
		r.t.Fatalf("rows %d to %d are archived, want up to %d; problems %v", first, archived, want, problems)
	}
}

func (r rig) expectStop(days int, want Stop) {
	r.t.Helper()
	if got := DescribeStop(r.archive(days)); got != want {
		r.t.Errorf("stopped by %+v, want %+v", got, want)
	}
}

func (r rig) expectProblem(text string, anchors ...audit.Anchor) {
	r.t.Helper()
	if _, _, problems := r.verify(anchors...); len(problems) == 0 || !strings.Contains(problems[0].What, text) {
		r.t.Errorf("problems %v, want %q", problems, text)
	}
}

func TestChainVerifiesAcrossItsArchives(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r := open(t, e)
		must.Succeed(t, r.archive(60))
		r.expectArchived(0)
		must.Succeed(t, r.archive(40))
		r.expectArchived(100)
		checkpoint := must.Get(r.Keyring.Audit().Verify(t.Context(), r.Store, host))(t).Archived
		must.Succeed(t, r.archive(20), r.archive(20))
		r.expectArchived(200)
		if _, _, problems := r.verify(checkpoint); len(problems) > 0 {
			t.Errorf("an archived anchor: %v", problems)
		}
		r.expectProblem("anchor", audit.Anchor{Seq: 100})

		files := must.Get(filepath.Glob(r.Dir + "/*"))(t)
		original := must.Get(os.ReadFile(files[0]))(t)
		text := must.Get(io.ReadAll(must.Get(gzip.NewReader(bytes.NewReader(original)))(t)))(t)
		var changed bytes.Buffer
		w := gzip.NewWriter(&changed)
		must.Get(w.Write(bytes.Replace(text, []byte("done"), []byte("refused"), 1)))(t)
		must.Succeed(t, w.Close(), os.WriteFile(files[0], changed.Bytes(), 0o600))
		r.expectProblem("modified")
		must.Succeed(t, os.WriteFile(files[0], original[:len(original)/2], 0o600))
		r.expectProblem(filepath.Base(files[0]))
		must.Succeed(t, os.Remove(files[0]))
		if _, first, problems := r.verify(); first != 101 || len(problems) > 0 {
			t.Errorf("without the oldest file: from row %d, %v", first, problems)
		}
		must.Succeed(t, os.Remove(files[1]))
		r.expectProblem("is missing")
		r.execute(changeRow, 201)
		r.expectProblem("modified")
		r.execute(removeRow, 201)
		r.expectProblem("missing, up to 201")
	})
}

func TestOnlyVerifiedAndForwardedRowsAreArchived(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r := open(t, e)
		r.Sink = audit.StartSink(audit.SinkConfig{Store: r.Store, Address: "127.0.0.1:1", Every: time.Hour})
		defer r.Sink.Close()
		r.expectStop(60, Stop{}) // nothing is due
		r.expectStop(20, Stop{NotForwarded, "1"})
		r.expectArchived(0)
		r.execute(setSent, 150)
		r.expectStop(20, Stop{NotForwarded, "151"})
		r.expectArchived(150 - resentRows)

		r.execute(clearSent)
		r.execute(setSent, 210) // only recent rows wait
		r.expectStop(20, Stop{})

		r.Sink = nil
		r.execute(changeRow, 250)
		r.expectStop(20, Stop{NotIntact, "row 250: modified or reordered"})
		if archived, _, _ := r.verify(); archived != 210-resentRows {
			t.Errorf("a changed log is archived up to row %d", archived)
		}
	})
}

func TestInterruptionLosesNothing(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r := open(t, e)
		must.Succeed(t, os.WriteFile(r.Dir, nil, 0o600))
		if stop := DescribeStop(r.archive(40)); stop.Cause != Failed {
			t.Errorf("without a directory: %+v", stop)
		}
		must.Succeed(t, os.Remove(r.Dir))
		r.expectArchived(0)
		must.Succeed(t, r.barrier.Seal())
		if _, err := r.archiveBatch(t.Context(), audit.Anchor{}, 50, time.Now()); err == nil || len(must.Get(os.ReadDir(r.Dir))(t)) != 1 {
			t.Errorf("a sealed KMS should write the file, and fail at the checkpoint: %v", err)
		}
		if report := must.Get(r.Keyring.Audit().Verify(t.Context(), r.Store, host))(t); report.Rows != 300 || len(report.Problems) > 0 {
			t.Errorf("after the interruption: %+v", report)
		}
	})
}

func TestRestoredArchivesAreComparedWithTheCheckpoint(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r := open(t, e)
		check := func(want int64, problem string) {
			t.Helper()
			absent, err := CheckRestored(t.Context(), store.Config{Database: r.database, Domains: keyring.Domains(), Service: "kms"}, r.Dir)
			if absent != want || (err == nil) != (problem == "") || err != nil && !strings.Contains(err.Error(), problem) {
				t.Errorf("%d absent records and %v, want %d and %q", absent, err, want, problem)
			}
		}
		check(0, "")
		must.Eventually(t, func() error { return errors.Join(r.archive(40), r.archive(20)) })
		check(0, "")
		files := must.Get(filepath.Glob(r.Dir + "/*"))(t)
		must.Succeed(t, os.Remove(files[0]))
		check(100, "")
		must.Succeed(t, os.Remove(files[1]))
		check(0, "up to row 200: the archive "+filepath.Base(files[1])+" is missing")
	})
}

func TestListMissesNoRowThatIsArchivedMeanwhile(t *testing.T) {
	r := open(t, storetest.SQLite)
	must.Succeed(t, r.archive(40))
	next := int64(51)
	must.Succeed(t, List(t.Context(), r.Store, []string{r.Dir}, host, next-1, func(row audit.Row) error {
		if row.Seq != next {
			t.Fatalf("row %d, want %d", row.Seq, next)
		}
		if next++; row.Seq == 60 {
			return r.archive(20)
		}
		return nil
	}))
	if r.expectArchived(200); next != 303 { // with two checkpoints
		t.Errorf("the list ends before row %d", next)
	}
}

func FuzzReadLines(f *testing.F) {
	f.Add(`{"format":1,"chain":"example.org"}` + "\n" + `{"row":1,"event":"e"}`)
	last := Record{Row: 1, Event: "e"}.toRow(host).Chain(nil)
	f.Fuzz(func(t *testing.T, text string) {
		var rows []audit.Row
		name, _ := parseName(formatName(host, last))
		if _, err := readLines(strings.NewReader(text), name, func(r audit.Row) { rows = append(rows, r) }); err == nil && (len(rows) != 1 || rows[0].Hash != last.Hash) {
			t.Errorf("accepted %v", rows)
		}
	})
}
