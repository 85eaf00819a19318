package hostsetup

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

const forwardingNote = "Media and TURN then bypass parts of this machine's firewall. `%s doctor` shows whether the kernel supports it."

// ErrForwardingUnmanaged refuses kernel forwarding for a server that the units do not run.
var ErrForwardingUnmanaged = errors.New("setting kernel forwarding needs root, and an installation that runs under the package's units; " +
	"any other uses it if it has CAP_BPF, CAP_NET_ADMIN and CAP_PERFMON")

// SetKernelForwarding runs `setup kernel-forwarding`. It leaves the restart, which interrupts
// meetings, to the operator.
func SetKernelForwarding(ctx context.Context, unit systemd.Service, on bool, configFile string, out io.Writer) error {
	if !unit.Manages(configFile) {
		return ErrForwardingUnmanaged
	}
	if report, err := config.Read(configFile, systemd.AddEnvironment(configFile, os.Environ())); err == nil && !on {
		if engine := report.Config.TURN.Engine; engine == "tcx" || engine == "xdp" {
			return fmt.Errorf("TURN cannot start without kernel forwarding while turn.engine is %q; set it to \"auto\" first", engine)
		}
	}
	if err := unit.SetKernelForwarding(ctx, on); err != nil {
		return err
	}
	const result = "Kernel forwarding is %s after `systemctl restart %s`, which interrupts this node's meetings.\n"
	if on {
		fmt.Fprintf(out, result+forwardingNote+"\n", "on", unit, unit)
	} else {
		fmt.Fprintf(out, result, "off", unit)
	}
	return nil
}

// ExamineForwarding warns if another file of the unit undoes `setup kernel-forwarding on`.
func ExamineForwarding(ctx context.Context, unit systemd.Service, configFile string) []doctor.Line {
	if !unit.Manages(configFile) {
		return nil
	}
	missing := unit.ListOverriddenCapabilities(ctx)
	if len(missing) == 0 {
		return nil
	}
	return []doctor.Line{{
		Status: doctor.Warn, Check: "kernel forwarding", Found: "on, but " + unit.Unit() + " lacks " + strings.Join(missing, ", "),
		Do: "find the file that removes capabilities with `systemctl cat " + string(unit) + "`, correct it, and restart",
	}}
}

// ConfigureForwarding reports the unit's setting, after changing it unless on is nil.
func ConfigureForwarding(ctx context.Context, unit systemd.Service, on *bool, out io.Writer) error {
	if on != nil {
		if err := unit.SetKernelForwarding(ctx, *on); err != nil {
			return err
		}
	}
	granted, err := unit.GrantsKernelForwarding(ctx)
	if granted {
		Report(out, "Forwarding", "in the kernel where possible\n"+forwardingNote, unit)
	} else if err == nil {
		Report(out, "Forwarding", "through sockets; `%s setup kernel-forwarding on` saves CPU time", unit)
	}
	return err
}
