package appliancetest

import (
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
)

func TestConfigCheckFindsPortsOfServices(t *testing.T) {
	t.Parallel()
	for config, want := range map[string]string{
		"identity.listen = ':8445'":                "warning: identity.listen: TCP port 8445 is also that of cluster.listen",
		"messaging.gateway_listen = ':8444'":       "messaging.gateway_listen: TCP port 8444 is also that of server.admin_listen",
		"sip = {enabled = true, listen = ':8443'}": "sip.listen: TCP port 8443 is also that of server.listen",
	} {
		out, err := lab.RunCombined(t, "config", "check", "--data", lab.TempDir(t), lab.WriteFile(t, "sotto.toml", config))
		if !strings.Contains(out, want) || (err == nil) != strings.HasPrefix(want, "warning") {
			t.Errorf("%s: %v, want %q:\n%s", config, err, want, out)
		}
	}
}
