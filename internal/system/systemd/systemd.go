// Package systemd controls the units of an installed Sotto, and knows their configuration file and
// their encrypted credentials. Call [Manages] first.
package systemd

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// IsBooted reports whether systemd is the service manager, as sd_booted(3) does.
func IsBooted() bool {
	_, err := os.Stat("/run/systemd/system")
	return err == nil
}

// Manages reports whether the units are installed, read this configuration file, and can be
// controlled by this process.
func Manages(configFile string) bool {
	return os.Geteuid() == 0 && filepath.Clean(configFile) == ConfigFile && IsBooted() &&
		Control(context.Background(), "cat", "sotto-prepare.service") == nil
}

// Control runs systemctl.
func Control(ctx context.Context, args ...string) error {
	_, err := runTool(ctx, nil, "systemctl", args...)
	return err
}

// Prepare creates the directories of the appliance and its services, and starts none of them.
func Prepare(ctx context.Context) error {
	return addJournal(ctx, Control(ctx, "start", "sotto-prepare.service"))
}

// Start enables the appliance, and starts or restarts it with its services. The services may not be
// ready when it returns.
func Start(ctx context.Context) error {
	if err := Control(ctx, "enable", "sotto.service"); err != nil {
		return err
	}
	return addJournal(ctx, Control(ctx, "restart", "sotto.service"))
}

// Stop stops the appliance and its services, and waits for all of them.
func Stop(ctx context.Context) error { return Control(ctx, "stop", "sotto.service", "sotto@*.service") }

// StopUnlessActive calls [Stop] unless the appliance is serving. After a failed start, systemd retries the
// units indefinitely, and each attempt may lock or initialize a data directory.
func StopUnlessActive(ctx context.Context) error {
	if Control(ctx, "is-active", "sotto.service") == nil {
		return nil
	}
	return Stop(ctx)
}

// addJournal appends the end of the log to an error, because systemctl does not give the cause.
func addJournal(ctx context.Context, err error) error {
	if err == nil {
		return nil
	}
	journal, _ := runTool(ctx, nil, "journalctl", "--no-pager", "--output=cat", "--boot", "--lines=5", "--identifier=sotto", "--identifier=sotto-prepare")
	return fmt.Errorf("%w\n%s", err, bytes.TrimSpace(journal))
}

// runTool returns the standard output of a program. An error includes its standard error.
func runTool(ctx context.Context, input []byte, name string, args ...string) ([]byte, error) {
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Stdin, cmd.Stderr, cmd.SysProcAttr = bytes.NewReader(input), &stderr, selectToolUser()
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w: %s", name, strings.Join(args, " "), err, bytes.TrimSpace(stderr.Bytes()))
	}
	return out, nil
}
