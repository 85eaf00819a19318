package sfu

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync/atomic"

	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/sfu/transport"
)

// basePreference is the local preference of the node's best candidate.
const basePreference = 32768

// hostPriority returns the priority of a host candidate of component 1 (RFC 8445 §5.1.2.1).
func hostPriority(preference int) uint32 { return 126<<24 | uint32(preference)<<8 | 255 }

// passivePriority returns the priority of a passive TCP candidate (RFC 6544 §4.2), which is below that
// of every UDP candidate. The offset is added to its local preference.
func passivePriority(offset int) uint32 { return uint32(90<<16+4<<13+8191+offset)<<8 | 255 }

// candidates lists what clients are offered: public addresses first, then the machine's own, IPv6 before IPv4 (RFC 8421 §4), loopback
// only if there is nothing else; behind them the same by TCP; above all of them the standbys (a client keeps a pair of
// higher priority alive without using it).
func candidates(cfg *Config, local netip.AddrPort) ([]transport.Candidate, error) {
	var own []netip.AddrPort
	for _, a := range cfg.Public {
		if a.Port() == 0 {
			a = netip.AddrPortFrom(a.Addr(), local.Port())
		}
		own = append(own, a)
	}
	if !cfg.OnlyPublic || len(own) == 0 {
		if !local.Addr().IsUnspecified() {
			own = append(own, local)
		} else {
			addrs, err := hostAddresses()
			if err != nil {
				return nil, err
			}
			for _, a := range addrs {
				own = append(own, netip.AddrPortFrom(a, local.Port()))
			}
		}
	}
	var out []transport.Candidate
	seen := make(map[netip.AddrPort]bool)
	add := func(a netip.AddrPort, preference int, standby bool) {
		if seen[a] {
			return
		}
		seen[a] = true
		out = append(out, transport.Candidate{Addr: a, Priority: hostPriority(preference), Standby: standby, Foundation: fmt.Sprint(len(out) + 1)})
	}
	for i, a := range own {
		add(a, basePreference-i, false)
	}
	for i, a := range cfg.Standby {
		add(a, basePreference+1+i, true)
	}
	for i, a := range own {
		if cfg.StreamPort == 0 {
			break
		}
		ports := []uint16{cfg.StreamPort}
		if cfg.StreamPort == local.Port() && a.Port() != local.Port() { // a NAT may map both protocols alike, as a ranking assumes
			ports = append(ports, a.Port())
		}
		for j, port := range ports {
			out = append(out, transport.Candidate{
				Addr: netip.AddrPortFrom(a.Addr(), port), TCP: true, Foundation: fmt.Sprint(len(out) + 1),
				Priority: passivePriority(-i - j*len(own)),
			})
		}
	}
	if len(own) == 0 {
		return nil, errors.New("sfu: no usable address for ICE candidates: set a public address")
	}
	return out, nil
}

// addressLookup is the state for refreshing a node's candidates.
type addressLookup struct {
	at     atomic.Int64                            // time of the last refresh
	public atomic.Pointer[func() []netip.AddrPort] // nil: Config.Public
	relays relayTable
}

// FollowPublicAddresses makes a node offer what list returns instead of Config.Public. The node
// calls list about once per second while it makes offers; list must not block.
func FollowPublicAddresses(n *Node, list func() []netip.AddrPort) {
	n.lookup.public.Store(&list)
	refreshCandidates(n)
}

// refreshCandidates keeps the previous candidates if there is no address, since they may return.
func refreshCandidates(n *Node) {
	cfg := n.cfg
	if list := n.lookup.public.Load(); list != nil {
		cfg.Public = (*list)()
	}
	if cands, err := candidates(&cfg, n.LocalAddr()); err == nil {
		storeCandidates(n, cands)
	}
}

// hostAddresses returns the addresses of the machine that a client can reach it at.
func hostAddresses() ([]netip.Addr, error) {
	list, err := net.InterfaceAddrs()
	if err != nil {
		return nil, fmt.Errorf("sfu: list addresses: %w", err)
	}
	var v6, v4, loop []netip.Addr
	virtual := hostaddr.ReadVirtual()
	for _, a := range list {
		p, err := netip.ParsePrefix(a.String())
		if err != nil {
			continue
		}
		switch ip := p.Addr().Unmap(); {
		case ip.IsLoopback():
			if ip.Is4() {
				loop = append(loop, ip)
			}
		case ip.IsLinkLocalUnicast() || ip.IsMulticast() || ip == virtual:
		case ip.Is4():
			v4 = append(v4, ip)
		default:
			v6 = append(v6, ip)
		}
	}
	if len(v6)+len(v4) == 0 {
		return loop, nil
	}
	return append(v6, v4...), nil
}
