package dbmove

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/jackc/pgx/v5"

	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/storage/store/lossmarker"
	"github.com/sotto-edge/sotto/internal/storage/store/readonly"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestMain(m *testing.M) { storetest.Main(m) }

var (
	domain = store.NewDomain("example", fstest.MapFS{"00001_create.sql": {Data: []byte(`-- +goose Up
CREATE TABLE room (id BIGINT PRIMARY KEY);
CREATE TABLE rule (room BIGINT NOT NULL REFERENCES room (id), level BIGINT NOT NULL);
`)}})
	domains = []*store.Domain{domain}
)

func execute(t *testing.T, database string, statements ...string) {
	t.Helper()
	db := must.Get(store.Open(t.Context(), store.Config{Database: database, Domains: domains}))(t)
	for _, statement := range statements {
		must.Succeed(t, db.Update(t.Context(), func(tx *store.Tx) error {
			_, err := tx.Exec(domain.Query(statement))
			return err
		}))
	}
	must.Succeed(t, db.Close())
}

// prepareMove returns a data directory with one room and its rule, an empty database, and the move between them.
func prepareMove(t *testing.T) (dir, url string, migrate func() error) {
	storetest.Need(t)
	dir, url = t.TempDir(), storetest.Postgres.Fresh(t)
	must.Succeed(t, os.WriteFile(datadir.Seed(dir), nil, 0o600))
	execute(t, datadir.CoreDatabase(dir), "INSERT INTO room VALUES (1)", "INSERT INTO rule VALUES (1, 7)")
	return dir, url, func() error {
		return Migrate(t.Context(), dir, Destination{URL: url, Domains: domains}, nil, "test", io.Discard)
	}
}

func TestUnfinishedMoveStartsOver(t *testing.T) {
	for _, stage := range []string{"before the tables", "while copying", "before the comparison"} {
		t.Run(stage, func(t *testing.T) {
			dir, url, migrate := prepareMove(t)
			file, ctx := datadir.CoreDatabase(dir), t.Context()
			switch stage {
			case "before the tables":
				must.Succeed(t, BeginCopy(ctx, url))
			case "while copying":
				execute(t, file, "UPDATE rule SET level = 'only SQLite stores this'")
				if migrate() == nil {
					t.Fatal("the move has succeeded")
				}
				execute(t, file, "UPDATE rule SET level = 7")
			case "before the comparison":
				must.Succeed(t, BeginCopy(ctx, url))
				execute(t, url, "INSERT INTO room VALUES (1)", "INSERT INTO rule VALUES (1, 6)")
			}

			must.Get(readonly.ListSchemas(ctx, url))(t) // as sotto-edge does before each command
			cfg := store.Config{Database: url, Domains: domains}
			owner, other, member := lossmarker.Marker{Dir: dir, Store: cfg, SQLite: file}, lossmarker.Marker{Dir: t.TempDir(), Store: cfg},
				lossmarker.Marker{Dir: t.TempDir(), Store: cfg}
			must.Succeed(t, member.Write())
			for _, node := range []lossmarker.Marker{owner, other, member} {
				if err := node.Check(ctx); !errors.Is(err, lossmarker.ErrLost) || !strings.Contains(err.Error(), "has not finished") {
					t.Errorf("start on the partial copy: %v", err)
				}
			}

			must.Succeed(t, migrate(), owner.Check(ctx), other.Check(ctx), member.Check(ctx))
			var levels int64
			must.Succeed(t, runTransaction(ctx, url, func(tx pgx.Tx) error {
				return tx.QueryRow(ctx, "SELECT sum(level)::bigint FROM rule").Scan(&levels)
			}))
			if levels != 7 {
				t.Errorf("the rules add up to %d, want 7", levels)
			}
		})
	}
}

func TestMoveDropsNoOtherTables(t *testing.T) {
	_, url, migrate := prepareMove(t)
	must.Succeed(t, runTransaction(t.Context(), url, func(tx pgx.Tx) error {
		_, err := tx.Exec(t.Context(), "CREATE TABLE invoice (id BIGINT)")
		return err
	}))
	for range 2 {
		if err := migrate(); !errors.Is(err, ErrNotEmpty) || strings.Contains(err.Error(), "delete") {
			t.Fatalf("got %v, want a refusal without advice to delete the only copy", err)
		}
	}
}

func TestRepeatedMoveRemovesTheSnapshot(t *testing.T) {
	dir, _, migrate := prepareMove(t)
	must.Succeed(t, os.WriteFile(datadir.OwnerToken(dir), nil, 0o600), migrate())
	snapshot := filepath.Join(dir, ".sotto-restore-1")
	must.Succeed(t, os.MkdirAll(filepath.Join(snapshot, "rows"), 0o700), migrate())
	if _, err := os.Stat(snapshot); err == nil {
		t.Error("the snapshot of the killed move is still there")
	}
}

func TestMoveIsKilledBeforeTheRenaming(t *testing.T) {
	dir, _, migrate := prepareMove(t)
	file := datadir.CoreDatabase(dir)
	must.Succeed(t, migrate(), os.Rename(file+datadir.MigratedSuffix, file), migrate())

	// A file that has changed since is not put aside.
	must.Succeed(t, os.Rename(file+datadir.MigratedSuffix, file))
	execute(t, file, "UPDATE rule SET level = 8")
	if err := migrate(); !errors.Is(err, ErrNotEmpty) {
		t.Errorf("got %v, want a refusal", err)
	}
}
