//go:build linux

package clustertest

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// checkNamedTokenAcrossNodes creates a token on one node and uses it on another, for a meeting of two
// participants that a third node owns.
func checkNamedTokenAcrossNodes(t *testing.T, issuer, entry *lab.Node, room string) {
	file := filepath.Join(t.TempDir(), "token")
	must.Succeed(t, os.WriteFile(file, []byte(ctl(t, issuer, "admin-tokens", "create", "backend", "--role=integration")), 0o600))
	ctl(t, entry, "--token", file, "encryption", "set", room, "off")
	var log struct{ Activity []admin.Deed }
	must.Succeed(t, entry.Admin(must.Context(t), http.MethodGet, "/activity?actor=token:backend", nil, &log))
	if len(log.Activity) != 1 || log.Activity[0].Event != "set-encryption" || log.Activity[0].Outcome != "done" {
		t.Errorf("activity: %+v", log.Activity)
	}
	ctl(t, issuer, "admin-tokens", "revoke", "backend")
	if _, err := entry.Ctl(must.Context(t), "--token", file, "conferences"); err == nil || !strings.Contains(err.Error(), "invalid admin token") {
		t.Errorf("after the revocation: %v", err)
	}

	var health adminops.Health
	must.Succeed(t, entry.Admin(must.Context(t), http.MethodGet, "/health", nil, &health))
	if len(health.Nodes) != 3 || health.Nodes[0].Node != entry.Name || len(health.Unreachable) != 0 {
		t.Errorf("health: %+v", health)
	}
	must.Eventually(t, func() error {
		var quality adminops.Quality
		must.Succeed(t, entry.Admin(must.Context(t), http.MethodGet, "/conferences/"+room+"/quality", nil, &quality))
		if len(quality.Participants) != 2 || quality.Participants[0].UplinkBitrate == 0 || quality.Participants[1].DownlinkBitrate == 0 {
			return fmt.Errorf("quality: %+v", quality)
		}
		return nil
	})
}
