package turn

import "github.com/sotto-edge/sotto/internal/net/udp"

// Path has the addresses of a datagram on a [Socket]. Remote, a netip.AddrPort, is the client's. Local, a
// netip.Addr, is the one to which the client sent. Neither is an IPv4-mapped IPv6 address.
type Path = udp.Path
