package relay

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/bpf"
	"github.com/sotto-edge/sotto/internal/net/netlink"
)

// hop is a neighbour at an interface.
type hop struct {
	at   uint32
	addr netip.Addr
}

// neighbours tells XDP the hardware addresses of those that flows are handed to: it has nobody to ask. The kernel's own table says them,
// and is asked again whenever it says that one has changed. As long as one is not known, or not sure, XDP leaves its packets to the tcx
// program, by which the kernel looks for it.
type neighbours struct {
	kernel *bpf.Relay
	routes *routes
	family *netlink.Conn // generic netlink
	netdev uint16        // the family of what network devices can do; 0: the kernel has none, and nothing is known to take frames

	rows map[hop]uint32
	free []uint32 // rows given back
	next uint32   // row never used
	most uint32
}

// netdev is a family of generic netlink (Documentation/netlink/specs/netdev.yaml).
const (
	netdevGet      = 1 // NETDEV_CMD_DEV_GET
	netdevIndex    = 1 // NETDEV_A_DEV_IFINDEX
	netdevFeatures = 3 // NETDEV_A_DEV_XDP_FEATURES
	netdevTransmit = 4 // NETDEV_XDP_ACT_NDO_XMIT
)

func newNeighbours(kernel *bpf.Relay, r *routes, most int) (*neighbours, error) {
	conn, err := netlink.Dial(unix.NETLINK_GENERIC)
	if err != nil {
		return nil, err
	}
	n := &neighbours{kernel: kernel, routes: r, family: conn, rows: map[hop]uint32{}, next: 1, most: uint32(most)}
	m, err := conn.Get(unix.GENL_ID_CTRL, netlink.AppendAttribute([]byte{unix.CTRL_CMD_GETFAMILY, 1, 0, 0}, unix.CTRL_ATTR_FAMILY_NAME, []byte("netdev\x00")))
	if err != nil {
		return nil, errors.Join(fmt.Errorf("relay: query network device features (XDP needs Linux 6.3): %w", err), conn.Close())
	}
	for kind, value := range netlink.Attributes(m[4:]) {
		if kind == unix.CTRL_ATTR_FAMILY_ID && len(value) >= 2 {
			n.netdev = binary.NativeEndian.Uint16(value)
		}
	}
	return n, nil
}

func (n *neighbours) close() error { return n.family.Close() }

// row returns where XDP finds a neighbour; 0: there is no room, and it does without.
func (n *neighbours) row(h hop) uint32 {
	if row, ok := n.rows[h]; ok {
		return row
	}
	row := n.next
	if k := len(n.free); k > 0 {
		row, n.free = n.free[k-1], n.free[:k-1]
	} else if n.next > n.most {
		return 0
	} else {
		n.next++
	}
	n.rows[h] = row
	n.refresh(h)
	return row
}

// keep forgets all neighbours but these.
func (n *neighbours) keep(used map[hop]bool) {
	for h, row := range n.rows {
		if !used[h] {
			_ = n.kernel.Resolve(row, bpf.Hop{}) // no flow leads there
			delete(n.rows, h)
			n.free = append(n.free, row)
		}
	}
}

// refreshAll asks for all of them.
func (n *neighbours) refreshAll() {
	for h := range n.rows {
		n.refresh(h)
	}
}

// refresh makes true what XDP knows of a neighbour, if it is to know it.
func (n *neighbours) refresh(h hop) {
	row, ok := n.rows[h]
	if !ok {
		return
	}
	out := bpf.Hop{}
	d, err := n.routes.device(h.at)
	if err == nil && n.transmits(h.at) {
		out.Source = d.address
		out.Dest, out.Ready = n.resolve(h)
	}
	_ = n.kernel.Resolve(row, out) // the row is there
}

// transmits says whether a device takes frames from XDP. Where it does not, they would be lost without a word.
func (n *neighbours) transmits(index uint32) bool {
	body := netlink.AppendAttribute([]byte{netdevGet, 1, 0, 0}, netdevIndex, binary.NativeEndian.AppendUint32(nil, index))
	m, err := n.family.Get(n.netdev, body)
	if err != nil || len(m) < 4 {
		return false
	}
	for kind, value := range netlink.Attributes(m[4:]) {
		if kind == netdevFeatures && len(value) >= 8 {
			return binary.NativeEndian.Uint64(value)&netdevTransmit != 0
		}
	}
	return false
}

// resolve returns the hardware address of a neighbour. One that has not been heard of for a while is asked for, as if a packet had gone
// there: the kernel sees none of what XDP sends.
func (n *neighbours) resolve(h hop) (address [6]byte, ok bool) {
	message := func(flags byte) []byte { // struct ndmsg
		b := []byte{familyOf(h.addr), 0, 0, 0}
		b = binary.NativeEndian.AppendUint32(b, h.at)
		return netlink.AppendAttribute(append(b, 0, 0, flags, 0), unix.NDA_DST, h.addr.AsSlice())
	}
	m, err := n.routes.conn.Get(unix.RTM_GETNEIGH, message(0))
	if err != nil || len(m) < unix.SizeofNdMsg {
		return address, false
	}
	state := binary.NativeEndian.Uint16(m[8:])
	if state&(unix.NUD_REACHABLE|unix.NUD_STALE|unix.NUD_DELAY|unix.NUD_PROBE|unix.NUD_PERMANENT) == 0 {
		return address, false
	}
	for kind, value := range netlink.Attributes(m[unix.SizeofNdMsg:]) {
		if kind == unix.NDA_LLADDR && len(value) == len(address) {
			address, ok = [6]byte(value), true
		}
	}
	if state == unix.NUD_STALE {
		_, err = n.routes.conn.Request(unix.RTM_NEWNEIGH, 0, message(unix.NTF_USE))
		ok = ok && err == nil
	}
	return address, ok
}

// changed returns the neighbour that a message of rtnetlink is about.
func changed(data []byte) (h hop, ok bool) {
	if len(data) < unix.SizeofNdMsg {
		return h, false
	}
	h.at = binary.NativeEndian.Uint32(data[4:])
	for kind, value := range netlink.Attributes(data[unix.SizeofNdMsg:]) {
		if kind == unix.NDA_DST {
			h.addr, ok = netip.AddrFromSlice(value)
		}
	}
	return h, ok
}
