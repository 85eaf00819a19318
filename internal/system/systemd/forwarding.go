package systemd

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
)

// The grant is no configuration key: the appliance stores settings itself, and only root may decide this.
// The package's postrm repeats the path.
const (
	forwardingFile   = "/etc/systemd/system/sotto.service.d/20-kernel-forwarding.conf"
	forwardingDropIn = `# "sotto setup kernel-forwarding off" removes this file.
[Service]
AmbientCapabilities=CAP_BPF CAP_NET_ADMIN CAP_PERFMON
CapabilityBoundingSet=CAP_BPF CAP_NET_ADMIN CAP_PERFMON
`
)

// SetKernelForwarding grants or revokes the appliance's capabilities for eBPF, from its next start.
func SetKernelForwarding(ctx context.Context, on bool) (err error) {
	if !on {
		err = os.RemoveAll(forwardingFile)
	} else if err = CreatePublicDir(filepath.Dir(forwardingFile)); err == nil {
		err = atomicfile.Put(forwardingFile, []byte(forwardingDropIn), 0o644)
	}
	if err != nil {
		return err
	}
	if err := Control(ctx, "daemon-reload"); err != nil {
		return err
	}
	granted, err := GrantsKernelForwarding(ctx)
	if err == nil && granted != on {
		err = errors.New("another file sets the capabilities of sotto.service; find it with `systemctl cat sotto`, and remove those lines")
	}
	return err
}

// GrantsKernelForwarding reports whether the appliance's unit may use eBPF.
func GrantsKernelForwarding(ctx context.Context) (bool, error) {
	missing, err := listMissingCapabilities(ctx)
	return len(missing) == 0, err
}

// ListOverriddenCapabilities returns what the appliance's unit lacks although kernel forwarding is on.
func ListOverriddenCapabilities(ctx context.Context) []string {
	if _, err := os.Stat(forwardingFile); err != nil {
		return nil
	}
	missing, err := listMissingCapabilities(ctx)
	if err != nil {
		return nil
	}
	return missing
}

func listMissingCapabilities(ctx context.Context) (missing []string, err error) {
	out, err := runTool(ctx, nil, "systemctl", "show", "--property=AmbientCapabilities,CapabilityBoundingSet", "sotto.service")
	for _, name := range []string{"cap_bpf", "cap_net_admin", "cap_perfmon"} {
		if bytes.Count(out, []byte(name)) != 2 {
			missing = append(missing, strings.ToUpper(name))
		}
	}
	return missing, err
}
