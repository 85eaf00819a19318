package config

import "github.com/pelletier/go-toml/v2"

// TURNMachineKeys are the keys of [turn] that describe one machine. Relays neither copy nor compare them.
var TURNMachineKeys = []string{
	"engine", "guard", "relay_addresses", "nat_discovery_port", "alternate_servers", "tls_alternate_servers", "floating_address", "standby_for",
}

// ListValues returns the keys of [turn] with their values.
func (t TURN) ListValues() (values map[string]any) {
	text, _ := toml.Marshal(t) // cannot fail for this type, and neither can reading it
	_ = toml.Unmarshal(text, &values)
	return values
}
