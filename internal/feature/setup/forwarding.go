package setup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

const forwardingNote = "Media and TURN then bypass parts of this machine's firewall. `sotto doctor` shows whether the kernel supports it."

var errForwardingUnmanaged = errors.New("setting kernel forwarding needs root, and an installation that runs under the package's units; " +
	"any other uses it if it has CAP_BPF, CAP_NET_ADMIN and CAP_PERFMON")

// SetKernelForwarding runs `sotto setup kernel-forwarding`. It leaves the restart, which interrupts
// meetings, to the operator.
func SetKernelForwarding(ctx context.Context, on bool, configFile string, out io.Writer) error {
	if !systemd.Manages(configFile) {
		return errForwardingUnmanaged
	}
	if report, err := config.Read(configFile, systemd.AddEnvironment(configFile, os.Environ())); err == nil && !on {
		if engine := report.Config.TURN.Engine; engine == "tcx" || engine == "xdp" {
			return fmt.Errorf("TURN cannot start without kernel forwarding while turn.engine is %q; set it to \"auto\" first", engine)
		}
	}
	if err := systemd.SetKernelForwarding(ctx, on); err != nil {
		return err
	}
	const result = "Kernel forwarding is %s after `systemctl restart sotto`, which interrupts this node's meetings.\n"
	if on {
		fmt.Fprintf(out, result+forwardingNote+"\n", "on")
	} else {
		fmt.Fprintf(out, result, "off")
	}
	return nil
}

// ExamineForwarding warns if another file of the unit undoes `sotto setup kernel-forwarding on`.
func ExamineForwarding(ctx context.Context, configFile string) []doctor.Line {
	if !systemd.Manages(configFile) {
		return nil
	}
	missing := systemd.ListOverriddenCapabilities(ctx)
	if len(missing) == 0 {
		return nil
	}
	return []doctor.Line{{
		Status: doctor.Warn, Check: "kernel forwarding", Found: "on, but sotto.service lacks " + strings.Join(missing, ", "),
		Do: "find the file that removes capabilities with `systemctl cat sotto`, correct it, and restart",
	}}
}

// configureForwarding keeps the unit's present setting unless a flag names one.
func (in installer) configureForwarding(ctx context.Context) error {
	p := in.plan
	if !p.managed {
		return nil
	}
	if p.KernelForwarding != nil {
		if err := systemd.SetKernelForwarding(ctx, *p.KernelForwarding); err != nil {
			return err
		}
	}
	granted, err := systemd.GrantsKernelForwarding(ctx)
	if granted {
		p.report("Forwarding", "in the kernel where possible\n"+forwardingNote)
	} else if err == nil {
		p.report("Forwarding", "through sockets; `sotto setup kernel-forwarding on` saves CPU time")
	}
	return err
}
