// Package tunnel defines how a media shard sends to clients that it reaches over TCP or through TURN,
// on its own goroutine and without a lock that other shards take.
package tunnel

import "github.com/sotto-edge/sotto/internal/net/udp"

// A Tunnel leads from one shard to one client. None of its methods waits for the client.
type Tunnel interface {
	// Send copies a datagram. If the client is slow, bulk datagrams are dropped before the others. It
	// returns false if the tunnel has ended, in which case nothing was sent.
	Send(b []byte, bulk bool) (open bool)
	// Flush ends a round of Send.
	Flush() Written
}

// Written describes the datagrams of a round, except those that udp.Senders count.
type Written struct {
	Datagrams, Bytes uint64
	Deferred         bool // some are left to a goroutine
}

// An Opener opens tunnels. It is safe for concurrent use.
type Opener interface {
	// OpenTunnel returns nil if no client is at the end of the path. The caller flushes senders after its tunnels.
	OpenTunnel(p udp.Path, senders *udp.Senders) Tunnel
}

// A ChannelHandler relays a ChannelData message without waiting, or returns false. It is safe for
// concurrent use, and does not keep b.
type ChannelHandler = func(b []byte, from udp.Path) bool

// A Port is a TURN socket that offers ChannelData to a handler on the goroutine that has received it.
type Port interface{ SetChannelHandler(ChannelHandler) }
