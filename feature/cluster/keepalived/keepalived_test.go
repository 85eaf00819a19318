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

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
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

func TestAddressesOfBothFamilies(t *testing.T) {
	for _, prefix := range []string{"198.18.0.17/32", "2001:2::111/128"} {
		config := formatFiles(netip.MustParsePrefix(prefix).Addr(), "eth0", "/data")[2].Content
		if !strings.Contains(config, " "+prefix+"\n") || !strings.Contains(config, "virtual_router_id 17\n") {
			t.Errorf("for %s:\n%s", prefix, config)
		}
	}
	for _, addr := range []string{"fe80::1", "2001:2::1%eth0", "ff02::12", "224.0.0.18", "::"} {
		if err := Check(netip.MustParseAddr(addr)); err == nil || !strings.Contains(err.Error(), "no unicast") {
			t.Errorf("%s: %v", addr, err)
		}
	}
}
