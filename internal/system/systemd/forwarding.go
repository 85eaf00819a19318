package systemd

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
)

// The grant is no configuration key: the appliance stores settings itself, and only root may decide this.
// The packages' postrm scripts repeat the path.
func (s Service) locateForwardingFile() string {
	return "/etc/systemd/system/" + s.Unit() + ".d/20-kernel-forwarding.conf"
}

const forwardingDropIn = `# "%s setup kernel-forwarding off" removes this file.
[Service]
AmbientCapabilities=CAP_BPF CAP_NET_ADMIN CAP_PERFMON
CapabilityBoundingSet=CAP_BPF CAP_NET_ADMIN CAP_PERFMON
`

// SetKernelForwarding grants or revokes the appliance's capabilities for eBPF, from its next start.
func (s Service) SetKernelForwarding(ctx context.Context, on bool) (err error) {
	if !on {
		err = os.RemoveAll(s.locateForwardingFile())
	} else if err = CreatePublicDir(filepath.Dir(s.locateForwardingFile())); err == nil {
		err = atomicfile.Put(s.locateForwardingFile(), fmt.Appendf(nil, forwardingDropIn, s), 0o644)
	}
	if err != nil {
		return err
	}
	if err := Control(ctx, "daemon-reload"); err != nil {
		return err
	}
	granted, err := s.GrantsKernelForwarding(ctx)
	if err == nil && granted != on {
		err = fmt.Errorf("another file sets the capabilities of %s; find it with `systemctl cat %s`, and remove those lines", s.Unit(), s)
	}
	return err
}

// GrantsKernelForwarding reports whether the appliance's unit may use eBPF.
func (s Service) GrantsKernelForwarding(ctx context.Context) (bool, error) {
	missing, err := s.listMissingCapabilities(ctx)
	return len(missing) == 0, err
}

// ListOverriddenCapabilities returns what the appliance's unit lacks although kernel forwarding is on.
func (s Service) ListOverriddenCapabilities(ctx context.Context) []string {
	if _, err := os.Stat(s.locateForwardingFile()); err != nil {
		return nil
	}
	missing, err := s.listMissingCapabilities(ctx)
	if err != nil {
		return nil
	}
	return missing
}

func (s Service) listMissingCapabilities(ctx context.Context) (missing []string, err error) {
	out, err := runTool(ctx, nil, "systemctl", "show", "--property=AmbientCapabilities,CapabilityBoundingSet", s.Unit())
	for _, name := range []string{"cap_bpf", "cap_net_admin", "cap_perfmon"} {
		if bytes.Count(out, []byte(name)) != 2 {
			missing = append(missing, strings.ToUpper(name))
		}
	}
	return missing, err
}
