package store_test

import (
	"sync"
	"testing"
	"testing/fstest"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestMigrationThatWaitsForABackupLetsOtherNodesWork(t *testing.T) {
	first := &fstest.MapFile{Data: []byte("-- +goose Up\nCREATE TABLE item (id BIGINT PRIMARY KEY);\nCREATE INDEX item_id ON item (id);")}
	second := &fstest.MapFile{Data: []byte("-- +goose Up\nDROP INDEX item_id;")}
	older := store.NewDomain("item", fstest.MapFS{"00001_item.sql": first})
	newer := store.NewDomain("item", fstest.MapFS{"00001_item.sql": first, "00002_index.sql": second})
	insert := older.Query(`INSERT INTO item (id) VALUES (?)`)
	countWaiting := older.Query(`SELECT count(*) FROM pg_locks WHERE relation = 'item'::regclass AND NOT granted`)
	database := storetest.Postgres.Fresh(t)
	running := storetest.Open(t, database, older)
	insertItem := func(id int) error {
		return running.Update(must.Context(t), func(tx *store.Tx) error { _, err := tx.Exec(insert, id); return err })
	}
	must.Succeed(t, insertItem(1))

	migrated := make(chan error, 1)
	useDuringBackup := sync.OnceFunc(func() {
		go func() {
			s, err := store.Open(t.Context(), store.Config{Database: database, Domains: []*store.Domain{newer}})
			if err == nil {
				err = s.Close()
			}
			migrated <- err
		}()
		must.WaitFor(t, "the migration to wait", func() bool {
			var waiting int64
			must.Succeed(t, running.View(t.Context(), func(tx *store.Tx) error { return tx.One(countWaiting, nil, &waiting) }))
			return waiting > 0
		})
		must.Succeed(t, insertItem(2))
	})
	must.Succeed(t, running.Dump(t.Context(), func(table store.Table, _ []any) error {
		if table.Name == "item" {
			useDuringBackup()
		}
		return nil
	}))
	must.Succeed(t, <-migrated)
}
