// Package relay is the TURN data plane: engines that relay the packets of bound channels without
// involving the server.
//
// The server adds and removes flows, and enforces permissions, lifetimes and quotas; an engine only
// relays and counts. An engine guarantees that:
//   - it sends exactly the bytes that the server would have sent;
//   - a flow is no longer relayed once Remove returns;
//   - packets that it does not handle reach the server's sockets unchanged.
package relay

import (
	"errors"
	"fmt"
	"net/netip"

	"github.com/sotto-edge/sotto/internal/net/tunnel"
	"github.com/sotto-edge/sotto/internal/net/udp"
)

// Flow is one channel of one allocation: what a packet in either direction is turned into.
type Flow struct {
	Client, Server netip.AddrPort // 5-tuple of the client's side, UDP
	Relayed, Peer  netip.AddrPort // of the peer's side
	Channel        uint16
}

// BatchConfig is what a Batch is made of. The zero value is one shard.
type BatchConfig struct {
	// Sockets is how many relayed sockets to expect. It is no limit.
	Sockets int
	Shards  int
	// Below says that an engine in the kernel is above, by tcx. The kernel joins datagrams of a flow before that sees them, if their socket
	// takes them so, and of such it takes none.
	Below bool
}

// Shared is a UDP port that carries other things beside TURN. Read waits for what is TURN, in one goroutine; any may write.
type Shared interface {
	tunnel.Port
	Read(b []byte) (int, udp.Path, error)
	Write(b []byte, to udp.Path) error
	LocalAddr() netip.AddrPort
	Close() error
}

// PushSocket is a relayed socket that needs no reader, as those of the batch engine.
type PushSocket interface {
	SetHandler(func(from netip.AddrPort, b []byte))
}

// Counters is payload that was relayed.
type Counters struct{ Packets, Bytes uint64 }

// ErrUnsupported is what an engine answers to a flow that it leaves to the server.
var ErrUnsupported = errors.New("relay: the flow is not offloaded")

// ErrFull is ErrUnsupported for the time being: there is no room for more flows.
var ErrFull = fmt.Errorf("%w: the flow table is full", ErrUnsupported)

// ErrInterface is ErrUnsupported because the kernel does not show what comes in by the interface of the flow.
var ErrInterface = fmt.Errorf("%w: its network interface is unavailable", ErrUnsupported)

// ErrDriver is that a driver has no XDP: what comes in by its interface is relayed by tcx.
var ErrDriver = errors.New("relay: the network driver refused XDP")

// Stats is what an engine in the kernel says of itself: int is a level of now, uint64 counts since the start.
type Stats struct {
	Interfaces int    `metric:"interfaces" help:"Network interfaces that the eBPF relay is attached to."`
	Drivers    int    `metric:"drivers" help:"Network interfaces on which the eBPF relay runs in the driver (XDP)."`
	Flows      int    `metric:"flows" help:"Flows assigned to the eBPF relay."`
	Stranded   int    `metric:"stranded" help:"Flows of the eBPF relay that are relayed in user space while they have no route or an IPsec policy covers them."`
	Losses     uint64 `metric:"losses_total" help:"Flows moved to user space because their route or interface was lost, or an IPsec policy covers them."`
	Returns    uint64 `metric:"returns_total" help:"Flows moved back to the eBPF relay after their route or interface returned, or their IPsec policy was removed."`
	Strays     uint64 `metric:"strays_total" help:"Entries removed from the eBPF maps because they belonged to no allocation."`
	Gaps       uint64 `metric:"gaps_total" help:"Missing entries restored to the eBPF maps."`
	Translated uint64 `metric:"translated_total" help:"Flows left to user space because the host's NAT translates their addresses or ports."`
}

// unmapped is the flow with IPv4 addresses in their short form.
func (f Flow) unmapped() Flow {
	for _, a := range []*netip.AddrPort{&f.Client, &f.Server, &f.Relayed, &f.Peer} {
		*a = netip.AddrPortFrom(a.Addr().Unmap(), a.Port())
	}
	return f
}

// each says whether something holds for each address.
func (f Flow) each(holds func(netip.Addr) bool) bool {
	return holds(f.Client.Addr()) && holds(f.Server.Addr()) && holds(f.Relayed.Addr()) && holds(f.Peer.Addr())
}

// plain is the flow unmapped; ok: its packets can be turned into each other in the kernel, which they cannot from one family to the other
// (RFC 8656 §14 has fragments and ICMP errors made there).
func (f Flow) plain() (out Flow, ok bool) {
	out = f.unmapped()
	return out, out.each(func(a netip.Addr) bool { return a.IsGlobalUnicast() && a.Is4() == out.Client.Addr().Is4() })
}
