package systemd

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// Service is the unit of a server program. Both have this name.
type Service string

// The services of the three packages.
const (
	Appliance Service = "sotto"
	Edge      Service = "sotto-edge"
	Relay     Service = "sotto-turn"
)

// Unit returns the name of the unit.
func (s Service) Unit() string { return string(s) + ".service" }

// Manages reports whether the unit is installed, reads this configuration file, and can be controlled by
// this process.
func (s Service) Manages(configFile string) bool {
	if s == Appliance {
		return Manages(configFile)
	}
	return os.Geteuid() == 0 && filepath.IsAbs(configFile) && IsBooted() &&
		slices.Contains(strings.Fields(ReadProperty(context.Background(), s.Unit(), "ExecStart")), filepath.Clean(configFile))
}

// IsActive reports whether the server is running.
func (s Service) IsActive(ctx context.Context) bool {
	return Control(ctx, "is-active", s.Unit()) == nil
}

// IsStarted reports whether the server is running, or systemd is trying to start it again after a failure.
func (s Service) IsStarted(ctx context.Context) bool {
	return !slices.Contains([]string{"", "inactive", "failed"}, ReadProperty(ctx, s.Unit(), "ActiveState"))
}

// Restart starts or restarts the server. An error has the end of its log, because systemctl does not give
// the cause.
func (s Service) Restart(ctx context.Context) error {
	since := fmt.Sprint("--since=@", time.Now().Unix())
	err := Control(ctx, "restart", s.Unit())
	if err == nil {
		return nil
	}
	_, _ = runTool(ctx, nil, "journalctl", "--sync") // at worst, the last line is missing
	if journal, _ := runTool(ctx, nil, "journalctl", "--quiet", "--output=cat", since, "--identifier="+string(s)); len(journal) > 0 {
		return fmt.Errorf("%s did not start:\n%s", s, bytes.TrimSpace(journal))
	}
	return err
}

// ReadFailure returns an error with the server's last log line if its unit's last run has failed.
func (s Service) ReadFailure(ctx context.Context) error {
	result, err := runTool(ctx, nil, "systemctl", "show", "--value", "--property=Result", s.Unit())
	if err != nil || string(bytes.TrimSpace(result)) == "success" {
		return err
	}
	line, _ := runTool(ctx, nil, "journalctl", "--no-pager", "--output=cat", "--boot", "--lines=1", "--identifier="+string(s))
	return fmt.Errorf("%s has failed (%s): %s", s.Unit(), bytes.TrimSpace(result), bytes.TrimSpace(line))
}
