package backup_test

import (
	"bytes"
	"errors"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// After a failed upgrade, the earlier program backs up the migrated database. Both programs restore that.
func TestBackupOfMigratedDatabase(t *testing.T) {
	up := func(sql string) *fstest.MapFile { return &fstest.MapFile{Data: []byte("-- +goose Up\n" + sql)} }
	laterThings := store.NewDomain("things", fstest.MapFS{
		"00001_things.sql": {Data: []byte(thingsMigration)},
		"00002_color.sql":  up("ALTER TABLE thing ADD COLUMN color TEXT NOT NULL DEFAULT '';"),
	})
	notes := store.NewDomain("notes", fstest.MapFS{"00001_notes.sql": up("CREATE TABLE note (thing BIGINT PRIMARY KEY REFERENCES thing (id));")})
	paint, annotate := notes.Query("UPDATE thing SET color = 'red'"), notes.Query("INSERT INTO note VALUES (7)")
	count := notes.Query("SELECT count(*) FROM note JOIN thing ON id = note.thing WHERE color = 'red'")
	later := []*store.Domain{laterThings, notes}

	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		ctx, key := t.Context(), identity(t)
		dir, database := filled(t, e)
		want := rows(t, database)
		must.Succeed(t, storetest.Open(t, database, later...).Update(ctx, func(tx *store.Tx) error {
			_, paintErr := tx.Exec(paint)
			_, err := tx.Exec(annotate)
			return errors.Join(paintErr, err)
		}))
		opened := must.Get(backup.Open(bytes.NewReader(written(t, dir, database, key.Recipient())), t.TempDir(), key))(t)
		defer opened.Close()

		earlier := cfg(e.Fresh(t))
		must.Succeed(t, opened.Verify(ctx, earlier.Domains), opened.Load(ctx, earlier))
		if !slices.Equal(rows(t, earlier.Database), want) {
			t.Error("the earlier program has restored other rows")
		}
		storetest.Open(t, earlier.Database, later...) // the upgrade can be repeated

		whole, found := store.Config{Database: e.Fresh(t), Domains: later}, 0
		must.Succeed(t, opened.Load(ctx, whole))
		must.Succeed(t, storetest.Open(t, whole.Database, later...).View(ctx, func(tx *store.Tx) error { return tx.One(count, nil, &found) }))
		if found != 1 {
			t.Error("the later program has lost its own data")
		}
	})
}
