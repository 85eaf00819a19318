package relay

import (
	"encoding/binary"
	"errors"
	"net/netip"
	"os"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/internal/net/netlink"
)

var (
	errTranslated = errors.New("relay: the host's NAT translates the flow")
	errUnverified = errors.New("relay: the host's NAT has not seen the flow yet")
)

// From linux/netfilter/nfnetlink_conntrack.h.
const (
	conntrackGet = unix.NFNL_SUBSYS_CTNETLINK<<8 | 1

	ctaTupleOrig, ctaStatus                       = 1, 3
	ctaTupleIP, ctaTupleProto                     = 1, 2
	ctaIPv4Src, ctaIPv6Src                        = 1, 3 // the destination is the next number
	ctaProtoNum, ctaProtoSrcPort, ctaProtoDstPort = 1, 2, 3

	statusNAT = 1<<4 | 1<<5 // IPS_SRC_NAT, IPS_DST_NAT
)

// conntrackCount has the number of tracked connections. It exists while the kernel can track them. Without
// it there is no NAT, and a query would make the kernel load the module.
const conntrackCount = "/proc/sys/net/netfilter/nf_conntrack_count"

// tracking is the state of a 5-tuple in the kernel's connection table.
type tracking int

const (
	untracked tracking = iota
	tracked
	translated
)

// conntrack reads the kernel's connection table. The eBPF programs run before netfilter, so they
// must not relay a flow whose addresses or ports it translates.
type conntrack struct {
	netlink *netlink.Conn
	count   *os.File // nil: the module was not loaded at the start
}

// openConntrack does not fail: on a kernel without nfnetlink every 5-tuple is untracked.
func openConntrack() conntrack {
	conn, _ := netlink.Dial(unix.NETLINK_NETFILTER)
	count, _ := os.Open(conntrackCount)
	return conntrack{conn, count}
}

func (c conntrack) close() (err error) {
	if c.netlink != nil {
		err = c.netlink.Close()
	}
	if c.count != nil {
		err = errors.Join(err, c.count.Close())
	}
	return err
}

// isEmpty reports whether no connection is tracked, which costs less than a lookup.
func (c conntrack) isEmpty() bool {
	if c.netlink == nil {
		return true
	}
	if c.count != nil {
		var text [2]byte
		if n, _ := c.count.ReadAt(text[:], 0); n > 0 {
			return text[0] == '0'
		}
	}
	return unix.Access(conntrackCount, unix.F_OK) != nil
}

// lookUp finds the connection of the datagrams that a local socket sends to remote. The kernel
// matches either direction of a connection.
func (c conntrack) lookUp(local, remote netip.AddrPort) tracking {
	source := uint16(ctaIPv4Src)
	if local.Addr().Is6() {
		source = ctaIPv6Src
	}
	addresses := netlink.AppendAttribute(netlink.AppendAttribute(nil, source, local.Addr().AsSlice()), source+1, remote.Addr().AsSlice())
	ports := netlink.AppendAttribute(nil, ctaProtoNum, []byte{unix.IPPROTO_UDP})
	ports = netlink.AppendAttribute(ports, ctaProtoSrcPort, binary.BigEndian.AppendUint16(nil, local.Port()))
	ports = netlink.AppendAttribute(ports, ctaProtoDstPort, binary.BigEndian.AppendUint16(nil, remote.Port()))
	tuple := netlink.AppendAttribute(netlink.AppendAttribute(nil, unix.NLA_F_NESTED|ctaTupleIP, addresses), unix.NLA_F_NESTED|ctaTupleProto, ports)
	header := []byte{familyOf(local.Addr()), unix.NFNETLINK_V0, 0, 0} // struct nfgenmsg

	m, err := c.netlink.Get(conntrackGet, netlink.AppendAttribute(header, unix.NLA_F_NESTED|ctaTupleOrig, tuple))
	if err != nil || len(m) < len(header) {
		return untracked
	}
	for kind, value := range netlink.Attributes(m[len(header):]) {
		if kind == ctaStatus && len(value) == 4 && binary.BigEndian.Uint32(value)&statusNAT != 0 {
			return translated
		}
	}
	return tracked
}

// SetFallback names the engine that relays the packets that the kernel passes on. On a host that
// tracks connections, a new flow then stays with that engine until one of its packets has shown
// whether the host translates the peer's side.
func (e *Kernel) SetFallback(fallback Engine) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.fallback = fallback
}

// checkNAT returns nil if the kernel may relay a flow. Netfilter decides on a connection's first
// packet, so one check is enough.
func (e *Kernel) checkNAT(f Flow) error {
	used := e.hasUsedFallback(f) // first, so that the packet is in the table by the time of the lookup
	if e.conntrack.isEmpty() {
		return nil
	}
	client, peer := e.conntrack.lookUp(f.Server, f.Client), e.conntrack.lookUp(f.Relayed, f.Peer)
	switch {
	case client == translated || peer == translated:
		return errTranslated
	case client == tracked && peer == untracked && !used:
		return errUnverified
	}
	return nil
}

func (e *Kernel) hasUsedFallback(f Flow) bool {
	if e.fallback == nil {
		return true
	}
	up, down, ok := e.fallback.Count(f)
	return !ok || up.Packets > 1 || down.Packets > 0 // a packet is counted before it is sent
}

// verify repeats checkNAT for a flow that waits for its first packets.
func (e *Kernel) verify(f Flow, p *placed) {
	if !e.hasUsedFallback(f) {
		return
	}
	if e.checkNAT(f) != nil {
		e.remove(f)
		e.stats.Translated++
		return
	}
	p.unverified = false
	e.again(f)
}
