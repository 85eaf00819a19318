package smoketest

import (
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
)

// baseTOML keeps the traffic on loopback, and keeps even root from loading eBPF programs: a single
// shard needs no steering.
const baseTOML = `
media = {public_addresses = ["127.0.0.1"], shards = 1, kernel_fan_out = false}
turn = {engine = "batch", guard = false}
`

// startAppliance starts a node whose configuration is baseTOML merged with toml.
func startAppliance(t *testing.T, toml string) *appliancelab.Appliance {
	t.Helper()
	return appliancelab.Start(t, lab.Config{TOML: baseTOML, Node: map[int]lab.NodeConfig{0: {TOML: toml}}})
}
