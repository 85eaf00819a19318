// Package ratelimit keeps one client from exhausting a resource that all clients share.
//
// [SourceOf] maps a remote address to the source that limits apply to, [Keyed] holds a limit for each
// source or account, [Shares] gives each source a fair share of a bounded resource, and
// [AuditLimiter] bounds audit records of denied requests.
package ratelimit

import "net/netip"

// SourceOf returns the source of a remote "address:port": the IPv4 address, or the IPv6 /64. It
// returns the zero Prefix, which no limit applies to, for an invalid address and for loopback, from
// where a reverse proxy connects on behalf of many clients.
func SourceOf(remote string) netip.Prefix {
	ap, err := netip.ParseAddrPort(remote)
	if err != nil {
		return netip.Prefix{}
	}
	return SourceOfAddr(ap.Addr())
}

// SourceOfAddr is SourceOf for an address.
func SourceOfAddr(a netip.Addr) netip.Prefix {
	a = a.Unmap().WithZone("")
	if a.IsLoopback() {
		return netip.Prefix{}
	}
	bits := 32
	if a.Is6() {
		bits = 64
	}
	p, err := a.Prefix(bits)
	if err != nil {
		return netip.Prefix{}
	}
	return p
}

// Shares counts how much of a bounded resource each source holds. It limits no source while the
// resource is plentiful, because hundreds of clients may share one NAT address. The zero value is
// ready to use. It is not safe for concurrent use.
type Shares struct{ of map[netip.Prefix]int }

// OverShare reports whether a source holds at least as many units as are left, so that a lone
// source gets half of the total. An IPv6 /48 (RFC 6177) counts as two sources. The zero Prefix is
// never over its share.
func (s *Shares) OverShare(p netip.Prefix, left int) bool {
	return p.IsValid() && (s.of[p] >= left || s.of[SiteOf(p)]/2 >= left)
}

// Acquire counts one more unit for a source.
func (s *Shares) Acquire(p netip.Prefix) {
	if s.of == nil {
		s.of = make(map[netip.Prefix]int)
	}
	for _, p := range [...]netip.Prefix{p, SiteOf(p)} {
		if p.IsValid() {
			s.of[p]++
		}
	}
}

// Release undoes one Acquire.
func (s *Shares) Release(p netip.Prefix) {
	for _, p := range [...]netip.Prefix{p, SiteOf(p)} {
		if s.of[p]--; s.of[p] <= 0 {
			delete(s.of, p)
		}
	}
}

// SiteOf returns the /48 of an IPv6 source, which one subscriber may hold (RFC 6177), and otherwise the
// zero Prefix.
func SiteOf(p netip.Prefix) netip.Prefix {
	if !p.Addr().Is6() {
		return netip.Prefix{}
	}
	return netip.PrefixFrom(p.Addr(), 48).Masked()
}
