package setup

import (
	"context"
	"errors"
	"fmt"
	"io"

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
