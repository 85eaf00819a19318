package units

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/sotto-edge/sotto/internal/storage/store/pgconfig"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestServicesReadTheCurrentFence(t *testing.T) {
	data := t.TempDir()
	must.Succeed(t, os.MkdirAll(filepath.Dir(locateFence(data)), 0o755), publishFence(data, pgconfig.Fence{System: "7", Database: "5", Promotion: 2}))
	const prefix = "SOTTO_DATABASE_FENCE=7/5/"
	for inSpec, want := range map[string]string{"A=b": prefix + "2", prefix + "1": prefix + "2", prefix + "3": prefix + "3"} {
		if got := addCurrentFence(Spec{DataDir: data, Env: []string{inSpec}}); got[len(got)-1] != want {
			t.Errorf("with %s in the spec: %q", inSpec, got)
		}
	}
	// The operator has deleted the node's fence to return to a backup.
	must.Succeed(t, Announce(data, ""))
	if got := readFence(data).FormatEnv(); got != nil {
		t.Errorf("a new appliance leaves %q", got)
	}
}
