// Package portrange parses the entries of turn.allow_peers that name ports. Call [Parse].
package portrange

import (
	"errors"
	"net"
	"net/netip"
	"strconv"
	"strings"
)

// Range is a range of ports at one address.
type Range struct {
	Addr        netip.Addr // the zero value stands for "self", the addresses of this machine
	First, Last uint16
}

// Parse parses HOST:PORT or HOST:FIRST-LAST, where HOST is an IP address or "self".
func Parse(text string) (Range, error) {
	host, ports, err := net.SplitHostPort(text)
	if err != nil {
		return Range{}, errors.New("want a network such as 10.1.0.0/16, or UDP ports such as 203.0.113.5:10000 or self:20000-40000")
	}
	var addr netip.Addr
	if host != "self" {
		addr, err = netip.ParseAddr(host)
		if addr = addr.Unmap(); err != nil || addr.Zone() != "" || addr.IsUnspecified() || addr.IsMulticast() {
			return Range{}, errors.New(`want a unicast IP address or "self" before the port`)
		}
	}
	from, to, isRange := strings.Cut(ports, "-")
	if !isRange {
		to = from
	}
	first, errFirst := strconv.ParseUint(from, 10, 16)
	last, errLast := strconv.ParseUint(to, 10, 16)
	if errFirst != nil || errLast != nil || first == 0 || last < first {
		return Range{}, errors.New("want a port from 1 to 65535, or an ascending range such as 20000-40000")
	}
	return Range{Addr: addr, First: uint16(first), Last: uint16(last)}, nil
}
