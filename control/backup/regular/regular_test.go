package regular_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/control/backup/place"
	"github.com/sotto-edge/sotto/control/backup/regular"
	"github.com/sotto-edge/sotto/control/destination"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

var (
	notes = store.NewDomain("notes", fstest.MapFS{"00001_notes.sql": {Data: []byte("-- +goose Up\nCREATE TABLE note (id BIGINT PRIMARY KEY, t TEXT NOT NULL);\n")}})
	add   = notes.Query(`INSERT INTO note (id, t) VALUES (?, ?)`)
	count = notes.Query(`SELECT COUNT(*) FROM note`)
)

// site is a data folder in use, and who keeps its backups.
type site struct {
	*testing.T
	cfg    regular.Config
	keeper *regular.Keeper
	live   *store.Store
	owner  *age.X25519Identity // is elsewhere
	log    bytes.Buffer
	now    time.Time
	rows   int
}

func newSite(t *testing.T, to destination.Place) *site {
	t.Helper()
	owner, err := age.GenerateX25519Identity()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	s := &site{T: t, owner: owner, now: time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)}
	where := store.Config{Database: filepath.Join(dir, "core.db"), Domains: []*store.Domain{notes}}
	if s.live, err = store.Open(t.Context(), where); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.live.Close() })
	s.write(20)
	s.cfg = regular.Config{
		Of: "core", Source: backup.Source{Dir: dir, Files: []string{"seed"}, Store: where}, Place: to, Where: "elsewhere", Keys: []age.Recipient{owner.Recipient()},
		Dir: filepath.Join(dir, "backup"), Every: time.Hour, Full: 24 * time.Hour, Keep: 21 * 24 * time.Hour, Log: slog.New(slog.NewTextHandler(&s.log, nil)),
	}
	s.restart()
	return s
}

// restart begins again with what is in the folder.
func (s *site) restart() {
	s.Helper()
	var err error
	if s.keeper, err = regular.Open(s.cfg); err != nil {
		s.Fatal(err)
	}
}

func (s *site) write(n int) {
	s.Helper()
	if err := s.live.Update(s.Context(), func(tx *store.Tx) error {
		for range n {
			if s.rows++; s.rows%7 == 0 {
				continue
			}
			if _, err := tx.Exec(add, s.rows, strings.Repeat(fmt.Sprint(s.rows), 200)); err != nil {
				return err
			}
		}
		return nil
	}); err != nil {
		s.Fatal(err)
	}
}

// pass lets time pass, and does what is due at its end.
func (s *site) pass(d time.Duration) regular.Status {
	s.Helper()
	s.now = s.now.Add(d)
	if next := s.keeper.Step(s.Context(), s.now); !next.After(s.now) {
		s.Fatalf("next at %v, which is not after %v", next, s.now)
	}
	status, err := regular.Read(s.cfg.Dir, s.cfg.Where)
	if err != nil {
		s.Fatal(err)
	}
	return status
}

// kept returns the backups there are, oldest first.
func (s *site) kept() (out []backup.Name) {
	s.Helper()
	files, err := s.cfg.Place.List(s.Context())
	if err != nil {
		s.Fatal(err)
	}
	slices.Sort(files)
	for _, f := range files {
		n, ok := backup.ParseName(f)
		if !ok {
			s.Errorf("a file that is no backup: %s", f)
		}
		out = append(out, n)
	}
	return out
}

// restored returns how many rows somebody with the key gets back from a backup.
func (s *site) restored(n backup.Name) (rows int) {
	s.Helper()
	fetch := func(n backup.Name) io.Reader {
		r, err := s.cfg.Place.Get(s.Context(), n.String())
		if err != nil {
			s.Fatal(err)
		}
		s.Cleanup(func() { _ = r.Close() })
		return r
	}
	o, err := backup.Open(fetch(n), s.TempDir(), s.owner)
	if err != nil {
		s.Fatal(err)
	}
	defer func() { _ = o.Close() }()
	if !n.On.IsZero() {
		if err := o.Complete(fetch(n.Full()), s.owner); err != nil {
			s.Fatal(err)
		}
	}
	to := store.Config{Database: filepath.Join(s.TempDir(), "back.db"), Domains: s.cfg.Source.Store.Domains}
	if err := o.Restore(s.Context(), s.TempDir(), to, false); err != nil {
		s.Fatal(err)
	}
	back, err := store.Open(s.Context(), to)
	if err != nil {
		s.Fatal(err)
	}
	defer func() { _ = back.Close() }()
	return s.count(back)
}

func (s *site) count(in *store.Store) (rows int) {
	s.Helper()
	if err := in.View(s.Context(), func(tx *store.Tx) (err error) {
		_, err = store.All(tx, count, nil, func(r store.Row) (int, error) { return 0, r.Scan(&rows) })
		return err
	}); err != nil {
		s.Fatal(err)
	}
	return rows
}

// AV6: each hour what has changed, each day everything, in a store elsewhere that cannot read it, for three weeks.
func TestHourlyAndDaily(t *testing.T) {
	suite.SkipIfShort(t)
	s3 := newStore(t)
	bucket, err := place.NewBucket(s3.URL+"/backups/berlin/core", s3.id+":"+s3.secret, s3.Client().Transport)
	if err != nil {
		t.Fatal(err)
	}
	s := newSite(t, bucket)
	s.write(2000) // enough for several chunks
	begin := s.now
	full := s.pass(0).Bytes
	for hour := 1; hour <= 49; hour++ {
		s.write(5)
		if hour == 30 {
			s.restart()
		}
		status := s.pass(time.Hour)
		if daily := hour%24 == 0; daily != (status.Bytes >= full) || status.Failures > 0 {
			t.Fatalf("hour %d: %d bytes, the first had %d: %+v", hour, status.Bytes, full, status)
		}
	}
	kept := s.kept()
	if len(kept) != 50 {
		t.Fatalf("%d backups after two days and an hour", len(kept))
	}
	if got, want := s.restored(kept[len(kept)-1]), s.count(s.live); got != want {
		t.Errorf("%d rows came back from the last, there were %d", got, want)
	}
	for name, content := range s3.objects() {
		if !bytes.HasPrefix(content, []byte("age-encryption.org/v1")) {
			t.Errorf("%s is not encrypted", name)
		}
	}

	for range 22 {
		s.pass(24 * time.Hour)
		for _, n := range s.kept() {
			if !slices.Contains(s.kept(), n.Full()) {
				t.Fatalf("%s has lost its full backup", n)
			}
		}
		if s.now.Sub(begin) <= s.cfg.Keep && !slices.Contains(s.kept(), kept[0]) {
			t.Fatalf("the first has gone after %v", s.now.Sub(begin))
		}
	}
	if left := s.kept(); len(left) != 22 {
		t.Errorf("%d backups after more than three weeks of daily ones: %v", len(left), left)
	}
}

// rotten is a folder on a disk that fails.
type rotten struct {
	place.Folder
	bad  bool  // what is put there is damaged
	gone error // it is not there
}

func (r *rotten) Put(ctx context.Context, name string, from *os.File) error {
	if r.gone != nil {
		return r.gone
	}
	if r.bad {
		if _, err := from.WriteAt([]byte("rot"), 1000); err != nil {
			return err
		}
	}
	return r.Folder.Put(ctx, name, from)
}

// AV7: in each month a backup is fetched from where it is kept, loaded and compared; one that is damaged is found, told and replaced.
func TestProved(t *testing.T) {
	suite.SkipIfShort(t)
	disk := &rotten{Folder: place.Folder{In: t.TempDir(), Name: "core"}}
	s := newSite(t, disk)
	for _, wait := range []time.Duration{0, time.Hour} { // the first full one, and the first on it
		if status := s.pass(wait); !status.Proved.Equal(s.now) {
			t.Fatalf("not proved at once: %+v\n%s", status, &s.log)
		}
	}
	first, trials := s.now, 0
	for s.now.Sub(first) < 62*24*time.Hour {
		for _, wait := range []time.Duration{23 * time.Hour, time.Hour} { // a full one, and one on it
			if s.pass(wait).Proved.Equal(s.now) {
				trials++
			}
		}
	}
	if trials != 2 {
		t.Errorf("%d more trials in two months", trials)
	}

	disk.bad = true
	for disk.bad {
		for _, wait := range []time.Duration{23 * time.Hour, time.Hour} {
			before := len(s.kept())
			if status := s.pass(wait); status.Doubt != "" {
				disk.bad = false
				if len(s.kept()) != before+1 {
					t.Error("old ones are removed though the newest is damaged")
				}
			}
		}
		if s.now.Sub(first) > 100*24*time.Hour {
			t.Fatal("nobody has noticed that all backups are damaged")
		}
	}
	if !strings.Contains(s.log.String(), "cannot be restored") {
		t.Errorf("nobody was told:\n%s", &s.log)
	}
	if status := s.pass(time.Hour); status.Doubt != "" || !status.Proved.Equal(s.now) || !s.kept()[len(s.kept())-1].On.IsZero() {
		t.Errorf("no full backup follows, or it is not proved: %+v", status)
	}
}

// A backup that somebody else has made for the public key is not taken for this machine's.
func TestForged(t *testing.T) {
	disk := &forger{Folder: place.Folder{In: t.TempDir(), Name: "core"}}
	s := newSite(t, disk)
	disk.site = s
	if status := s.pass(0); status.Doubt == "" {
		t.Errorf("not noticed: %+v", status)
	}
}

type forger struct {
	place.Folder
	site *site
}

func (f *forger) Get(_ context.Context, name string) (io.ReadCloser, error) {
	n, _ := backup.ParseName(name)
	source := f.site.cfg.Source
	source.Now = n.Made
	var out bytes.Buffer
	_, err := backup.Write(context.Background(), &out, source, f.site.owner.Recipient())
	return io.NopCloser(&out), err
}

// A place that is away is told of once, and tried again sooner than the next backup is due.
func TestPlaceAway(t *testing.T) {
	disk := &rotten{Folder: place.Folder{In: t.TempDir(), Name: "core"}, gone: errors.New("no route")}
	s := newSite(t, disk)
	for i := range 5 {
		if status := s.pass(time.Minute << i); status.Failures != i+1 || status.Why != "no route" {
			t.Errorf("try %d: %+v", i+1, status)
		}
	}
	disk.gone = nil
	if status := s.pass(time.Hour); status.Failures != 0 || !status.Made.Equal(s.now) {
		t.Errorf("after it: %+v", status)
	}
	if told := s.log.String(); strings.Count(told, "no route") != 1 || !strings.Contains(told, "works again") {
		t.Errorf("told:\n%s", told)
	}

	missing := place.Folder{In: filepath.Join(t.TempDir(), "not-mounted"), Name: "core"}
	if status := newSite(t, missing).pass(0); status.Failures != 1 {
		t.Errorf("a share that is not mounted: %+v", status)
	}
}
