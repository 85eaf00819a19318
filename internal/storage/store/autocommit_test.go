package store_test

import (
	"testing"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestViewWithoutSnapshot(t *testing.T) {
	s, ctx := storetest.Open(t, storetest.Postgres.Fresh(t), ledger), store.WithoutSnapshot(t.Context())
	var inView, inUpdate string
	readIsolation := func(level *string) func(*store.Tx) error {
		return func(tx *store.Tx) error { return tx.One(selectSetting, []any{"transaction_isolation"}, level) }
	}
	must.Succeed(t, s.View(ctx, readIsolation(&inView)), s.Update(ctx, readIsolation(&inUpdate)))
	if inView != "read committed" || inUpdate != "serializable" {
		t.Errorf("a view is %s, and an update %s", inView, inUpdate)
	}
	if err := s.View(ctx, func(tx *store.Tx) error { _, err := tx.Exec(selectBackend); return err }); err == nil {
		t.Error("a view accepts Exec")
	}
}
