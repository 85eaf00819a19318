package lossmarker_test

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/storage/store/lossmarker"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestMain(m *testing.M) { storetest.Main(m) }

var domain = store.NewDomain("example", fstest.MapFS{"00001_create.sql": {Data: []byte("-- +goose Up\nCREATE TABLE example (id BIGINT PRIMARY KEY);\n")}})

func newMarker(t *testing.T, database string) lossmarker.Marker {
	return lossmarker.Marker{Dir: t.TempDir(), Store: store.Config{Database: database, Domains: []*store.Domain{domain, sharedstate.Domain}}}
}

func createTables(ctx context.Context, m lossmarker.Marker) error {
	db, err := store.Open(ctx, m.Store)
	if err != nil {
		return err
	}
	return db.Close()
}

func start(t *testing.T, m lossmarker.Marker) {
	t.Helper()
	must.Succeed(t, m.Check(t.Context()), m.Open(t.Context(), slog.New(slog.DiscardHandler), func() error { return createTables(t.Context(), m) }))
}

func expectLoss(t *testing.T, m lossmarker.Marker, text string) {
	t.Helper()
	if err := m.Check(t.Context()); !errors.Is(err, lossmarker.ErrLost) || !strings.Contains(err.Error(), text) {
		t.Fatalf("got %v, want a loss with %q", err, text)
	}
}

func execute(t *testing.T, database, statement string) {
	t.Helper()
	must.Succeed(t, storetest.Run("psql", database, "-v", "ON_ERROR_STOP=1", "-c", statement))
}

const dropTables = "DROP SCHEMA public CASCADE; CREATE SCHEMA public"

func TestReplacedPostgreSQLDatabase(t *testing.T) {
	storetest.Need(t)
	database := storetest.Postgres.Fresh(t)
	first, second, newcomer := newMarker(t, database), newMarker(t, database), newMarker(t, database)
	start(t, first)
	start(t, second)
	start(t, first)
	dump := filepath.Join(must.Get(os.MkdirTemp("", "sotto-"))(t), "dump")
	t.Cleanup(func() { _ = os.RemoveAll(filepath.Dir(dump)) })
	must.Succeed(t, os.Chmod(filepath.Dir(dump), 0o777), storetest.Run("pg_dump", "-d", database, "-f", dump))

	execute(t, database, dropTables)
	expectLoss(t, first, "is empty")
	must.Succeed(t, newcomer.Open(t.Context(), slog.New(slog.DiscardHandler), func() error {
		expectLoss(t, first, "is empty")
		err := createTables(t.Context(), newcomer)
		expectLoss(t, first, "has replaced") // even before the newcomer's start is complete
		return err
	}))
	expectLoss(t, second, "has replaced")
	must.Succeed(t, os.Remove(filepath.Join(second.Dir, "postgresql-used")))
	start(t, second)

	execute(t, database, dropTables)
	must.Succeed(t, storetest.Run("psql", database, "-f", dump))
	for _, m := range []lossmarker.Marker{first, second, newcomer} {
		start(t, m)
	}
}

func TestDatabasesThatAreNoReplacement(t *testing.T) {
	storetest.Need(t)
	database := storetest.Postgres.Fresh(t)
	node := newMarker(t, database)
	start(t, node)
	execute(t, database, "DELETE FROM shared_value") // as in a backup of an earlier version
	start(t, node)

	other := newMarker(t, storetest.Postgres.Fresh(t))
	start(t, other)
	node.Store = other.Store // another URL
	start(t, node)

	execute(t, other.Store.Database, dropTables)
	start(t, newMarker(t, other.Store.Database))
	expectLoss(t, node, "has replaced")
	must.Succeed(t, node.Write()) // as a restore does
	start(t, node)
}

func TestUnwritableMarkerIsLogged(t *testing.T) {
	m := newMarker(t, filepath.Join(t.TempDir(), "example.db"))
	m.Dir = filepath.Join(m.Dir, "absent")
	var log strings.Builder
	must.Succeed(t, m.Open(t.Context(), slog.New(slog.NewTextHandler(&log, nil)), func() error { return nil }))
	if !strings.Contains(log.String(), "marker not updated") {
		t.Errorf("log: %q", log.String())
	}
}
