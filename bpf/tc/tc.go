// Package tc attaches eBPF programs to network devices: through tcx, or before Linux 6.6 as filters of
// the clsact qdisc. docs/design/turn.md explains the latter.
//
// Start with [Prepare].
//
// Guarantees:
//   - However the process exits, its programs stop running. A clsact filter may remain, but it passes
//     every packet on unchanged, and the next attachment to its device removes it.
//   - No qdisc, and no filter of other software or of a running process, is replaced or removed.
package tc

import (
	"errors"
	"syscall"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/link"
)

// LoopbackIndex is the same in every network namespace.
const LoopbackIndex = 1

// NeedsClsact reports whether the kernel lacks tcx. Without CAP_NET_ADMIN it reports false. Tests replace
// it to use clsact on any kernel.
var NeedsClsact = func() bool {
	_, err := link.QueryPrograms(link.QueryOptions{Target: LoopbackIndex, Attach: ebpf.AttachTCXIngress})
	return errors.Is(err, syscall.EINVAL)
}

// Hook says where a program runs.
type Hook struct {
	Egress bool
	First  bool // before the programs that are already attached, which may end the chain
}

// Program can be attached to any number of devices.
type Program interface {
	// Attach needs only CAP_NET_ADMIN.
	Attach(device int) (Attachment, error)
	// Close follows that of the attachments. It leaves the eBPF program open, and may be called twice.
	Close() error
}

// Attachment is a program on one device.
type Attachment interface {
	// IsAttached reports false if the device is gone, or other software has detached the program.
	IsAttached() bool
	Close() error
}

// Prepare selects the kernel's mechanism for a program, which must return TC_ACT_UNSPEC for the packets
// that it leaves to others. It needs the capabilities for loading programs.
func Prepare(program *ebpf.Program, hook Hook) (Program, error) {
	if NeedsClsact() {
		return prepareClsact(program, hook)
	}
	return tcxProgram{program, hook}, nil
}

type tcxProgram struct {
	program *ebpf.Program
	hook    Hook
}

func (p tcxProgram) Attach(device int) (Attachment, error) {
	options := link.TCXOptions{Interface: device, Program: p.program, Attach: ebpf.AttachTCXIngress}
	if p.hook.Egress {
		options.Attach = ebpf.AttachTCXEgress
	}
	if p.hook.First {
		options.Anchor = link.Head()
	}
	l, err := link.AttachTCX(options)
	if err != nil {
		return nil, err
	}
	return Link{l}, nil
}

func (tcxProgram) Close() error { return nil }

// Link is a tcx or XDP link as an [Attachment].
type Link struct{ link.Link }

// IsAttached implements [Attachment].
func (l Link) IsAttached() bool {
	info, err := l.Info()
	return err == nil && (info.TCX() != nil && info.TCX().Ifindex != 0 || info.XDP() != nil && info.XDP().Ifindex != 0)
}
