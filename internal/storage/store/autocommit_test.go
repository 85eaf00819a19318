package store_test

import (
	"testing"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestPoll(t *testing.T) {
	s, ctx := storetest.Open(t, storetest.Postgres.Fresh(t), ledger), t.Context()
	var inPoll, inUpdate string
	readIsolation := func(level *string) func(*store.Tx) error {
		return func(tx *store.Tx) error { return tx.One(selectSetting, []any{"transaction_isolation"}, level) }
	}
	must.Succeed(t, s.Poll(ctx, readIsolation(&inPoll)), s.Update(ctx, readIsolation(&inUpdate)))
	if inPoll != "read committed" || inUpdate != "serializable" {
		t.Errorf("a poll is %s, and an update %s", inPoll, inUpdate)
	}
	if err := s.Poll(ctx, func(tx *store.Tx) error { _, err := tx.Exec(selectBackend); return err }); err == nil {
		t.Error("a poll accepts Exec")
	}
}
