package main

import (
	"fmt"

	"github.com/sotto-edge/sotto/bench/internal/target"
	"github.com/sotto-edge/sotto/bench/sfu"
)

// Limits beyond which a run does not compare like with like.
const (
	minLoadReached = 0.95
	minDelivered   = 0.99
	minKernelShare = 0.9 // a flow sends one packet a second through the socket
	maxBusyShare   = 0.9 // of a thread, or of the machine
	maxOtherShare  = 0.2 // of the machine
)

// listWarnings returns the reasons to distrust a run.
func (t *table) listWarnings(server string, r *sfu.Result) []string {
	var list []string
	warnIf := func(condition bool, format string, ratio float64) {
		if condition {
			list = append(list, fmt.Sprintf(format, 100*ratio))
		}
	}
	machine := (r.ServerCPURatio + r.StandbyCPURatio + r.LoadCPURatio + r.OthersCPURatio) / float64(max(1, r.Machine.Cores))
	others := r.OthersCPURatio / float64(max(1, r.Machine.Cores))
	wantsKernel := t.privileged && (server == target.Sotto || server == protected || server == release) && r.PacketsSent > 0 && r.Scenario != "tcp"
	warnIf(r.LoadReachedRatio > 0 && r.LoadReachedRatio < minLoadReached, "only %.0f %% of the requested load was achieved", r.LoadReachedRatio)
	warnIf(r.ForwardedRatio >= 0 && r.ForwardedRatio < minDelivered, "only %.1f %% of the packets were delivered", r.ForwardedRatio)
	warnIf(r.BusiestThreadRatio > maxBusyShare, "the server was saturated: one thread used %.0f %% of a core", r.BusiestThreadRatio)
	warnIf(machine > maxBusyShare, "the machine was saturated: its cores were %.0f %% busy", machine)
	warnIf(others > maxOtherShare, "other work used %.0f %% of the machine", others)
	warnIf(wantsKernel && r.KernelRatio < minKernelShare, "only %.0f %% of the packets took the kernel path", r.KernelRatio)
	warnIf(server == sockets && r.KernelRatio > 0, "%.0f %% of the packets took the kernel path", r.KernelRatio)
	return list
}

// collectWarnings returns the warnings of all of a server's runs under one load.
func (t *table) collectWarnings(s scenario, server string) []string {
	var list []string
	for i, r := range t.cells[cell{s.name, server}] {
		for _, warning := range t.listWarnings(server, r) {
			list = append(list, fmt.Sprintf("%s, %s, run %d: %s", s.name, server, i+1, warning))
		}
	}
	return list
}
