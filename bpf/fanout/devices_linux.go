package fanout

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/bpf/tc"
	"github.com/sotto-edge/sotto/internal/net/netlink"
)

// plainKinds are the kinds of Ethernet devices that do not route a frame again; hardware has no kind.
// A tunnel would apply the trigger's route and conntrack entry to the program's packets.
var plainKinds = []string{"", "bond", "bridge", "macvlan", "team", "tun", "veth", "vlan"}

// devices keeps the sampling and ICMP programs on the Ethernet devices that have an address.
type devices struct {
	icmp, sample tc.Program

	mu       sync.Mutex
	attached map[int]attachment // by interface index
	failure  error              // of the last reconciliation
}

type attachment struct {
	name         string
	icmp, sample tc.Attachment
}

func (a attachment) close() error { return errors.Join(a.sample.Close(), a.icmp.Close()) }

func (d *devices) reconcile() {
	d.mu.Lock()
	defer d.mu.Unlock()
	wanted, err := findDevices()
	if d.failure = err; err != nil {
		return
	}
	if d.attached == nil {
		d.attached = map[int]attachment{}
	}
	for index, a := range d.attached {
		if wanted[index] != a.name {
			_ = a.close() // the device may be gone
			delete(d.attached, index)
		}
	}
	for index, name := range wanted {
		if _, ok := d.attached[index]; ok {
			continue
		}
		if err := d.attach(index, name); err != nil {
			d.failure = fmt.Errorf("attach to %s: %w", name, err)
		}
	}
}

func (d *devices) attach(index int, name string) error {
	icmp, err := d.icmp.Attach(index)
	if err != nil {
		return err
	}
	sample, err := d.sample.Attach(index)
	if err != nil {
		return errors.Join(err, icmp.Close())
	}
	d.attached[index] = attachment{name, icmp, sample}
	return nil
}

func (d *devices) list() (names []string, _ error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, a := range d.attached {
		names = append(names, a.name)
	}
	slices.Sort(names)
	return names, d.failure
}

func (d *devices) close() (err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, a := range d.attached {
		err = errors.Join(err, a.close())
	}
	d.attached = nil
	return err
}

// findDevices returns the names of the plain Ethernet devices with an address of global scope.
func findDevices() (map[int]string, error) {
	addresses, err := dumpTable(unix.RTM_GETADDR)
	if err != nil {
		return nil, fmt.Errorf("list addresses: %w", err)
	}
	addressed := map[uint32]bool{}
	for _, m := range addresses {
		if len(m.Data) >= unix.SizeofIfAddrmsg && m.Data[3] == unix.RT_SCOPE_UNIVERSE {
			addressed[binary.NativeEndian.Uint32(m.Data[4:])] = true
		}
	}
	links, err := dumpTable(unix.RTM_GETLINK)
	if err != nil {
		return nil, fmt.Errorf("list devices: %w", err)
	}
	names := map[int]string{}
	for _, m := range links {
		if len(m.Data) < unix.SizeofIfInfomsg || binary.NativeEndian.Uint16(m.Data[2:]) != unix.ARPHRD_ETHER {
			continue
		}
		index, attributes := binary.NativeEndian.Uint32(m.Data[4:]), m.Data[unix.SizeofIfInfomsg:]
		kind := netlink.FindAttribute(netlink.FindAttribute(attributes, unix.IFLA_LINKINFO), unix.IFLA_INFO_KIND)
		if addressed[index] && slices.Contains(plainKinds, unix.ByteSliceToString(kind)) {
			names[int(index)] = unix.ByteSliceToString(netlink.FindAttribute(attributes, unix.IFLA_IFNAME))
		}
	}
	return names, nil
}

func dumpTable(request int) ([]syscall.NetlinkMessage, error) {
	b, err := syscall.NetlinkRIB(request, unix.AF_UNSPEC)
	if err != nil {
		return nil, err
	}
	return syscall.ParseNetlinkMessage(b)
}
