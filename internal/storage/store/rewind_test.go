package store_test

import (
	"bytes"
	"crypto/rand"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// rewindNode is a process with a data directory. Each of its repairs adds a row.
type rewindNode struct {
	*store.Store
	t              *testing.T
	database, file string
}

func startRewindNode(t *testing.T, database string) *rewindNode {
	n := &rewindNode{t: t, database: database, file: filepath.Join(t.TempDir(), "position")}
	n.start()
	return n
}

func (n *rewindNode) start() {
	n.Store = storetest.Open(n.t, n.database, sharedstate.Domain)
	must.Succeed(n.t, store.DetectRewinds(n.t.Context(), n.Store, store.RewindConfig{File: n.file, Repair: addValue("repair/")}))
}

func addValue(prefix string) func(*store.Tx) error {
	return func(tx *store.Tx) error { return sharedstate.Put(tx, prefix+rand.Text(), 1, time.Time{}) }
}

func (n *rewindNode) write() {
	n.t.Helper()
	if err := n.Update(n.t.Context(), addValue("data/")); err != nil {
		n.t.Error(err)
	}
}

// expectRewinds requires that the very next transaction sees the repairs.
func (n *rewindNode) expectRewinds(want int) {
	n.t.Helper()
	var repairs []string
	must.Succeed(n.t, n.Poll(n.t.Context(), func(tx *store.Tx) (err error) {
		repairs, err = sharedstate.ListPermanent(tx, "repair/")
		return err
	}))
	if rewinds := store.ListRewinds(n.Store); len(repairs) != want || len(rewinds) != want {
		n.t.Fatalf("%d repairs of the rewinds %v, want %d", len(repairs), rewinds, want)
	}
}

func TestRewindOfSQLite(t *testing.T) {
	database := storetest.SQLite.Fresh(t)
	must.Succeed(t, storetest.Open(t, database, sharedstate.Domain).Close())
	beforeUpgrade := must.Get(os.ReadFile(database))(t)
	n := startRewindNode(t, database)
	restartWith := func(content []byte) {
		must.Succeed(t, n.Close(), os.WriteFile(database, content, 0o600))
		n.start()
	}
	earliest := time.Now().Truncate(time.Microsecond)
	n.write()
	must.Succeed(t, n.Close())
	older, latest := must.Get(os.ReadFile(database))(t), time.Now()
	n.start()
	must.Succeed(t, n.Update(t.Context(), func(*store.Tx) error { return nil }))
	restartWith(older)
	n.expectRewinds(0) // nothing had changed

	n.write()
	for range 2 { // the second time loses only the repair
		restartWith(older)
		n.expectRewinds(1)
		if kept := store.ListRewinds(n.Store)[0].KeptUntil; kept.Before(earliest) || kept.After(latest) {
			t.Errorf("kept until %v, want %v to %v", kept, earliest, latest)
		}
	}
	restartWith(beforeUpgrade)
	n.expectRewinds(1)

	n.write()
	torn := bytes.ReplaceAll(must.Get(os.ReadFile(n.file))(t), []byte(`"0":1`), []byte(`"0":9`))
	must.Succeed(t, n.Close(), os.WriteFile(n.file, torn, 0o600))
	n.start()
	n.expectRewinds(1)
}

func TestRewindOfPostgres(t *testing.T) {
	storetest.Need(t)
	server := must.Get(storetest.StartServer())(t)
	t.Cleanup(func() { _ = server.Close() })
	a, b := startRewindNode(t, server.DSN("postgres")), startRewindNode(t, server.DSN("postgres"))
	var writers sync.WaitGroup
	for range 100 {
		writers.Go(a.write)
		writers.Go(b.write)
	}
	writers.Wait()
	server.Stop()
	must.Succeed(t, server.Start())
	a.expectRewinds(0)

	// One node runs and one is stopped. They repair once.
	must.Succeed(t, server.TakeBaseBackup())
	a.write()
	b.write()
	must.Succeed(t, b.Close(), server.RestoreBaseBackup(), server.Start())
	a.expectRewinds(1)
	b.start()
	b.expectRewinds(1)

	// A restore is no rewind.
	must.Succeed(t, server.TakeBaseBackup())
	a.write()
	must.Succeed(t, a.Close(), server.RestoreBaseBackup(), server.Start(), store.RecordRestore(t.Context(), a.database))
	a.start()
	a.expectRewinds(1)

	// The probe finds rows that went back under an open connection, however much was written since.
	must.Get(server.Query(t.Context(), "postgres", "UPDATE store_lane SET commits = commits - 1"))(t)
	for range 30 {
		a.write()
	}
	tasks, notified := run.NewGroup(t.Context()), make(chan struct{})
	defer func() { must.Succeed(t, tasks.Stop()) }()
	tasks.Go("epochs", store.FollowEpochs(a.Store, func() { close(notified) }))
	tasks.Go("probe", store.NewWriteProbe(a.Store).Run)
	select {
	case <-notified:
	case <-must.Context(t).Done():
		t.Error("no notification")
	}
	a.expectRewinds(2)
}

func TestRewindByFailover(t *testing.T) {
	for lost, name := range []string{"synchronous", "lagging"} {
		t.Run(name, func(t *testing.T) {
			primary, standby := storetest.Pair(t)
			n := startRewindNode(t, primary.DSN("postgres", standby))
			n.write()
			if lost > 0 {
				standby.Stop()
				must.Get(primary.Query(t.Context(), "postgres", "ALTER SYSTEM SET synchronous_standby_names = ''"))(t)
				must.Get(primary.Query(t.Context(), "postgres", "SELECT pg_reload_conf()"))(t)
				n.write()
			}
			must.Succeed(t, primary.Kill())
			if lost > 0 {
				must.Succeed(t, standby.Start())
			}
			must.Succeed(t, standby.Promote())
			must.Eventually(t, func() error { return n.Update(t.Context(), addValue("data/")) })
			n.expectRewinds(lost)
		})
	}
}

// The connections to a pooler outlast its server.
func TestRewindBehindPooler(t *testing.T) {
	suite.Require(t, suite.Storage)
	n, server := startRewindNode(t, storetest.PgBouncer(t)()), storetest.Shared(t)
	must.Succeed(t, server.TakeBaseBackup())
	n.write()
	must.Succeed(t, server.RestoreBaseBackup(), server.Start())
	n.expectRewinds(1)
}

// No node has seen a write that is missing.
func TestReportedLossIsRepairedOnce(t *testing.T) {
	storetest.Need(t)
	server := must.Get(storetest.StartServer())(t)
	t.Cleanup(func() { _ = server.Close() })
	keptUntil := time.Now().Add(-time.Hour).Truncate(time.Second)
	report := store.FormatLossReport(keptUntil)
	must.Get(server.Query(t.Context(), "postgres", report))(t) // a database without tables ignores it
	running, stopped := startRewindNode(t, server.DSN("postgres")), startRewindNode(t, server.DSN("postgres"))
	running.expectRewinds(0)
	must.Succeed(t, stopped.Close())
	must.Get(server.Query(t.Context(), "postgres", report))(t)
	server.Stop()
	must.Succeed(t, server.Start())
	running.expectRewinds(1)
	stopped.start()
	stopped.expectRewinds(1)
	if got := store.ListRewinds(stopped.Store)[0].KeptUntil; !got.Equal(keptUntil) {
		t.Errorf("kept until %v, want %v", got, keptUntil)
	}
}
