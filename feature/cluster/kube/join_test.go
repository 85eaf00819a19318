package kube

import (
	"testing"

	"github.com/sotto-edge/sotto/control/activity"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestMain(m *testing.M) { storetest.Main(m) }

func TestInterruptedFirstMigrationLeavesTheDatabaseEmpty(t *testing.T) {
	var j Joiner
	j.Config.Store.Database = storetest.Postgres.Fresh(t)
	cfg := j.storeConfig()
	db := must.Get(store.Inspect(t.Context(), cfg))(t)
	must.Get(db.Versions(t.Context()))(t) // creates only the table of schema versions
	must.Succeed(t, db.Close())
	if _, empty, err := j.readPin(t.Context()); !empty || err != nil {
		t.Errorf("without data: empty %t, %v", empty, err)
	}
	cfg.Domains = []*store.Domain{activity.Domain}
	must.Succeed(t, must.Get(store.Open(t.Context(), cfg))(t).Close())
	if _, empty, err := j.readPin(t.Context()); empty || err != nil {
		t.Errorf("with the tables of an appliance: empty %t, %v", empty, err)
	}
}
