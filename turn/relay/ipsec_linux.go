package relay

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/internal/net/netlink"
)

var errIPsec = errors.New("relay: an IPsec policy covers the flow")

// From linux/xfrm.h.
const (
	xfrmGetPolicy, xfrmGetDefault = 0x15, 0x28
	xfrmPolicyGroups              = 1<<1 | 1<<3 // XFRMNLGRP_EXPIRE, XFRMNLGRP_POLICY

	xfrmaTemplates, xfrmaInterfaceID = 5, 31

	xfrmIn, xfrmOut  = 0, 1
	xfrmAllow        = 0
	xfrmDefaultBlock = 1

	// The size of struct xfrm_userpolicy_info, and the offsets of its fields.
	sizeofXfrmPolicy                        = 168
	xfrmDestAt, xfrmSourceAt                = 0, 16
	xfrmDestPortAt, xfrmSourcePortAt        = 32, 36 // each is followed by its mask
	xfrmFamilyAt, xfrmProtocolAt            = 40, 44
	xfrmDestBitsAt, xfrmSourceBitsAt        = 42, 43
	xfrmDirectionAt, xfrmActionAt           = 160, 161
	sizeofXfrmDefault, xfrmDefaultOutwardAt = 3, 2 // struct xfrm_userpolicy_default
)

// ipsecPolicies is a copy of the host's security policy database (RFC 4301 §4.4.1). The eBPF programs run
// outside the IP stack, so they must not relay a flow that it protects or discards, in either direction.
//
// It errs toward user space: it ignores priorities, bypass policies, marks and devices.
type ipsecPolicies struct {
	conn      *netlink.Conn // nil: the kernel has no IPsec
	selectors []ipsecSelector
	coversAll bool // a default policy discards, or the policies could not be read
}

// ipsecSelector is the UDP traffic that one policy applies to.
type ipsecSelector struct{ local, remote ipsecEndpoint }

type ipsecEndpoint struct {
	network        netip.Prefix
	port, portMask uint16
}

func (e ipsecEndpoint) contains(a netip.AddrPort) bool {
	return e.network.Contains(a.Addr()) && (a.Port()^e.port)&e.portMask == 0
}

// watchIPsec reads the policies, and follows their changes until Close.
func (e *Kernel) watchIPsec() (err error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.ipsec.conn, err = netlink.Dial(unix.NETLINK_XFRM); errors.Is(err, unix.EPROTONOSUPPORT) {
		return nil
	}
	if err == nil {
		err = e.watch(unix.NETLINK_XFRM, xfrmPolicyGroups, e.applyIPsecChange)
	}
	if err == nil {
		err = e.ipsec.reload()
	}
	if err != nil {
		return fmt.Errorf("relay: read the IPsec policies: %w", err)
	}
	return nil
}

// applyIPsecChange withdraws the flows that a policy now covers, and returns those that none covers any more.
func (e *Kernel) applyIPsecChange([]syscall.NetlinkMessage) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed {
		return
	}
	before := e.ipsec
	_ = e.ipsec.reload() // after a failure every flow is covered, until Reconcile succeeds
	if before.coversAll == e.ipsec.coversAll && slices.Equal(before.selectors, e.ipsec.selectors) {
		return
	}
	for f, p := range e.flows {
		if e.ipsec.covers(f) != p.stranded {
			e.again(f)
		}
	}
}

func (p *ipsecPolicies) close() error {
	if p.conn == nil {
		return nil
	}
	return p.conn.Close()
}

// covers reports whether a policy may apply to the packets of either side of a flow.
func (p *ipsecPolicies) covers(f Flow) bool {
	return p.coversAll || slices.ContainsFunc(p.selectors, func(s ipsecSelector) bool {
		return s.local.contains(f.Relayed) && s.remote.contains(f.Peer) || s.local.contains(f.Server) && s.remote.contains(f.Client)
	})
}

// reload reads the policies again. If it fails, they cover every flow.
func (p *ipsecPolicies) reload() error {
	if p.conn == nil {
		return nil
	}
	p.selectors, p.coversAll = nil, true
	policies, err := p.conn.Request(xfrmGetPolicy, unix.NLM_F_DUMP, nil)
	if err != nil {
		return err
	}
	for _, policy := range policies {
		if len(policy) < sizeofXfrmPolicy {
			return errNetlink
		}
		if s, ok := parseIPsecPolicy(policy); ok {
			p.selectors = append(p.selectors, s)
		}
	}
	defaults, err := p.conn.Get(xfrmGetDefault, make([]byte, 4))
	if err != nil {
		return err
	}
	if len(defaults) < sizeofXfrmDefault {
		return errNetlink
	}
	p.coversAll = defaults[xfrmIn] == xfrmDefaultBlock || defaults[xfrmDefaultOutwardAt] == xfrmDefaultBlock
	return nil
}

// parseIPsecPolicy returns the selector of a policy that protects or discards UDP to or from this host.
// A policy with an interface ID applies only on an XFRM interface, which the engine never sends on.
func parseIPsecPolicy(policy []byte) (_ ipsecSelector, ok bool) {
	attributes, protocol := policy[sizeofXfrmPolicy:], policy[xfrmProtocolAt]
	isBypass := policy[xfrmActionAt] == xfrmAllow && len(netlink.FindAttribute(attributes, xfrmaTemplates)) == 0
	if isBypass || protocol != 0 && protocol != unix.IPPROTO_UDP || parseUint32(netlink.FindAttribute(attributes, xfrmaInterfaceID)) != 0 {
		return ipsecSelector{}, false
	}
	parseEndpoint := func(addressAt, bitsAt, portAt int) ipsecEndpoint {
		address := netip.AddrFrom16([16]byte(policy[addressAt:]))
		if binary.NativeEndian.Uint16(policy[xfrmFamilyAt:]) == unix.AF_INET {
			address = netip.AddrFrom4([4]byte(policy[addressAt:]))
		}
		return ipsecEndpoint{
			network: netip.PrefixFrom(address, int(policy[bitsAt])),
			port:    binary.BigEndian.Uint16(policy[portAt:]), portMask: binary.BigEndian.Uint16(policy[portAt+2:]),
		}
	}
	source, dest := parseEndpoint(xfrmSourceAt, xfrmSourceBitsAt, xfrmSourcePortAt), parseEndpoint(xfrmDestAt, xfrmDestBitsAt, xfrmDestPortAt)
	switch policy[xfrmDirectionAt] {
	case xfrmOut:
		return ipsecSelector{local: source, remote: dest}, true
	case xfrmIn:
		return ipsecSelector{local: dest, remote: source}, true
	}
	return ipsecSelector{}, false // for forwarded packets, or for another program's socket
}
