package operationstest

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/control/backup/regular"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/pgserver"
	"github.com/sotto-edge/sotto/test/lab/storetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// A lost core.db is a fault, and suspends backups, until it is restored or the loss is acknowledged.
func TestLostDatabase(t *testing.T) {
	t.Parallel()
	dir, to, key := lab.TempDir(t), newDestination(t), must.Get(age.GenerateX25519Identity())(t)
	cfg := lab.Config{DataDir: dir, TOML: fmt.Sprintf("[backup]\nkeys = [%q]\nto = [%q]\n", key.Recipient(), to)}
	fault := expectedFault{"database_lost", "database", "replaced by an empty database", "sotto restore --force", http.StatusOK}
	listBackups := func() []string { return must.Get(filepath.Glob(to + "/core/*.age"))(t) }
	checkHealthy := func(t *testing.T, r *appliancelab.Appliance) {
		if _, out, _ := lab.Run(t, "doctor", "-config", r.ConfigFile, "-data", dir); strings.Contains(out, "core.db") {
			t.Errorf("false alarm:\n%s", out)
		}
	}
	loseDatabase := func() {
		for _, file := range must.Get(filepath.Glob(dir + "/core.db*"))(t) {
			must.Succeed(t, os.Remove(file))
		}
		// Without the state of the last backup, the next one is due at once.
		for _, file := range must.Get(filepath.Glob(datadir.BackupState(dir) + "/*.json"))(t) {
			must.Succeed(t, os.Remove(file))
		}
	}
	awaitBackup := func(t *testing.T) {
		must.WaitFor(t, "a verified backup", func() bool {
			status, _ := regular.Read(datadir.BackupState(dir), to)
			return !status.Proved.IsZero()
		})
	}

	must.Get(token.LoadSeed(datadir.Seed(dir)))(t) // a seed without a database is no loss
	serveUntil(t, "first start", cfg, func(t *testing.T, r *appliancelab.Appliance) {
		checkHealthy(t, r)
		awaitBackup(t)
	})
	good := listBackups()
	loseDatabase()
	if code, out, _ := lab.Run(t, "doctor", "-data", dir); code != 1 || !strings.Contains(out, "core.db is missing") {
		t.Errorf("doctor exits with %d before the start:\n%s", code, out)
	}
	serveUntil(t, "start after the loss", cfg, fault.await)
	serveUntil(t, "second start after the loss", cfg, func(t *testing.T, r *appliancelab.Appliance) {
		fault.await(t, r)
		if out, err := lab.RunCombined(t, "backup", "--config", r.ConfigFile, "--data", dir); err == nil || !strings.Contains(out, "the database was lost") {
			t.Errorf("backup: %v: %s", err, out)
		}
	})
	if got := listBackups(); !slices.Equal(got, good) {
		t.Fatalf("backups during the fault: %v, want %v", got, good)
	}

	if out, err := lab.RunCombined(t, "restore", "-force", "-data", dir, "-from", good[0], "-key-file", lab.WriteFile(t, "key", key.String()+"\n")); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	serveUntil(t, "start after the restore", lab.Config{DataDir: dir}, checkHealthy)

	loseDatabase()
	serveUntil(t, "acknowledge", cfg, func(t *testing.T, r *appliancelab.Appliance) {
		fault.await(t, r)
		must.Succeed(t, os.Remove(filepath.Join(dir, "database-lost")))
		awaitRecovery(t, r)
		awaitBackup(t)
	})
}

func removeMatches(t *testing.T, patterns ...string) {
	t.Helper()
	for _, pattern := range patterns {
		for _, file := range must.Get(filepath.Glob(pattern))(t) {
			must.Succeed(t, os.RemoveAll(file))
		}
	}
}

func awaitLosses(t *testing.T, r *appliancelab.Appliance, services ...string) {
	t.Helper()
	for _, name := range services {
		expectedFault{"database_lost", name, name + ".db is missing or empty", "sotto " + name + " restore", http.StatusOK}.await(t, r)
	}
}

// A service waits for its lost database, so the newest backups still have the accounts, keys and trunks.
func TestLostServiceDatabases(t *testing.T) {
	t.Parallel()
	m, dir := loseMachine(t, newDestination(t), ""), filepath.Join(newDestination(t), "data")
	cfg := lab.Config{Services: true, DataDir: dir, TOML: m.document}
	restore := func() {
		if out, err := m.followManual(t, dir, "--force"); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		m.readBack(t, dir)
	}
	awaitAll := func(t *testing.T, r *appliancelab.Appliance) { awaitLosses(t, r, "kms", "identity", "sip") }
	restore()

	removeMatches(t, dir+"/kms*", dir+"/identity/identity.db*", dir+"/sip/sip.db-*")
	must.Succeed(t, os.Truncate(dir+"/sip/sip.db", 0))
	// This leaves a file that has a header and no tables.
	if out, err := lab.RunCombined(t, "sip", "backup", "--data", dir+"/sip", "--key-file", m.backupKey, "--output", dir+"/sip.age"); err == nil || !strings.Contains(out, "has no tables") {
		t.Errorf("backup of an empty database: %v: %s", err, out)
	}
	serveUntil(t, "start after the loss", cfg, awaitAll)
	serveUntil(t, "second start after the loss", cfg, awaitAll)
	if _, err := os.Stat(datadir.KMSSealKey(datadir.KMS(dir))); err == nil {
		t.Error("the KMS has generated another seal key")
	}
	restore()

	removeMatches(t, dir+"/kms/kms.db*", dir+"/identity", dir+"/sip")
	serveUntil(t, "accept", cfg, func(t *testing.T, r *appliancelab.Appliance) {
		awaitAll(t, r)
		removeMatches(t, dir+"/*/database-created")
		r.AwaitServices(t)
	})
}

// An emptied PostgreSQL database is neither backed up nor filled, so it is ready for a restore.
func TestLostPostgreSQLDatabase(t *testing.T) {
	suite.Require(t, suite.Operations)
	t.Parallel()
	storetest.Need(t)
	server := must.Get(pgserver.StartServer())(t)
	t.Cleanup(func() { _ = server.Close() })
	cfg := lab.Config{DataDir: lab.TempDir(t), TOML: fmt.Sprintf("[store]\ndatabase = %q\n", "postgres:///?"+strings.Join(strings.Fields(server.DSN("postgres")), "&"))}
	key, backup := lab.WriteFile(t, "key", must.Get(age.GenerateX25519Identity())(t).String()+"\n"), filepath.Join(lab.TempDir(t), "core.age")
	expect := func(succeeds bool, text string, args ...string) {
		t.Helper()
		out, err := lab.RunCombined(t, append(args, "--data", cfg.DataDir, "--config", lab.WriteFile(t, "sotto.toml", cfg.TOML))...)
		if (err == nil) != succeeds || !strings.Contains(out, text) {
			t.Fatalf("%s: %v: %s", args[0], err, out)
		}
	}
	loseDatabase := func() {
		must.Succeed(t, pgserver.Run("psql", server.DSN("postgres"), "-c", "DROP SCHEMA public CASCADE; CREATE SCHEMA public"))
	}
	var room string
	serveUntil(t, "first start", cfg, func(t *testing.T, r *appliancelab.Appliance) {
		room = must.Get(r.Site().CreateMeeting(t.Context()))(t).Room
	})
	expect(true, "rows", "backup", "--key-file", key, "--output", backup)
	loseDatabase()
	expect(false, "has no tables", "backup", "--key-file", key, "--output", backup+".2")
	expect(false, "database lost", "serve")
	expect(true, "restored", "restore", "--force", "--key-file", key, "--from", backup)
	checkRoom := func(t *testing.T, r *appliancelab.Appliance) {
		if status, body := r.Send(t, "POST", r.URL+"/api/v1/meetings/"+room+"/token", "{}", "Content-Type", "application/json"); status/100 != 2 {
			t.Errorf("room: %d %s", status, body)
		}
	}
	serveUntil(t, "start after the restore", cfg, checkRoom)

	loseDatabase()
	must.Succeed(t, os.Remove(filepath.Join(cfg.DataDir, "postgresql-used")))
	serveUntil(t, "accept", cfg, checkRoom)
}

// A restore marks its databases, notices a SIP gateway that began again, and is followed by a backup.
func TestRestoreAfterAcceptedLoss(t *testing.T) {
	suite.Require(t, suite.Operations)
	t.Parallel()
	m, dir := loseMachine(t, newDestination(t), ""), filepath.Join(newDestination(t), "data")
	cfg := lab.Config{Services: true, DataDir: dir, TOML: m.document}
	restore := func(flags ...string) {
		t.Helper()
		if out, err := m.followManual(t, dir, flags...); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	restore()
	removeMatches(t, dir+"/sip/sip.db*", dir+"/sip/backup")
	serveUntil(t, "accept", cfg, func(t *testing.T, r *appliancelab.Appliance) {
		awaitLosses(t, r, "sip")
		removeMatches(t, dir+"/sip/database-created")
		awaitBackups(t, dir, m.to)
	})
	out, err := m.followManual(t, dir, "--force")
	at := regexp.MustCompile("sip: .* another installation.*?`--at (\\S+)`").FindStringSubmatch(out)
	if err == nil || at == nil {
		t.Fatalf("the restore has selected the empty gateway: %v: %s", err, out)
	}
	restore("--force", "--at", at[1])
	serveUntil(t, "back up", cfg, func(t *testing.T, _ *appliancelab.Appliance) { awaitBackups(t, dir, m.to) })
	restore("--force")
	m.readBack(t, dir)
}

// A restore does not by default select the backup that an earlier one has passed over.
func TestRestoreRemembersRejectedBackups(t *testing.T) {
	suite.Require(t, suite.Operations)
	t.Parallel()
	m, dir := loseMachine(t, newDestination(t), ""), filepath.Join(newDestination(t), "data")
	endSecond := func() string { // backups are dated in whole seconds
		now := time.Now()
		must.WaitFor(t, "the next second", func() bool { return time.Now().Unix() > now.Unix() })
		return now.UTC().Format(time.RFC3339)
	}
	at := endSecond()
	must.Get(m.followManual(t, dir))(t)
	serveUntil(t, "later set", lab.Config{Services: true, DataDir: dir, TOML: m.document}, func(t *testing.T, _ *appliancelab.Appliance) { awaitBackups(t, dir, m.to) })
	later := endSecond()
	must.Get(m.followManual(t, dir, "--force", "--at", at))(t)
	if out, err := m.followManual(t, dir, "--force"); err == nil || !strings.Contains(out, "`--at "+at+"` again") {
		t.Fatalf("%v: %s", err, out)
	}
	must.Get(m.followManual(t, dir, "--force", "--at", later))(t)
	must.Get(m.followManual(t, dir, "--force"))(t)
}
