package upgrade

import (
	"context"
	"fmt"
	"os/exec"
	"strings"
	"time"

	process "github.com/sotto-edge/sotto/control/upgrade"
	"github.com/sotto-edge/sotto/internal/version"
)

const versionCommandTimeout = 10 * time.Second

// CheckPredecessor refuses to succeed a process whose version is too old or unknown. Call it before the
// database is migrated. readMetric returns the version in the predecessor's metrics, or "".
func CheckPredecessor(ctx context.Context, p *process.Process, readMetric func() string) error {
	predecessor := p.Predecessor()
	if predecessor == nil {
		return nil
	}
	running := predecessor.Settings[inheritedVersion]
	if running == "" { // releases up to 1.2.0 do not pass it on
		running = readProcessVersion(ctx, predecessor.FindPID())
	}
	if running == "" {
		running = readMetric()
	}
	return checkPredecessorVersion(running)
}

func checkPredecessorVersion(running string) error {
	switch {
	case running == "":
		return fmt.Errorf("the running server does not report its version, so it may be older than %s: "+
			"try again when /metrics answers on server.admin_listen, or restart the server with the new version", version.OldestSupported)
	case !version.IsSupported(running):
		return fmt.Errorf("version %s is too old for an upgrade in place: upgrade it to %s first, or restart the server if it is not in a cluster", running, version.OldestSupported)
	}
	return nil
}

// readProcessVersion runs a process's executable, even if that has been replaced on the disk. It returns
// "" on failure, as when the kernel hides the executable of a process that has file capabilities.
func readProcessVersion(ctx context.Context, pid int) string {
	ctx, cancel := context.WithTimeout(ctx, versionCommandTimeout)
	defer cancel()
	out, err := exec.CommandContext(ctx, fmt.Sprintf("/proc/%d/exe", pid), "version").Output()
	if fields := strings.Fields(string(out)); err == nil && len(fields) > 1 && version.IsValid(fields[1]) {
		return fields[1]
	}
	return ""
}
