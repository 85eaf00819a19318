// Package turn implements a TURN server (RFC 8656) over UDP, TCP, TLS and DTLS, with TCP
// allocations (RFC 6062).
//
// Call [New] with open sockets and listeners; the package opens no listener itself. A front end
// authenticates every request and checks every peer address. pion/turn sees only what has passed. The
// server's table decides when allocations, permissions and channels expire. An [Offloader] relays the
// packets of bound channels, and the front end relays the rest. The server
// guarantees that:
//   - permissions, lifetimes, quotas and limits hold whichever of the two relays a flow;
//   - a flow is removed from the Offloader before the server forgets it;
//   - clients reach each other's relayed addresses without a socket, so no other local port opens;
//   - a meeting's credentials ([auth.Candidate.MediaOnly]) exchange datagrams only with media ports;
//   - no request makes a listener wait for a peer;
//   - Close returns once everything that the server opened is closed.
package turn

import (
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"time"

	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/turn/auth"
	"github.com/sotto-edge/sotto/turn/records"
	"github.com/sotto-edge/sotto/turn/relay"
)

// Flow is one channel of one allocation: what a packet in either direction is turned into.
type Flow = relay.Flow

// Counters is payload that was relayed.
type Counters = relay.Counters

// ErrUnsupported is what an Offloader answers to a flow that it leaves to the server.
var ErrUnsupported = relay.ErrUnsupported

// Offloader relays flows without the server, which calls it from one goroutine at a time.
type Offloader = relay.Engine

// NoOffloader leaves all flows to the server.
type NoOffloader struct{}

// Add implements Offloader.
func (NoOffloader) Add(Flow) error { return ErrUnsupported }

// Remove implements Offloader.
func (NoOffloader) Remove(Flow) {}

// Count implements Offloader.
func (NoOffloader) Count(Flow) (up, down Counters, ok bool) { return Counters{}, Counters{}, false }

// Engine implements Offloader.
func (NoOffloader) Engine() string { return "none" }

// EngineOf implements Offloader.
func (NoOffloader) EngineOf(Flow) string { return "none" }

// Reconcile implements Offloader.
func (NoOffloader) Reconcile([]Flow) {}

// Close implements Offloader.
func (NoOffloader) Close() error { return nil }

// Guard filters unauthenticated sources at the server's UDP ports. The server registers the 5-tuples that have an
// allocation, from one goroutine at a time.
type Guard interface {
	Admit(client, server netip.AddrPort) error
	Forget(client, server netip.AddrPort) error
}

// Socket is a UDP port that carries TURN. One goroutine reads; any may write.
type Socket interface {
	// Read waits for a datagram. net.ErrClosed ends the server's interest.
	Read(b []byte) (int, udp.Path, error)
	Write(b []byte, to udp.Path) error
	LocalAddr() netip.AddrPort
	Close() error
}

// Media is the media port of this very process, which relayed datagrams reach without a socket. Deliver copies b and does not block;
// false: the datagram is lost. Responses come through Server.OpenTunnel.
type Media interface {
	Deliver(from, to netip.AddrPort, b []byte) bool
}

// Transport is how a client speaks to the server.
type Transport string

// The transports.
const (
	UDP  Transport = "udp"
	TCP  Transport = "tcp"
	TLS  Transport = "tls"
	DTLS Transport = "dtls"
)

// Listener accepts clients. What it accepts is ready but for the handshake of a *tls.Conn or *dtls.Conn.
type Listener struct {
	net.Listener
	Transport Transport
}

// Limits bounds what is taken. Zero is the default in brackets, a negative number no limit. Of Allocations and Connections one
// address has no more than it leaves to others, under however many names.
type Limits struct {
	Allocations     int     // at once [10000]
	UserAllocations int     // of one user [20]
	UserBytes       float64 // per second, of all allocations of one user, in both directions together [no limit]
	RealmBytes      float64 // per second, of all users of the realm [no limit]
	Permissions     int     // of one allocation; as many channels [64]
	Connections     int     // over TCP, TLS and DTLS at once [20000]
	// SourceRequests and Requests bound what is answered per second to those who have not authenticated, of one source and of all
	// [20, 5000]. Requests does not bound challenges.
	SourceRequests, Requests float64
}

// Config is what a Server is made of.
type Config struct {
	Rules

	Sockets   []Socket
	Listeners []Listener

	// Relay4 and Relay6 are the addresses that relayed ones are opened on; an invalid one: none of that family.
	Relay4, Relay6 netip.Addr
	// Public4 and Public6 are what clients see instead, behind a NAT that preserves ports.
	Public4, Public6 netip.Addr
	// DefaultFamily is for clients that request no address family.
	DefaultFamily Family
	// DisableTCPRelay refuses TCP allocations (RFC 6062) with 442.
	DisableTCPRelay bool
	// ClassicSTUN answers the Binding requests of RFC 3489 over UDP, and adds MAPPED-ADDRESS to all other Binding responses.
	ClassicSTUN bool
	// FirstPort and LastPort bound the ports of relayed addresses [49152, 65535] (RFC 8656 §7.2).
	FirstPort, LastPort uint16
	// ListenPeers opens the UDP socket of a relayed address; nil: the system's. A data plane that reads them itself gives its own.
	ListenPeers func(netip.AddrPort) (net.PacketConn, error)

	// Records keeps the allocations of UDP clients beyond the server; nil: they end with it. The server
	// replays a record as soon as it has its socket and its addresses. The caller closes the store after the server.
	Records *records.Store

	Offloader Offloader    // NoOffloader
	Guard     Guard        // none
	Media     Media        // nil: peers that are the media port are reached by the socket, as others
	Log       *slog.Logger // none
	// Allocated is called with each new allocation, under locks of the server, so that it must not wait; nil: nobody wants to know.
	Allocated func()
}

func (c *Config) defaults() error {
	if !c.Relay4.IsValid() && !c.Relay6.IsValid() {
		return errors.New("turn: no relay address")
	}
	if c.FirstPort == 0 {
		c.FirstPort = 49152
	}
	if c.LastPort == 0 {
		c.LastPort = 65535
	}
	if c.FirstPort > c.LastPort {
		return errors.New("turn: the relay port range is empty")
	}
	if c.ListenPeers == nil {
		c.ListenPeers = func(a netip.AddrPort) (net.PacketConn, error) {
			return net.ListenUDP("udp", net.UDPAddrFromAddrPort(a))
		}
	}
	if c.Offloader == nil {
		c.Offloader = NoOffloader{}
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	if c.Allocated == nil {
		c.Allocated = func() {}
	}
	return c.Rules.validate()
}

func (l *Limits) defaults() {
	for _, d := range []struct {
		v *int
		d int
	}{{&l.Allocations, 10000}, {&l.UserAllocations, 20}, {&l.Permissions, 64}, {&l.Connections, 20000}} {
		switch {
		case *d.v == 0:
			*d.v = d.d
		case *d.v < 0:
			*d.v = int(^uint(0) >> 1)
		}
	}
	if l.SourceRequests == 0 {
		l.SourceRequests = 20
	}
	if l.Requests == 0 {
		l.Requests = 5000
	}
}

// Allocation is one allocation as it is shown to the operator.
type Allocation struct {
	ID              string
	Transport       Transport
	Client, Server  netip.AddrPort
	Relayed         netip.AddrPort
	TCP             bool // relays connections (RFC 6062)
	Realm, User     string
	Credential      auth.Fingerprint // of the last request of its client
	Created         time.Time
	Expires         time.Time // unless it is refreshed
	Mobile          bool      // moves with its client (RFC 8016)
	Permissions     []netip.Addr
	Channels        []Channel
	Up, Down        Counters
	OffloadedUp     Counters
	OffloadedDown   Counters
	DroppedPackets  uint64 // over the limit of its user
	RefusedByPolicy uint64 // packets to or from peers without permission
}

// Channel is a bound channel.
type Channel struct {
	Number    uint16
	Peer      netip.AddrPort
	Offloaded bool
	Engine    string // "server", or the offloader's name
}
