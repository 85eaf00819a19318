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

var (
	errNoWay    = errors.New("relay: no usable kernel route")
	errNetlink  = errors.New("relay: unexpected netlink response")
	errEthernet = errors.New("relay: not an Ethernet interface")
)

// changes are the groups of rtnetlink that say so when a way may have changed.
const changes = unix.RTMGRP_LINK | unix.RTMGRP_IPV4_ROUTE | unix.RTMGRP_IPV6_ROUTE | unix.RTMGRP_IPV4_IFADDR | unix.RTMGRP_IPV6_IFADDR

// maxRecentRoutes bounds the cache of routes. It serves the peers that many flows share, such as media servers.
const maxRecentRoutes = 256

// routes asks the kernel for routes and interfaces (rtnetlink).
type routes struct {
	conn    *netlink.Conn
	devices map[uint32]*device        // asked for since forget
	recent  map[[2]netip.Addr]bpf.Way // likewise, by source and destination
}

// device is an Ethernet interface.
type device struct {
	mtu     uint32
	address [6]byte
	seen    bool  // it has been attached to …
	refused error // … or not, or not wholly
}

func newRoutes() (*routes, error) {
	conn, err := netlink.Dial(unix.NETLINK_ROUTE)
	if err != nil {
		return nil, err
	}
	return &routes{conn: conn, devices: map[uint32]*device{}, recent: map[[2]netip.Addr]bpf.Way{}}, nil
}

func (r *routes) close() error { return r.conn.Close() }

// parseUint32 returns the value of a netlink attribute, or 0 if it is too short.
func parseUint32(b []byte) uint32 {
	if len(b) < 4 {
		return 0
	}
	return binary.NativeEndian.Uint32(b)
}

// forget is called when interfaces or routes may have changed.
func (r *routes) forget() {
	clear(r.devices)
	clear(r.recent)
}

// familyOf is an address's.
func familyOf(a netip.Addr) byte {
	if a.Is4() {
		return unix.AF_INET
	}
	return unix.AF_INET6
}

// find returns the interface, the neighbour and the MTU of the way from an address of this machine to another machine.
func (r *routes) find(from, to netip.Addr) (bpf.Way, error) {
	if w, ok := r.recent[[2]netip.Addr{from, to}]; ok {
		return w, nil
	}
	w, err := r.queryRoute(from, to)
	if err == nil {
		if len(r.recent) == maxRecentRoutes {
			clear(r.recent)
		}
		r.recent[[2]netip.Addr{from, to}] = w
	}
	return w, err
}

func (r *routes) queryRoute(from, to netip.Addr) (bpf.Way, error) {
	bits := byte(to.BitLen())
	body := append(make([]byte, 0, 64), familyOf(to), bits, bits, 0, 0, 0, 0, 0, 0, 0, 0, 0) // struct rtmsg
	body = netlink.AppendAttribute(netlink.AppendAttribute(body, unix.RTA_DST, to.AsSlice()), unix.RTA_SRC, from.AsSlice())
	m, err := r.conn.Get(unix.RTM_GETROUTE, body)
	if err != nil {
		return bpf.Way{}, fmt.Errorf("%w: %w", errNoWay, err)
	}
	if len(m) < unix.SizeofRtMsg || m[7] != unix.RTN_UNICAST {
		return bpf.Way{}, errNoWay // this machine itself, a broadcast, a blackhole
	}
	w := bpf.Way{Hop: to}
	var mtu uint32
	for kind, value := range netlink.Attributes(m[unix.SizeofRtMsg:]) {
		switch kind {
		case unix.RTA_OIF:
			w.Interface = parseUint32(value)
		case unix.RTA_GATEWAY:
			hop, ok := netip.AddrFromSlice(value)
			if !ok {
				return bpf.Way{}, errNetlink
			}
			w.Hop = hop
		case unix.RTA_VIA, unix.RTA_ENCAP: // a neighbour of the other family, a tunnel
			return bpf.Way{}, errNoWay
		case unix.RTA_METRICS:
			for kind, value := range netlink.Attributes(value) {
				if kind == unix.RTAX_MTU {
					mtu = parseUint32(value)
				}
			}
		}
	}
	d, err := r.device(w.Interface)
	if err != nil {
		return bpf.Way{}, err
	}
	if mtu == 0 || mtu > d.mtu {
		mtu = d.mtu
	}
	w.MTU = uint16(min(mtu, 1<<16-1))
	return w, nil
}

// device returns an Ethernet interface.
func (r *routes) device(index uint32) (*device, error) {
	if d, ok := r.devices[index]; ok {
		return d, nil
	}
	body := make([]byte, unix.SizeofIfInfomsg)
	binary.NativeEndian.PutUint32(body[4:], index)
	m, err := r.conn.Get(unix.RTM_GETLINK, body)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errNoWay, err)
	}
	if len(m) < unix.SizeofIfInfomsg || binary.NativeEndian.Uint16(m[2:]) != unix.ARPHRD_ETHER {
		return nil, errEthernet
	}
	d := &device{}
	for kind, value := range netlink.Attributes(m[unix.SizeofIfInfomsg:]) {
		switch kind {
		case unix.IFLA_MTU:
			d.mtu = parseUint32(value)
		case unix.IFLA_ADDRESS:
			copy(d.address[:], value)
		}
	}
	if d.mtu == 0 {
		return nil, errNetlink
	}
	r.devices[index] = d
	return d, nil
}
