package appliancetest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
)

// The tools on the node's own machine reach the admin API at any address that it listens on.
func TestCtlReachesAnyAdminAddress(t *testing.T) {
	t.Parallel()
	dir := lab.TempDir(t) // shared, so that later starts find a certificate that was made for another address
	for _, listen := range []string{":0", "0.0.0.0:0", "[::]:0", "127.0.0.2:0"} {
		t.Run(listen, func(t *testing.T) {
			a := appliancelab.Start(t, lab.Config{DataDir: dir, TOML: fmt.Sprintf("server.admin_listen = %q", listen)})
			a.ExpectCtl(t, 0, "", "conferences", "list")
			a.ExpectCtl(t, 0, "", "cluster", "status")
			if out, _ := lab.RunCombined(t, "doctor", "--config", a.ConfigFile); strings.Contains(out, "not tested") {
				t.Errorf("doctor cannot reach the admin API:\n%s", out)
			}
		})
	}
}
