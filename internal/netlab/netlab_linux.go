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
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/internal/ethtool"
)

// Namespace is a network of its own.
type Namespace struct {
	t    testing.TB
	work chan func()
	tid  int
}

// New makes a namespace with a loopback device.
func New(t testing.TB) *Namespace {
	t.Helper()
	n := &Namespace{t: t, work: make(chan func())}
	made, gone := make(chan error), make(chan struct{})
	go func() {
		defer close(gone)
		runtime.LockOSThread() // for good: the thread ends with the goroutine
		n.tid = unix.Gettid()
		made <- unix.Unshare(unix.CLONE_NEWNET)
		for f := range n.work {
			f()
		}
	}()
	if err := <-made; err != nil {
		close(n.work)
		if errors.Is(err, unix.EPERM) {
			t.Skip("needs CAP_SYS_ADMIN for network namespaces")
		}
		t.Fatal(err)
	}
	t.Cleanup(func() { close(n.work); <-gone })
	n.IP("link set lo up")
	return n
}

// Do runs f inside and waits for it. Sockets opened and processes started by f are inside for good.
func (n *Namespace) Do(f func()) {
	done := make(chan struct{})
	n.work <- func() { defer close(done); f() }
	<-done
}

// IP runs ip (iproute2) inside.
func (n *Namespace) IP(args string) {
	n.t.Helper()
	n.Do(func() {
		if out, err := exec.Command("ip", strings.Fields(args)...).CombinedOutput(); err != nil {
			n.t.Errorf("ip %s: %v: %s", args, err, out)
		}
	})
	if n.t.Failed() {
		n.t.FailNow()
	}
}

// End is one end of a line: an interface of that name with these addresses, as 198.18.1.1/24.
type End struct {
	*Namespace
	Device    string
	Addresses []string
}

// Join draws a line (a veth pair). Senders fill in checksums, as they are on a wire.
func Join(a, b End) {
	a.t.Helper()
	a.IP("link add " + a.Device + " type veth peer name " + b.Device + " netns " + strconv.Itoa(b.tid))
	for _, end := range []End{a, b} {
		for _, addr := range end.Addresses {
			if strings.Contains(addr, ":") {
				addr += " nodad" // usable at once
			}
			end.IP("addr add " + addr + " dev " + end.Device)
		}
		end.IP("link set " + end.Device + " up")
		end.Set(end.Device, ethtool.Checksums, false)
	}
}

// Set turns a feature of a device on or off.
func (n *Namespace) Set(device string, f ethtool.Feature, on bool) {
	n.t.Helper()
	n.Do(func() {
		if err := ethtool.Set(device, f, on); err != nil {
			n.t.Error(err)
		}
	})
}
