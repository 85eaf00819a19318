package systemd

import (
	"bytes"
	"context"
)

// The unit of the package sotto-turn, and its configuration file.
const (
	RelayUnit       = "sotto-turn.service"
	RelayConfigFile = "/etc/sotto-turn/sotto-turn.toml"
)

// ReadProperty returns a property of a unit, or "" if it cannot be read.
func ReadProperty(ctx context.Context, unit, name string) string {
	value, _ := runTool(ctx, nil, "systemctl", "show", "--value", "--property="+name, unit)
	return string(bytes.TrimSpace(value))
}
