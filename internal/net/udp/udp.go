// Package udp implements a shard's UDP socket: batched receive, batched send, and the shard's sleep
// between the two.
//
// Start with [Listen] or [ListenGroup]. On Linux the socket uses recvmmsg and sendmmsg, with GSO
// and GRO if the kernel supports them (detected once, and disabled where a path rejects them). On
// other systems a slower, portable implementation uses net.UDPConn.
//
// Where the system can separate them, delay-tolerant datagrams go to a low-priority queue
// ([Socket.ReceiveAside]): transport feedback, receiver reports, and connectivity checks with their
// responses. They are half of all datagrams in a large meeting and nearly all in a silent one. A
// few milliseconds of delay do them no harm, and waking a sleeping thread is expensive.
//
// Guarantees:
//   - A reply can be sent from the local address that received the request; every [Path] includes
//     it.
//   - Receiving and sending do not allocate.
//   - A failing destination never delays datagrams to other destinations.
//   - Every dropped datagram is counted.
//
// The package inspects datagrams only for [Classify] and to select the queue. It keeps no peer
// table, starts no goroutine, and reads the clock only to measure queueing delay. A Socket belongs
// to one thread; only Wake, Post, Stats, Features and LocalAddr may be called from others.
package udp

import (
	"net/netip"
	"sync/atomic"
)

// Path is one way between a peer and this host. It is comparable, and IPv4 addresses in
// it are always plain, never mapped into IPv6.
type Path struct {
	Remote netip.AddrPort
	// Local is the address of this host that the peer sent to. A datagram sent with it
	// leaves from it; the zero Addr leaves the choice to the routing table.
	Local netip.Addr
	// Way is what carries it, where that is not the socket.
	Way Way
}

// Way is what carries datagrams between a peer and this host. A Socket knows only Wire; the others are told apart by whoever has them.
type Way uint8

// The ways of a Path.
const (
	Wire   Way = iota // the socket
	Inside            // a relay in this process, which has the remote address
	Stream            // a TCP connection (RFC 6544)
	Ways              // how many there are
)

// Datagram is one received datagram. Data is valid until the next Receive, as long as the
// Socket is in use, and may be modified in place.
type Datagram struct {
	Data []byte
	Path Path
	// Waited is its time in the kernel's queue, in nanoseconds. Only the sockets of a group measure it.
	Waited int64
	// More marks the last datagram of a Receive that probably left others in the socket. With GRO,
	// that happens before the argument of Receive is full.
	More bool
}

// Config says how to listen. The zero value is any port on every address.
type Config struct {
	// Listen is the address to bind. An unspecified address of either family (or the
	// zero Addr) is one socket for both families where the host has IPv6.
	Listen netip.AddrPort
	// ReceiveBuffer and SendBuffer are the kernel's queues in bytes; 0 is 4 MiB. What
	// was granted is in Features.
	ReceiveBuffer, SendBuffer int
	// NoGSO and NoGRO turn segmentation offload off though the kernel has it.
	NoGSO, NoGRO bool
}

// defaultBuffer holds 50 ms at 650 Mbit/s: longer than a shard is ever busy with a batch.
const defaultBuffer = 4 << 20

// maxDatagram is the most that a UDP datagram carries over IPv4 or IPv6.
const maxDatagram = 65535 - 8

const (
	// maxRun and maxRunBytes bound what is handed over as one message: 64 segments is
	// what every kernel with GSO takes (128 only from Linux 6.9), and the whole has to fit
	// one IP packet's length field with its headers.
	maxRun      = 64
	maxRunBytes = 65000
)

// Family is what a socket can reach.
type Family uint8

// The families of a socket.
const (
	IPv4 Family = iota + 1
	IPv6
	DualStack
)

func (f Family) String() string {
	switch f {
	case IPv4:
		return "ipv4"
	case IPv6:
		return "ipv6"
	case DualStack:
		return "dual-stack"
	}
	return "unknown"
}

// Features is what the kernel granted.
type Features struct {
	Family Family
	GSO    bool // runs of equal datagrams leave as one; false from the first refusal on
	GRO    bool // runs of equal datagrams arrive as one
	// Aside says that what can wait has a queue of its own; without one it comes with everything else.
	Aside bool
	// LocalAddr says that Path.Local of received datagrams is known.
	LocalAddr bool
	// ReceiveBuffer and SendBuffer are the effective sizes, comparable to Config's; 0
	// when the system does not tell.
	ReceiveBuffer, SendBuffer int
}

// Stats is a snapshot of a socket's counters since it was opened.
type Stats struct {
	ReceivedDatagrams uint64 `metric:"received_datagrams_total" help:"UDP datagrams received."`
	ReceivedBytes     uint64 `metric:"received_bytes_total" help:"UDP payload bytes received."`
	SentDatagrams     uint64 `metric:"sent_datagrams_total" help:"UDP datagrams sent."`
	SentBytes         uint64 `metric:"sent_bytes_total" help:"UDP payload bytes sent."`
	ReceiveCalls      uint64 `metric:"receive_calls_total" help:"Receive system calls."`
	SendCalls         uint64 `metric:"send_calls_total" help:"Send system calls."`
	WaitCalls         uint64 `metric:"wait_calls_total" help:"System calls that waited for the socket."`
	GROSegments       uint64 `metric:"gro_segments_total" help:"Datagrams received in GRO batches of two or more."`
	GSOSegments       uint64 `metric:"gso_segments_total" help:"Datagrams sent in GSO batches of two or more."`
	GSORefusals       uint64 `metric:"gso_refusals_total" help:"GSO batches that the kernel rejected and that were then sent one datagram at a time."`
	SendErrors        uint64 `metric:"send_errors_total" help:"Datagrams rejected by the kernel or the network path."`
	SendDrops         uint64 `metric:"send_drops_total" help:"Datagrams dropped because the send buffer was full, or on the kernel path the device's queue."`
	ReceiveErrors     uint64 `metric:"receive_errors_total" help:"Failed receive system calls."`
	ReceiveDrops      uint64 `metric:"receive_drops_total" help:"Datagrams dropped because the receive buffer was full, as of the last datagram received."`
	Truncated         uint64 `metric:"truncated_total" help:"Datagrams dropped because they were larger than a packet buffer."`
}

// counters is Stats as it is kept: written by the owner, read by anyone.
type counters struct {
	receivedDatagrams, receivedBytes       atomic.Uint64
	sentDatagrams, sentBytes               atomic.Uint64
	receiveCalls, sendCalls, waitCalls     atomic.Uint64
	groSegments, gsoSegments               atomic.Uint64
	gsoRefusals, droppedBytes              atomic.Uint64
	sendErrors, sendDrops                  atomic.Uint64
	receiveErrors, receiveDrops, truncated atomic.Uint64
}

// CountDroppedBytes returns the size of the batched datagrams in Stats.SendDrops. Any goroutine may call it.
func (s *Socket) CountDroppedBytes() uint64 { return s.counters.droppedBytes.Load() }

func (c *counters) snapshot() Stats {
	return Stats{
		ReceivedDatagrams: c.receivedDatagrams.Load(),
		ReceivedBytes:     c.receivedBytes.Load(),
		SentDatagrams:     c.sentDatagrams.Load(),
		SentBytes:         c.sentBytes.Load(),
		ReceiveCalls:      c.receiveCalls.Load(),
		SendCalls:         c.sendCalls.Load(),
		WaitCalls:         c.waitCalls.Load(),
		GROSegments:       c.groSegments.Load(),
		GSOSegments:       c.gsoSegments.Load(),
		GSORefusals:       c.gsoRefusals.Load(),
		SendErrors:        c.sendErrors.Load(),
		SendDrops:         c.sendDrops.Load(),
		ReceiveErrors:     c.receiveErrors.Load(),
		ReceiveDrops:      c.receiveDrops.Load(),
		Truncated:         c.truncated.Load(),
	}
}

// listenError says which step of Listen failed. (Spelt out because the packet path
// imports no fmt.)
type listenError struct {
	op   string
	addr netip.AddrPort
	err  error
}

func (e *listenError) Error() string {
	return "udp: " + e.op + " " + e.addr.String() + ": " + e.err.Error()
}

func (e *listenError) Unwrap() error { return e.err }

// wildcard says whether ap is to be bound on every address of both families.
func wildcard(ap netip.AddrPort) bool {
	return !ap.Addr().IsValid() || ap.Addr().Unmap().IsUnspecified()
}

// unmap makes an IPv4 address plain.
func unmap(ap netip.AddrPort) netip.AddrPort {
	return netip.AddrPortFrom(ap.Addr().Unmap(), ap.Port())
}

// ParseListenAddress returns the Config.Listen for a validated IP address, or for all addresses if it
// is empty.
func ParseListenAddress(address string, port int) netip.AddrPort {
	addr, err := netip.ParseAddr(address)
	if err != nil {
		addr = netip.IPv6Unspecified()
	}
	return netip.AddrPortFrom(addr.Unmap(), uint16(port))
}
