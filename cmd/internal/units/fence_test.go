package units

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/internal/storage/store/pgconfig"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestServicesReadTheCurrentFence(t *testing.T) {
	data := t.TempDir()
	must.Succeed(t, os.MkdirAll(filepath.Dir(locateFence(data)), 0o755), publishFence(data, pgconfig.Fence{System: "7", Database: "5", Promotion: 2}))
	if got := readFence(data).FormatEnv(); !slices.Equal(got, []string{"SOTTO_DATABASE_FENCE=7/5/2"}) {
		t.Errorf("got %q", got)
	}
	// The operator has deleted the node's fence to return to a backup.
	must.Succeed(t, Announce(data, ""))
	if got := readFence(data).FormatEnv(); got != nil {
		t.Errorf("a new appliance leaves %q", got)
	}
}
