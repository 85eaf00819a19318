package backups

import (
	"io"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/control/backup/regular"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func atSecond(n int) time.Time { return time.Unix(int64(1000+n), 0) }

func madeAt(service string, began, ended int) partStatus {
	return partStatus{service, regular.Status{Made: atSecond(began), Tried: atSecond(began), Stored: atSecond(ended)}}
}

// The KMS begins after all others have ended, but does not wait for ever.
func TestKMSTakesTheLastTurn(t *testing.T) {
	for name, c := range map[string]struct {
		sip      partStatus
		kms, now int
		after    time.Time
		state    string
	}{
		"waiting":      {madeAt("sip", 1, 2), 3, 106, time.Time{}, adminops.BackupRunning},
		"due":          {madeAt("sip", 106, 108), 3, 109, atSecond(108), adminops.BackupRunning},
		"done":         {madeAt("sip", 106, 108), 109, 110, atSecond(108), adminops.BackupComplete},
		"silent":       {madeAt("sip", 1, 2), 3, 140, atSecond(105), adminops.BackupRunning},
		"still silent": {madeAt("sip", 1, 2), 140, 900, atSecond(105), adminops.BackupIncomplete},
		"late":         {madeAt("sip", 106, 950), 140, 951, atSecond(950), adminops.BackupRunning},
		"slow":         {partStatus{"sip", regular.Status{Running: atSecond(106)}}, 140, 900, atSecond(105), adminops.BackupRunning},
		"finishing":    {partStatus{"sip", regular.Status{Running: atSecond(106), Stored: atSecond(107)}}, 3, 108, atSecond(107), adminops.BackupRunning},
		"crashed":      {partStatus{"sip", regular.Status{Running: atSecond(1)}}, 140, 900, atSecond(105), adminops.BackupIncomplete},
		"failed":       {partStatus{"sip", regular.Status{Tried: atSecond(106), Why: "full"}}, 107, 108, atSecond(105), adminops.BackupIncomplete},
	} {
		parts := partStatuses{madeAt("core", 100, 105), madeAt("kms", c.kms, c.kms), c.sip}
		want := map[string]turn{"core": {Retain: atSecond(c.kms)}, "sip": {After: atSecond(105), Retain: atSecond(c.kms)}, "kms": {After: c.after}}
		if got := parts.assignTurns(atSecond(c.now)); !maps.Equal(got, want) {
			t.Errorf("%s: turns %v, want %v", name, got, want)
		}
		if set := parts.describeSet("to", false, atSecond(c.now)); set.State != c.state || set.Parts[2].Service != "kms" {
			t.Errorf("%s: %+v", name, set)
		}
	}
}

func TestClusterSetDoesNotOrderLocalParts(t *testing.T) {
	for late, want := range map[string]string{"recorder": adminops.BackupComplete, "identity": adminops.BackupRunning} {
		parts := partStatuses{madeAt("core", 100, 101), madeAt("kms", 103, 104), madeAt(late, 108, 109)}
		if set := parts.describeSet("to", true, atSecond(110)); set.State != want {
			t.Errorf("%s after the KMS: %+v", late, set)
		}
	}
}

func TestSelectPart(t *testing.T) {
	for want, seconds := range map[int][]int{15: {30, 15, 12, 5}, 20: {21, 20}, 21: {30, 21, 5}, 25: {30, 25}, 5: {5, 1}} {
		var names []backup.Name
		for _, second := range seconds {
			names = append(names, backup.Name{Made: atSecond(second)})
		}
		if got := (window{atSecond(10), atSecond(20)}).selectPart(names); !got.Made.Equal(atSecond(want)) {
			t.Errorf("of %v: got %v, want second %d", seconds, got, want)
		}
	}
}

func TestNodeNameCannotNameAnotherDirectory(t *testing.T) {
	dir := t.TempDir()
	for name, want := range map[string]string{"n1": "n1", "x/../../kms": ""} {
		must.Succeed(t, os.WriteFile(locateNodeName(dir), []byte(name), 0o600))
		if got := readPublishedNodeName(dir); got != want {
			t.Errorf("node %q: got %q", name, got)
		}
	}
}

func TestApplianceBackupCannotHoldServiceFiles(t *testing.T) {
	dir, key := t.TempDir(), must.Get(age.GenerateX25519Identity())(t)
	secret, file := Secret{KeyFile: dir + "/content/dlp.json"}, filepath.Join(t.TempDir(), "core.age")
	must.Succeed(t, os.Mkdir(dir+"/content", 0o700), os.WriteFile(secret.KeyFile, []byte(key.String()), 0o600),
		Write(t.Context(), WriteConfig{Secret: secret, Output: file}, Target{Name: "core", Dir: dir, Files: []string{"content"}}, io.Discard))
	node := Node{Core: Target{Name: "core", Dir: t.TempDir()}, Services: supervisor.Descriptors{{Service: supervisor.Service{Dirs: []string{"content"}}}}}
	err := Restore(t.Context(), RestoreConfig{Secret: secret, From: file}, node.ListTargets(), io.Discard)
	if err == nil || !strings.Contains(err.Error(), "belongs to a service") {
		t.Errorf("got %v", err)
	}
}

func TestExistingConfigurationIsNeverLost(t *testing.T) {
	file, saved := filepath.Join(t.TempDir(), "sotto.toml"), savedFile{Content: []byte("backup"), Mode: 0o640}
	must.Succeed(t, os.WriteFile(file, []byte("edited"), 0o600))
	for i, want := range []string{"edited", "backupedited"} {
		must.Succeed(t, saved.install(file, i == 1, io.Discard))
		var got string
		for _, name := range must.Get(filepath.Glob(file + "*"))(t) {
			got += string(must.Get(os.ReadFile(name))(t))
		}
		if got != want {
			t.Errorf("force %t: the files hold %q", i == 1, got)
		}
	}
}
