package supervisor

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestCrashesOfEarlierBootAreIgnored(t *testing.T) {
	data, kms := t.TempDir(), run.ChildState{Name: "kms"}
	file := runRecordFile(data, kms.Name)
	must.Succeed(t, os.MkdirAll(filepath.Dir(file), 0o700))
	for range 2 {
		RecordUnitStart(data, kms.Name)("disk full")
	}
	if got := addUnitCrashes(kms, data).Crashes; got.Cause != "disk full" {
		t.Errorf("in the same boot: %+v", got)
	}
	must.Succeed(t, os.WriteFile(file, []byte(strings.Replace(string(must.Get(os.ReadFile(file))(t)), readBootID(), "earlier", 1)), 0o600))
	if got := addUnitCrashes(kms, data).Crashes; got.Count != 0 {
		t.Errorf("after a reboot: %+v", got)
	}
}
