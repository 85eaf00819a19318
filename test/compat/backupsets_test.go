package compat

import (
	"database/sql"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// checkKitRestore restores the release's set with its kit. Search must work without a new approval.
func (r release) checkKitRestore(t *testing.T, binary, dir, original string) {
	config := lab.WriteFile(t, "sotto.toml", "") // kept, because the set's names files of another test run
	out := run(t, binary, "restore", "--kit", r.path(kitFile), "--from", r.path(backupsDir), "--at", afterAllBackups, "--data", dir, "--config", config)
	if strings.Count(out, "is authenticated") < 4 || !strings.Contains(out, "differs from the backup") {
		t.Errorf("want a configuration, and identity, sip, content and recorder authenticated:\n%s", out)
	}
	must.Succeed(t, os.Rename(filepath.Join(original, "recordings"), filepath.Join(dir, "recordings")))
	startInstallation(t, r, binary, buildCurrentClient(t), dir, "").checkContents(t, r.readGenerations(t))
}

func TestReleasedSetWithoutNewestCorePart(t *testing.T) {
	suite.Require(t, suite.Compat)
	forEachRelease(t, sinceBackupSets, func(t *testing.T, r release) {
		from := t.TempDir()
		must.Succeed(t, os.CopyFS(from, os.DirFS(r.path(backupsDir))))
		verify := []string{"restore", "--verify", "--kit", r.path(kitFile), "--from", from, "--at", afterAllBackups}
		run(t, currentBinary(t), verify...)
		must.Succeed(t, os.Remove(globOne(t, from, "core", "*-on-*.age")))
		if out, err := command(".", currentBinary(t), verify...); !strings.Contains(fmt.Sprint(out, err), "the set is incomplete") {
			t.Errorf("%v\n%s", err, out)
		}
	})
}

// A current kit refuses the sets that deleting all later ones would select.
func TestUnsignedSetsNeedConsent(t *testing.T) {
	suite.Require(t, suite.Compat)
	for _, r := range []release{"812db1cf", "5493bb0e"} {
		binary, dir := currentBinary(t), r.extractData(t)
		key := must.Get(age.ParseX25519Identity(strings.TrimSpace(readFile(t, r.path(backupKey)))))(t)
		config := lab.WriteFile(t, "sotto.toml", fmt.Sprintf(
			"backup = {keys = [%q], to = ['/mnt/nas/sotto']}\nrecording = {enabled = true, connector = true}", key.Recipient()))
		kit := lab.WriteFile(t, "kit", run(t, binary, "recovery-kit", "--config", config, "--data", dir, "--key-file", r.path(backupKey)))
		restore := []string{"restore", "--force", "--kit", kit, "--from", r.path(backupsDir), "--at", afterAllBackups, "--config", config, "--data", dir}
		if r.includes(sinceBackupSets) {
			restore = append(restore, "--verify") // --force would install its configuration
		}
		if out, err := command(".", binary, restore...); err == nil || !strings.Contains(fmt.Sprint(out, err), "--allow-unauthenticated") {
			t.Errorf("%s: %v\n%s", r, err, out)
		}
		// The keys of search and the recorder, which the older set lacks, are still in the directory.
		out := run(t, binary, append(restore, "--allow-unauthenticated")...)
		if !strings.Contains(out, "cannot authenticate core/") || strings.Contains(out, "warning: the set has no backup of") {
			t.Errorf("%s:\n%s", r, out)
		}
	}
}

// After a failed upgrade, the earlier version restores migrated rows into its own schema. The next
// upgrade then runs the same migrations on them again.
func TestMigrationsRepeatAfterRollback(t *testing.T) {
	suite.Require(t, suite.Compat)
	forEachRelease(t, sinceBackupSets, func(t *testing.T, r release) {
		migrated, restored := r.extractData(t), r.extractData(t)
		must.Succeed(t, startInstallation(t, r, currentBinary(t), "", migrated, "").Stop())
		for _, file := range append(glob(restored, "*.db"), glob(restored, "*", "*.db")...) {
			copyKnownColumns(t, migrated+strings.TrimPrefix(file, restored), file)
		}
		startInstallation(t, r, currentBinary(t), buildCurrentClient(t), restored, "").checkContents(t, r.readGenerations(t))
	})
}

// copyKnownColumns replaces the rows of an SQLite database with those of one that has a newer schema.
func copyKnownColumns(t *testing.T, from, to string) {
	db := must.Get(sql.Open("sqlite", to))(t)
	defer db.Close()
	var script string
	must.Succeed(t, db.QueryRowContext(t.Context(), `
		SELECT group_concat(format('DELETE FROM main.%s; INSERT INTO main.%s SELECT %s FROM newer.%s;', m.name, m.name,
			(SELECT group_concat('[' || c.name || ']') FROM pragma_table_info(m.name) c), m.name), '')
		FROM sqlite_master m WHERE m.type = 'table' AND m.name NOT GLOB 'schema_*' AND m.name NOT GLOB 'sqlite_*'`).Scan(&script))
	must.Get(db.ExecContext(t.Context(), "ATTACH '"+from+"' AS newer; BEGIN;"+script+"COMMIT"))(t)
}
