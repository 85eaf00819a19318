// Package netlab builds multi-host test networks from network namespaces and veth pairs.
//
// Create namespaces with [New] and connect them with [Join]. Use addresses from 198.18.0.0/15 and
// 2001:db8::/32.
//
// Guarantees:
//   - A namespace belongs to one thread and is removed with its test, however the test ends.
//   - Without the required capability, the test is skipped with a message.
package netlab

import (
	"errors"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/internal/net/ethtool"
	"github.com/sotto-edge/sotto/test/lab/netns"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// Namespace is a network of its own.
type Namespace struct {
	t       testing.TB
	machine *netns.Machine
}

// New makes a namespace with a loopback device.
func New(t testing.TB) *Namespace {
	t.Helper()
	suite.SkipIfShort(t)
	machine, err := netns.NewMachine()
	if errors.Is(err, unix.EPERM) {
		suite.RequireKernel(t, "network namespaces", err)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(machine.Close)
	return &Namespace{t: t, machine: machine}
}

// Do runs f inside and waits for it. Sockets opened and processes started by f are inside for good.
func (n *Namespace) Do(f func()) { n.machine.Do(f) }

// IP runs ip (iproute2) inside.
func (n *Namespace) IP(args string) {
	n.t.Helper()
	if err := n.machine.IP(args); err != nil {
		n.t.Fatal(err)
	}
}

// End is one end of a line: an interface of that name with these addresses, as 198.18.1.1/24.
type End struct {
	*Namespace
	Device    string
	Addresses []string
}

func (e End) toNetns() netns.End {
	return netns.End{Machine: e.machine, Device: e.Device, Addresses: e.Addresses}
}

// Join draws a line (a veth pair). Senders fill in checksums, as they are on a wire.
func Join(a, b End) {
	a.t.Helper()
	if err := netns.Join(a.toNetns(), b.toNetns(), true); err != nil {
		a.t.Fatal(err)
	}
}

// Set turns a feature of a device on or off.
func (n *Namespace) Set(device string, f ethtool.Feature, on bool) {
	n.t.Helper()
	if err := n.machine.Set(device, f, on); err != nil {
		n.t.Error(err)
	}
}
