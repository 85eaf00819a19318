package tc

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/cilium/ebpf"
	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/internal/net/netlink"
)

// restoreInterval is how often a filter is checked. Traffic shapers delete a device's qdiscs, and with
// them all filters. Reacting to the notification instead would race with their next command.
const restoreInterval = 5 * time.Second

// maxPriority ends the search for a priority that no other classifier or protocol occupies.
const maxPriority = 256

type clsactProgram struct {
	*lease
	hook Hook
}

func prepareClsact(program *ebpf.Program, hook Hook) (Program, error) {
	l, err := acquireLease(program)
	if err != nil {
		return nil, fmt.Errorf("prepare clsact filter: %w", err)
	}
	return clsactProgram{l, hook}, nil
}

// clsactAttachment keeps one filter on a device.
type clsactAttachment struct {
	program   clsactProgram
	device    device
	closing   chan struct{}
	restoring sync.WaitGroup
}

func (p clsactProgram) Attach(index int) (Attachment, error) {
	conn, err := netlink.Dial(unix.NETLINK_ROUTE)
	if err != nil {
		return nil, err
	}
	a := &clsactAttachment{program: p, device: device{conn, int32(index)}, closing: make(chan struct{})}
	if err := a.install(); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	_ = a.device.deleteFilters(hasLapsed) // one that remains does no harm
	a.restoring.Go(a.restoreUntilClosed)
	return a, nil
}

func (a *clsactAttachment) install() error {
	hook := a.program.hook
	kind, err := a.device.ensureQdisc()
	if err != nil {
		return fmt.Errorf("add clsact qdisc (kernel module sch_ingress): %w", err)
	}
	f := filter{parent: parentIngress, priority: 2, name: a.program.name}
	if hook.Egress {
		if kind != "clsact" { // it would accept the filter, and run it on ingress
			return fmt.Errorf("the device's %s qdisc has no egress hook; replace it with clsact", kind)
		}
		f.parent = parentEgress
	}
	if hook.First {
		f.priority = 1 // within a priority, the newest filter runs first
	}
	for ; f.priority <= maxPriority; f.priority++ {
		if err = a.device.addFilter(f, a.program.entry.FD()); !errors.Is(err, unix.EINVAL) {
			break
		}
	}
	if err != nil {
		return fmt.Errorf("add clsact filter (kernel module cls_bpf): %w", err)
	}
	return nil
}

func (a *clsactAttachment) restoreUntilClosed() {
	for {
		select {
		case <-a.closing:
			return
		case <-time.After(restoreInterval):
			if !a.IsAttached() {
				_ = a.install() // the device may be gone
			}
		}
	}
}

func (a *clsactAttachment) IsAttached() bool {
	filters, err := a.device.listFilters()
	// An error proves nothing, and must not lead to a second filter.
	return err != nil || slices.ContainsFunc(filters, func(f filter) bool { return f.name == a.program.name })
}

// Close leaves the qdisc, because other software may be about to use it.
func (a *clsactAttachment) Close() error {
	close(a.closing)
	a.restoring.Wait()
	return errors.Join(a.device.deleteFilters(func(name string) bool { return name == a.program.name }), a.device.conn.Close())
}
