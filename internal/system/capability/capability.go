// Package capability reduces the Linux capabilities of the process; see capabilities(7). A server calls
// [Limit] once it has started.
//
// Guarantees:
//   - A change applies to every thread, and never adds to the permitted set.
//   - After a change, a program that an unprivileged user's process starts inherits at most [Files] and
//     [LockedMemory], unless [Pass] names more.
//   - The bounding set stays. A program that root starts, or that has file capabilities, regains them,
//     and must limit itself.
package capability

import (
	"log/slog"
	"net"
	"strconv"
)

// Set is a bit mask of capabilities, as in /proc/PID/status.
type Set uint64

// From linux/capability.h.
const (
	chown         Set = 1 << 0
	dacOverride   Set = 1 << 1
	dacReadSearch Set = 1 << 2
	fowner        Set = 1 << 3
	fsetid        Set = 1 << 4
	kill          Set = 1 << 5
	setgid        Set = 1 << 6
	setuid        Set = 1 << 7
	netBind       Set = 1 << 10
	netAdmin      Set = 1 << 12
	ipcLock       Set = 1 << 14
	sysAdmin      Set = 1 << 21
	sysNice       Set = 1 << 23
	setfcap       Set = 1 << 31
	perfmon       Set = 1 << 38
	bpf           Set = 1 << 39
)

// The capabilities by purpose.
const (
	// LowPorts binds ports below 1024.
	LowPorts = netBind
	// Network queries conntrack and IPsec policies, refreshes neighbors, and exceeds the limits of socket buffers.
	Network = netAdmin
	// Files opens the files of other users, such as a certificate.
	Files = dacOverride | dacReadSearch
	// LockedMemory keeps keys out of swap beyond RLIMIT_MEMLOCK.
	LockedMemory = ipcLock
	// Users runs and controls child processes as other users, and gives them their files.
	Users = chown | fowner | fsetid | kill | setgid | setuid | sysNice
	// Updates copies the file capabilities of the executable to a new version.
	Updates = setfcap
	// KernelForwarding is what an operator grants for the eBPF programs.
	KernelForwarding = bpf | netAdmin | perfmon
	// All is every capability.
	All = ^Set(0)
)

// KernelForwardingRemedy tells an operator how to grant [KernelForwarding].
const KernelForwardingRemedy = "run `sotto setup kernel-forwarding on`, set core.kernelForwarding in the Helm chart, " +
	"or grant CAP_BPF, CAP_NET_ADMIN and CAP_PERFMON (in the image, with the entry point sotto-with-ebpf)"

// Limit keeps the capabilities in active, suspends those in reserved until a later call activates them,
// and drops all others for good. A failure is only logged, because the process can still do its work.
func Limit(active, reserved Set, log *slog.Logger) {
	if err := limitThreads(active, reserved); err != nil {
		log.Warn("cannot drop capabilities", "err", err)
	}
}

// CanSwitchUser reports whether the set lets a process start another as a different user.
func (s Set) CanSwitchUser() bool { return s&(setuid|setgid) == setuid|setgid }

// CanForwardInKernel reports whether the set has [KernelForwarding], or SYS_ADMIN for BPF and PERFMON.
func (s Set) CanForwardInKernel() bool {
	return s&KernelForwarding == KernelForwarding || s&(sysAdmin|netAdmin) == sysAdmin|netAdmin
}

// ExceedsLimit reports whether a process has capabilities that no server keeps after [Limit].
func ExceedsLimit(effective, permitted Set) bool {
	const active = LowPorts | Network | Files | LockedMemory | Users | Updates | bpf | sysAdmin
	return effective&^active != 0 || permitted&^(active|perfmon) != 0
}

// SelectForListening returns what binding the addresses needs. It ignores those that are not HOST:PORT.
func SelectForListening(addresses ...string) Set {
	for _, address := range addresses {
		_, text, _ := net.SplitHostPort(address)
		if port, _ := strconv.Atoi(text); port > 0 && port < 1024 {
			return LowPorts
		}
	}
	return 0
}
