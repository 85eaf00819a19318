package systemd

import (
	"bytes"
	"context"
	"fmt"
	"time"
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

// RestartRelay starts or restarts the relay. An error has the end of its log, because systemctl does not
// give the cause.
func RestartRelay(ctx context.Context) error {
	since := fmt.Sprint("--since=@", time.Now().Unix())
	err := Control(ctx, "restart", RelayUnit)
	if err == nil {
		return nil
	}
	_, _ = runTool(ctx, nil, "journalctl", "--sync") // at worst, the last line is missing
	if journal, _ := runTool(ctx, nil, "journalctl", "--quiet", "--output=cat", since, "--identifier=sotto-turn"); len(journal) > 0 {
		return fmt.Errorf("the relay did not start:\n%s", bytes.TrimSpace(journal))
	}
	return err
}
