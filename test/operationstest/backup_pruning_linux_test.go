package operationstest

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/backup/regular"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/retention"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// An empty installation removes none of another one's backups. A restored installation prunes
// those of its origin, except the newest full ones, and logs each removal.
func TestBackupPruningRespectsOwnership(t *testing.T) {
	suite.Require(t, suite.Appliance)
	t.Parallel()
	destination := t.TempDir()
	key, private := appliancelab.NewBackupKey(t)
	public := key.Recipient().String()
	config := fmt.Sprintf("[backup]\nkeys = [%q]\nto = [%q]\n", public, destination)
	stored := func() []string { return must.Get(filepath.Glob(filepath.Join(destination, "core", "*.age")))(t) }
	expired := func(day int) string {
		return filepath.Join(destination, "core", fmt.Sprintf("core-202001%02dT000000Z-full.age", day))
	}
	// backUpOnce serves until the first backup and pruning are done, and returns the new file.
	backUpOnce := func(dir string) (file, log string) {
		// Without a trusted time, the gap since 2020 would look like a jump of the clock, and nothing would expire.
		trusted := regular.Status{Clock: retention.State{Time: time.Now()}}
		must.Succeed(t, os.MkdirAll(datadir.BackupState(dir), 0o700), regular.Write(datadir.BackupState(dir), destination, trusted))
		s := appliancelab.Start(t, lab.Config{DataDir: dir, TOML: config})
		must.WaitFor(t, "the first backup", func() bool {
			status, _ := regular.Read(datadir.BackupState(dir), destination)
			return !status.Made.IsZero()
		})
		must.Succeed(t, s.Shutdown())
		return slices.Max(stored()), s.Log()
	}
	rename := func(from, to string) {
		if err := os.Rename(from, to); err != nil {
			t.Fatal(err)
		}
	}

	file, _ := backUpOnce(t.TempDir())
	rename(file, expired(1))
	for day := 2; day <= 4; day++ {
		lab.WriteFile(t, expired(day), string(must.Get(os.ReadFile(expired(1)))(t)))
	}

	file, log := backUpOnce(t.TempDir())
	if got, want := stored(), []string{expired(1), expired(2), expired(3), expired(4), file}; !slices.Equal(got, want) {
		t.Fatalf("an empty installation left %v, want %v", got, want)
	}
	if !strings.Contains(log, "keeping expired backups") || !strings.Contains(log, "count=4") {
		t.Error("the log does not report the backups of the other installation")
	}
	rename(file, expired(5))

	// The ID survives a restore from a scheduled backup, and then one from a manual backup.
	first, second, manual := t.TempDir(), t.TempDir(), filepath.Join(t.TempDir(), "manual.age")
	for _, args := range [][]string{
		{"restore", "-data", first, "-from", expired(4)},
		{"backup", "-data", first, "-output", manual},
		{"restore", "-data", second, "-from", manual},
	} {
		if out, err := lab.RunCombined(t, append(args, "-key-file", private)...); err != nil {
			t.Fatalf("%v: %v: %s", args, err, out)
		}
	}
	file, log = backUpOnce(second)
	if got, want := stored(), []string{expired(3), expired(4), expired(5), file}; !slices.Equal(got, want) {
		t.Errorf("the restored installation left %v, want %v", got, want)
	}
	for day := 1; day <= 2; day++ {
		if want := `"expired backup removed" to=` + destination + " file=" + filepath.Base(expired(day)); !strings.Contains(log, want) {
			t.Errorf("the log lacks %s", want)
		}
	}
}
