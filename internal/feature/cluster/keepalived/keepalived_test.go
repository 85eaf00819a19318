package keepalived

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/sotto-edge/sotto/internal/lab/must"
	"github.com/sotto-edge/sotto/internal/lab/suite"
)

var virtual = netip.MustParseAddr("198.18.0.1")

func TestScriptFollowsReadiness(t *testing.T) {
	suite.RequireTool(t, "curl")
	var isDraining atomic.Bool
	admin := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/readyz" || isDraining.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	defer admin.Close()
	dataDir := filepath.Join(t.TempDir(), `it's $(false) "data"`)
	isReady := func() bool {
		return exec.Command("sh", "-c", formatFiles(virtual, "eth0", dataDir)[1].Content).Run() == nil
	}
	if isReady() {
		t.Error("a stopped node is ready")
	}
	must.Succeed(t, os.Mkdir(dataDir, 0o700), os.WriteFile(filepath.Join(dataDir, "node.json"), fmt.Appendf(nil, `{"url":"x","admin":%q,"media":"y"}`, admin.URL), 0o600))
	if !isReady() {
		t.Error("a running node is not ready")
	}
	if isDraining.Store(true); isReady() {
		t.Error("a draining node is ready")
	}
}

func FuzzHasNeighbor(f *testing.F) {
	for table, want := range map[string]bool{
		"IP address HW type Flags\n198.18.0.1 0x1 0x2 02:00:00:00:00:01 * eth0\n": true,
		"198.18.0.1 0x1 0x0 00:00:00:00:00:00 * eth0\n198.18.0.10 0x1 0x2":        false,
	} {
		if f.Add(table); hasNeighbor(table, virtual) != want {
			f.Errorf("%q: want %t", table, want)
		}
	}
	f.Fuzz(func(t *testing.T, table string) {
		if hasNeighbor(table, virtual) && !strings.Contains(table, virtual.String()) {
			t.Errorf("found in %q", table)
		}
	})
}
