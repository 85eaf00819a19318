package sfu

import "github.com/sotto-edge/sotto/internal/net/udp"

// Path has the addresses of a datagram for [Node.Deliver] or a [Carrier]. Remote, a netip.AddrPort, is the
// client's. Local, a netip.Addr, is the one to which the client sent. Neither is an IPv4-mapped IPv6
// address. Way is [WayRelay] or [WayTCP].
type Path = udp.Path

// The transports for which [Node.Carry] takes a [Carrier].
const (
	WayRelay = udp.Inside // a TURN server in this process
	WayTCP   = udp.Stream // an ICE-TCP connection (RFC 6544)
)
