package operationstest

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/control/backup/regular"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// AV6, AR4: with a key and a destination, the appliance, the KMS and the identity service each make a
// backup soon after the start. The private key restores all three; the appliance can open only its
// own.
func TestRegularBackups(t *testing.T) {
	t.Parallel()
	to, key := lab.TempDir(t), must.Get(age.GenerateX25519Identity())(t)
	r := appliancelab.Start(t, lab.Config{Services: true, TOML: fmt.Sprintf("[backup]\nkeys = [%q]\nto = [%q]\n", key.Recipient(), to)})
	private := lab.WriteFile(t, "key", key.String()+"\n")
	var known struct{ Trial string }
	must.WaitFor(t, "a note of the core's first backup", func() bool {
		notes, err := filepath.Glob(filepath.Join(datadir.BackupState(r.DataDir), "*-full.json"))
		if err != nil || len(notes) == 0 {
			return false
		}
		text, err := os.ReadFile(notes[0])
		return err == nil && json.Unmarshal(text, &known) == nil
	})
	cores, err := age.ParseX25519Identity(known.Trial)
	if err != nil {
		t.Fatal(err)
	}
	for of, restore := range map[string][]string{"core": {"restore"}, "kms": {"kms", "restore"}, "identity": {"identity", "restore"}} {
		var files []string
		must.WaitFor(t, "a backup of "+of, func() bool {
			files, err = filepath.Glob(filepath.Join(to, of, of+"-*-full.age"))
			return err == nil && len(files) > 0
		})
		if out, err := lab.RunCombined(t, append(restore, "-verify", "-from", files[0], "-key-file", private)...); err != nil || !strings.Contains(out, "is valid") {
			t.Errorf("%s: %v: %s", of, err, out)
		}
		file, err := os.Open(files[0])
		if err != nil {
			t.Fatal(err)
		}
		o, err := backup.Open(file, t.TempDir(), cores)
		if (err == nil) != (of == "core") {
			t.Errorf("the core opens the backup of %s: %v", of, err)
		}
		if err == nil {
			err = o.Close()
		} else {
			err = nil
		}
		if err := errors.Join(err, file.Close()); err != nil {
			t.Error(err)
		}
	}

	// The status files, the metrics and doctor report all three.
	for _, data := range []string{r.DataDir, datadir.KMS(r.DataDir), datadir.Identity(r.DataDir)} {
		must.WaitFor(t, "a verified backup", func() bool {
			s, err := regular.Read(datadir.BackupState(data), to)
			return err == nil && !s.Proved.IsZero()
		})
	}
	_, metrics := r.Send(t, "GET", r.AdminURL+"/metrics", "")
	_, found, _ := lab.Run(t, "doctor", "-config", r.ConfigFile, "-data", r.DataDir)
	for _, of := range []string{"core", "kms", "identity"} {
		if !strings.Contains(metrics, `sotto_backup_proved_timestamp_seconds{place="1",service="`+of+`"} 1`) || !strings.Contains(found, "backup of "+of) {
			t.Errorf("nothing of %s in the metrics or in:\n%s", of, found)
		}
	}
	if strings.Contains(found, "none yet in") || strings.Count(found, "verified by a test restore on") != 3 {
		t.Errorf("doctor:\n%s", found)
	}

	must.Succeed(t, os.RemoveAll(filepath.Join(to, "core")))
	if _, found, _ = lab.Run(t, "doctor", "-config", r.ConfigFile, "-data", r.DataDir); !strings.Contains(found, "the destination lacks ") {
		t.Errorf("doctor misses an emptied destination:\n%s", found)
	}
}
