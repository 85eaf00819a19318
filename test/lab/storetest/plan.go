package storetest

import (
	"reflect"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/internal/storage/store"
)

// ExpectIndex fails a test unless SQLite's plan for each query searches an index. Sotto keeps no
// statistics, so the plan for empty tables is also that for full ones.
func ExpectIndex(t testing.TB, s *store.Store, index string, queries ...store.Query) {
	t.Helper()
	for _, q := range queries {
		text := reflect.ValueOf(q).FieldByName("text").String()
		explain := store.NewDomain("plan", nil).Query("EXPLAIN QUERY PLAN " + text)
		var steps []string
		if err := s.View(t.Context(), func(tx *store.Tx) (err error) {
			steps, err = store.All(tx, explain, make([]any, strings.Count(text, "?")), func(row store.Row) (step string, err error) {
				err = row.Scan(new(any), new(any), new(any), &step)
				return step, err
			})
			return err
		}); err != nil {
			t.Fatal(err)
		}
		if plan := strings.Join(steps, "; "); !strings.Contains(plan, "INDEX "+index+" (") {
			t.Errorf("%s\nhas the plan %q, want a search of %s", text, plan, index)
		}
	}
}
