package kube

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/control/activity"
	"github.com/sotto-edge/sotto/feature/cluster/join"
	"github.com/sotto-edge/sotto/feature/cluster/pki"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/storage/store/lossmarker"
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

func TestNewClusterRefusesTheKeyOfTheEarlierOne(t *testing.T) {
	var out strings.Builder
	j := Joiner{KeyFile: filepath.Join(t.TempDir(), "join-key"), Out: &out}
	j.Config.Store.Database = storetest.Postgres.Fresh(t)
	var ca *pki.Authority
	createCluster := func() {
		j.DataDir, ca = t.TempDir(), must.Get(pki.NewAuthority())(t)
		must.Succeed(t, os.Mkdir(datadir.Cluster(j.DataDir), 0o700))
		must.Succeed(t, must.Get(pki.NewIdentity(ca, "core-0", pki.NewKey()))(t).Save(datadir.Cluster(j.DataDir)))
	}
	start := func(letter string, wantAccepted bool) {
		t.Helper()
		out.Reset()
		must.Succeed(t, os.WriteFile(j.KeyFile, []byte(strings.Repeat(letter, 32)), 0o600), j.Await(t.Context()))
		key := must.Get(join.LoadSharedKey(j.KeyFile))(t)
		if got := join.AcceptsSharedKey(datadir.Cluster(j.DataDir), key, ca.Pin()); got != wantAccepted || !got && !strings.Contains(out.String(), "earlier cluster") {
			t.Fatalf("key %s: accepted %t, output %q", letter, got, out.String())
		}
	}
	createCluster()
	start("a", true)
	start("a", true)
	createCluster()
	start("a", false)
	start("a", false)
	start("b", true)
	if record, _, err := j.readPin(t.Context()); err != nil || record.Pin != ca.Pin() {
		t.Errorf("the new pin is not published: %v", err)
	}
	j.Config.Store.Database = "postgres://sotto@/sotto?host=" + t.TempDir() // no server has its socket there
	start("b", true)
}

func TestJoinerWaitsForARestore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := Joiner{KeyFile: filepath.Join(t.TempDir(), "join-key"), Out: new(strings.Builder)}
		j.DataDir = t.TempDir()
		marker, dir := lossmarker.Marker{Dir: j.DataDir}.LocateRestore(), datadir.Cluster(j.DataDir)
		must.Succeed(t, os.WriteFile(marker, nil, 0o600), os.Mkdir(dir, 0o700))
		must.Succeed(t, must.Get(pki.NewIdentity(must.Get(pki.NewAuthority())(t), "core-0", pki.NewKey()))(t).Save(dir))
		done := make(chan error, 1)
		go func() { done <- j.Await(t.Context()) }()
		if <-time.After(time.Minute); len(done) > 0 {
			t.Fatal("the container ends during the restore")
		}
		must.Succeed(t, os.Remove(marker))
		must.Succeed(t, <-done)
	})
}
