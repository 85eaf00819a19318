package backups

import (
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/control/backup/place"
	"github.com/sotto-edge/sotto/control/backup/regular"
	"github.com/sotto-edge/sotto/control/destination"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestMain(m *testing.M) { storetest.Main(m) }

// One of three nodes backs up. Another takes over when it stops renewing, or at once when it stops.
func TestLease(t *testing.T) {
	database, destination := storetest.Postgres.Fresh(t), t.TempDir()
	key, err := age.GenerateX25519Identity()
	if err != nil {
		t.Fatal(err)
	}
	var nodes []*sharedKeeper
	for _, name := range []string{"a", "b", "c"} {
		target := TargetOf(&supervisor.Data{Name: "identity", Dir: t.TempDir(), Database: database, Domains: []*store.Domain{sharedstate.Domain}})
		storetest.Open(t, database, target.Store.Domains...)
		cfg := regular.Config{
			Of: target.Name, Source: target.source("test"), Place: place.Folder{In: destination, Name: target.Name}, Where: destination, Keys: []age.Recipient{key.Recipient()},
			Dir: datadir.BackupState(target.Dir), Every: time.Hour, Full: 24 * time.Hour, Keep: 48 * time.Hour, Log: slog.New(slog.DiscardHandler),
		}
		if _, err := regular.Open(cfg); err != nil {
			t.Fatal(err)
		}
		node := &sharedKeeper{cfg: cfg, self: name}
		t.Cleanup(func() { node.close(t.Context()) })
		nodes = append(nodes, node)
	}
	a, b, c := nodes[0], nodes[1], nodes[2]
	step := func(node *sharedKeeper, holds bool) {
		t.Helper()
		if err := node.step(t.Context()); err != nil || (node.keeper != nil) != holds {
			t.Fatalf("node %s: holds the lease: %v, want %v; %v", node.self, node.keeper != nil, holds, err)
		}
	}
	readStatus := func(node *sharedKeeper) regular.Status {
		status, _ := regular.Read(node.cfg.Dir, destination)
		return status
	}
	readInstallation := func(node *sharedKeeper) string {
		text, _ := os.ReadFile(filepath.Join(node.cfg.Dir, regular.InstallationFile))
		return string(text)
	}

	step(a, true)
	tick, deadline := time.NewTicker(20*time.Millisecond), time.Now().Add(time.Minute)
	defer tick.Stop()
	for ; readStatus(a).Proved.IsZero(); <-tick.C {
		if time.Now().After(deadline) {
			t.Fatalf("no verified backup: %+v", readStatus(a))
		}
	}
	for range 2 * missedRenewals {
		step(a, true)
		step(b, false)
		step(c, false)
	}
	if readStatus(b) != readStatus(a) {
		t.Errorf("status of b: %+v, want %+v", readStatus(b), readStatus(a))
	}

	for range missedRenewals - 1 { // a is frozen
		step(b, false)
	}
	step(b, true)
	step(c, false)
	step(a, false)
	if readInstallation(b) != readInstallation(a) || readInstallation(a) == "" {
		t.Error("b would not prune the backups of a")
	}

	b.close(t.Context())
	step(c, true)
	c.close(t.Context())
	if files, err := os.ReadDir(filepath.Join(destination, "identity")); err != nil || len(files) != 1 {
		t.Errorf("want one backup within the interval: %v, %v", files, err)
	}
}

// No backup of the replacement of a lost database carries the ID of the lost one.
func TestReplacedDatabaseGetsAnotherID(t *testing.T) {
	database, destination := storetest.Postgres.Fresh(t), t.TempDir()
	target := TargetOf(&supervisor.Data{Name: "sip", Dir: t.TempDir(), Database: database, Domains: []*store.Domain{sharedstate.Domain}})
	db := storetest.Open(t, database, sharedstate.Domain)
	cfg := regular.Config{
		Of: target.Name, Source: target.source("test"), Place: place.Folder{In: destination, Name: target.Name}, Where: destination,
		Keys: []age.Recipient{must.Get(age.GenerateX25519Identity())(t).Recipient()}, RequestFile: datadir.BackupRequest(target.Dir),
		Dir: datadir.BackupState(target.Dir), Every: time.Hour, Full: 24 * time.Hour, Keep: 48 * time.Hour, Log: slog.New(slog.DiscardHandler),
	}
	must.Get(regular.Open(cfg))(t)
	readStatus := func() regular.Status {
		status, _ := regular.Read(cfg.Dir, destination)
		return status
	}
	node := &sharedKeeper{cfg: cfg, self: "a"}
	t.Cleanup(func() { node.close(t.Context()) })
	must.Succeed(t, node.step(t.Context()))
	must.WaitFor(t, "a backup", func() bool { return !readStatus().Proved.IsZero() })
	original := must.Get(agreeOnInstallation(t.Context(), db, cfg.Dir))(t)

	must.Succeed(t, db.Update(t.Context(), func(tx *store.Tx) error {
		_, err := sharedstate.Delete(tx, installationRow)
		return err
	}), supervisor.RequestBackups(target.Dir))
	must.WaitFor(t, "a refused backup", func() bool { return strings.Contains(readStatus().Why, errReplacedDatabase.Error()) })
	if must.Get(agreeOnInstallation(t.Context(), db, cfg.Dir))(t) == original {
		t.Error("the replacement has inherited the ID")
	}
}

func TestEachNodeBacksUpToItsOwnDisk(t *testing.T) {
	database, key := storetest.Postgres.Fresh(t), must.Get(age.GenerateX25519Identity())(t)
	for _, name := range []string{"a", "b"} {
		target := TargetOf(&supervisor.Data{Name: "core", Dir: t.TempDir(), Database: database, Domains: []*store.Domain{sharedstate.Domain}})
		storetest.Open(t, database, target.Store.Domains...)
		disk := place.Folder{In: t.TempDir(), Name: target.Name}
		node := &sharedKeeper{self: name, node: name, cfg: regular.Config{
			Of: target.Name, Source: target.source("test"), Place: disk, Where: destination.DefaultDirectory, Keys: []age.Recipient{key.Recipient()},
			Dir: datadir.BackupState(target.Dir), Every: time.Hour, Full: 24 * time.Hour, Keep: 48 * time.Hour, Log: slog.New(slog.DiscardHandler),
		}}
		must.Get(regular.Open(node.cfg))(t)
		t.Cleanup(func() { node.close(t.Context()) })
		must.Succeed(t, node.step(t.Context()))
		must.WaitFor(t, "a backup on the disk of "+name, func() bool {
			files, _ := disk.List(t.Context())
			return slices.ContainsFunc(files, func(file string) bool { return strings.HasSuffix(file, ".age") })
		})
	}
}
