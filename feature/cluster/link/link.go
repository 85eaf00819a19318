// Package link implements the authenticated connections between the nodes of a cluster: TLS 1.3 on
// one TCP port, with both sides verified against the cluster CA.
//
// Start with [New] and [Endpoint.Serve]. ALPN (RFC 7301) selects the protocol and the cluster
// protocol version, as "sotto/VERSION/PROTOCOL". After the handshake the server sends a verdict, so
// that a dialer learns why it is refused, which a TLS alert could not tell it.
package link

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"net/netip"
	"runtime"
	"slices"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/pki"
	"github.com/sotto-edge/sotto/internal/net/budget"
)

// Version is the cluster protocol version of this release. A node also speaks the previous version,
// so that a cluster can be upgraded one node at a time.
const Version = 1

const handshakeTimeout = 5 * time.Second

// keepAlive detects the loss of an idle connection's peer within about ten seconds.
var keepAlive = net.KeepAliveConfig{Enable: true, Idle: 4 * time.Second, Interval: 2 * time.Second, Count: 3}

// Config configures an Endpoint.
type Config struct {
	Identity *pki.Identity
	// Listener is the TCP port of the links. The Endpoint closes it. Nil: the Endpoint only dials.
	Listener *net.TCPListener
	// Resolve returns the address of a node's links.
	Resolve func(node.ID) (netip.AddrPort, bool)
	// Removed reports whether a key belongs to a node that was removed from the cluster. Nil: none does.
	Removed func(pki.KeyID) bool
	// CheckVersion returns an error if a member's release is too old for a link of a protocol. Optional.
	CheckVersion func(peer node.ID, protocol string) error
	// WrapHandler, if set, wraps the handler of HTTP requests from other nodes.
	WrapHandler func(http.Handler) http.Handler
	// Budget has the handshakes from addresses at which no member has authenticated. Optional.
	Budget *budget.Budget
	// Version overrides the protocol version in tests.
	Version int
	Log     *slog.Logger
}

// Stats counts links.
type Stats struct {
	Open               int    `metric:"open" help:"Open links to and from other nodes."`
	Accepted           uint64 `metric:"accepted_total" help:"Links accepted from other nodes."`
	DialFailures       uint64 `metric:"dial_failures_total" help:"Links to other nodes that could not be established."`
	RefusedMalformed   uint64 `metric:"refused_malformed_total" help:"Connections refused because of a malformed or incomplete handshake."`
	RefusedCertificate uint64 `metric:"refused_certificate_total" help:"Connections refused because of a missing, foreign or expired certificate."`
	RefusedRemoved     uint64 `metric:"refused_removed_total" help:"Connections refused because the peer was removed from the cluster."`
	RefusedVersion     uint64 `metric:"refused_version_total" help:"Connections refused because the peer's protocol version is too far from this node's."`
	RefusedProtocol    uint64 `metric:"refused_protocol_total" help:"Connections refused because this node does not serve the requested protocol."`
	RefusedOverload    uint64 `metric:"refused_overload_total" help:"Connections refused because their source had too many handshakes in progress."`
}

// Endpoint dials and accepts the links of one node. It is safe for concurrent use.
type Endpoint struct {
	cfg     Config
	http    *httpLinks
	logRate *rate.Limiter // of refusals, which anyone can cause
	done    chan struct{}
	wg      sync.WaitGroup

	mu         sync.Mutex
	closed     bool
	listeners  map[string]*Listener
	conns      map[*net.TCPConn]pki.Peer // empty during the handshake and for anonymous peers
	blocked    []node.ID
	handshakes map[netip.Addr]int
	members    map[netip.Addr]bool      // addresses at which a member has authenticated
	sources    map[pki.KeyID]netip.Addr // of each member's last accepted link
	stats      Stats
}

// New returns an Endpoint that can dial. It accepts links while Serve runs.
func New(cfg Config) *Endpoint {
	if cfg.Version == 0 {
		cfg.Version = Version
	}
	if cfg.Removed == nil {
		cfg.Removed = func(pki.KeyID) bool { return false }
	}
	if cfg.CheckVersion == nil {
		cfg.CheckVersion = func(node.ID, string) error { return nil }
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	e := &Endpoint{
		cfg: cfg, logRate: rate.NewLimiter(rate.Every(10*time.Second), 10), done: make(chan struct{}),
		listeners: map[string]*Listener{}, conns: map[*net.TCPConn]pki.Peer{}, handshakes: map[netip.Addr]int{},
		members: map[netip.Addr]bool{}, sources: map[pki.KeyID]netip.Addr{},
	}
	e.http = newHTTPLinks(e)
	return e
}

// Self returns the name of this node.
func (e *Endpoint) Self() node.ID { return e.cfg.Identity.Name() }

// FindSource returns the address from which a member has last connected to this process, or the zero value.
func (e *Endpoint) FindSource(key pki.KeyID) netip.Addr {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.sources[key]
}

// Dial opens a new connection to a node. The context bounds only the establishment. If the node
// refuses, the error is a [*Refusal].
func (e *Endpoint) Dial(ctx context.Context, to node.ID, protocol string) (*Conn, error) {
	addr, ok := e.cfg.Resolve(to)
	if !ok {
		e.count(&e.stats.DialFailures)
		return nil, fmt.Errorf("link: node %s is not a known member of the cluster", to)
	}
	return e.DialAddr(ctx, addr, to, protocol)
}

// DialAddr is like Dial for a given address. If to is empty, any member may answer.
func (e *Endpoint) DialAddr(ctx context.Context, addr netip.AddrPort, to node.ID, protocol string) (*Conn, error) {
	if e.isBlocked(to) {
		return nil, fmt.Errorf("link: the link to node %s is suspended", to)
	}
	c, err := dialLink(ctx, addr.String(), protocol, e.cfg.Version, e.cfg.Identity.TLSCertificate(), func(state tls.ConnectionState) (pki.Peer, error) {
		peer, err := pki.Verify(e.cfg.Identity.Authority().Certificate(), state.PeerCertificates[0], time.Now())
		switch {
		case err != nil:
			return peer, err
		case to != "" && peer.Name != to:
			return peer, fmt.Errorf("node %s answered instead", peer.Name)
		case e.cfg.Removed(peer.Key):
			return peer, fmt.Errorf("node %s was removed from the cluster", peer.Name)
		}
		return peer, nil
	})
	if err == nil && !e.trackConn(c) {
		err = net.ErrClosed
	}
	if err != nil {
		e.count(&e.stats.DialFailures)
		if to == "" {
			return nil, fmt.Errorf("link: dial %s: %w", addr, err)
		}
		return nil, fmt.Errorf("link: dial node %s at %s: %w", to, addr, err)
	}
	return c, nil
}

// DialPinned opens a connection without a client certificate, for a node that is not yet a member.
// The server must be a member of the cluster whose CA has the given pin.
func DialPinned(ctx context.Context, addr string, pin pki.Pin, protocol string) (*Conn, error) {
	c, err := dialLink(ctx, addr, protocol, Version, new(tls.Certificate), func(state tls.ConnectionState) (pki.Peer, error) {
		chain := state.PeerCertificates
		if len(chain) != 2 || pki.PinOf(chain[1]) != pin {
			return pki.Peer{}, errors.New("the server belongs to a different cluster")
		}
		return pki.Verify(chain[1], chain[0], time.Now())
	})
	if err != nil {
		return nil, fmt.Errorf("link: dial %s: %w", addr, err)
	}
	return c, nil
}

// DisconnectRemoved closes the links of nodes for which Config.Removed now reports true.
func (e *Endpoint) DisconnectRemoved() {
	for tcp, peer := range e.copyConns() {
		if e.isExcluded(peer) {
			tcp.Close()
			e.untrackConn(tcp)
		}
	}
}

// Disconnect closes the links to and from a node.
func (e *Endpoint) Disconnect(id node.ID) {
	for tcp, peer := range e.copyConns() {
		if peer.Name == id {
			tcp.Close()
			e.untrackConn(tcp)
		}
	}
}

// SetBlocked closes the links to these nodes, and refuses new ones until the next call.
func (e *Endpoint) SetBlocked(nodes []node.ID) {
	e.mu.Lock()
	e.blocked = nodes
	e.mu.Unlock()
	e.DisconnectRemoved()
}

func (e *Endpoint) isBlocked(id node.ID) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Contains(e.blocked, id)
}

func (e *Endpoint) isExcluded(peer pki.Peer) bool {
	return peer.Key != "" && (e.cfg.Removed(peer.Key) || e.isBlocked(peer.Name))
}

// Stats returns the counters.
func (e *Endpoint) Stats() Stats {
	e.mu.Lock()
	defer e.mu.Unlock()
	s := e.stats
	s.Open = len(e.conns)
	return s
}

// Close closes the port and all links, and waits for the Endpoint's goroutines.
func (e *Endpoint) Close() error {
	e.mu.Lock()
	closed := e.closed
	e.closed = true
	e.mu.Unlock()
	var err error
	if !closed {
		close(e.done)
		if e.cfg.Listener != nil {
			err = e.cfg.Listener.Close()
		}
		for tcp := range e.copyConns() {
			tcp.Close()
		}
		e.http.close()
	}
	e.wg.Wait()
	return err
}

func (e *Endpoint) count(counter *uint64) {
	e.mu.Lock()
	defer e.mu.Unlock()
	*counter++
}

func (e *Endpoint) copyConns() map[*net.TCPConn]pki.Peer {
	e.mu.Lock()
	defer e.mu.Unlock()
	return maps.Clone(e.conns)
}

// trackConn registers an established link. It closes the link and returns false if the Endpoint is
// closed or the peer was removed during the handshake.
func (e *Endpoint) trackConn(c *Conn) bool {
	tcp := c.NetConn().(*net.TCPConn)
	e.mu.Lock()
	closed := e.closed
	e.conns[tcp] = c.peer
	if c.peer.Key != "" {
		e.members[remoteIP(tcp)] = true
	}
	e.mu.Unlock()
	if closed || e.isExcluded(c.peer) {
		tcp.Close()
		e.untrackConn(tcp)
		return false
	}
	c.endpoint = e
	runtime.AddCleanup(c.Conn, e.untrackConn, tcp) // for callers that close NetConn instead
	return true
}

func (e *Endpoint) untrackConn(tcp *net.TCPConn) {
	e.mu.Lock()
	defer e.mu.Unlock()
	delete(e.conns, tcp)
}

// Conn is an established link.
type Conn struct {
	*tls.Conn
	peer     pki.Peer
	version  int
	endpoint *Endpoint // nil after DialPinned
}

// NetConn returns the link's *net.TCPConn.
func (c *Conn) NetConn() net.Conn {
	if counted := budget.Find(c.Conn); counted != nil {
		return counted.Unwrap()
	}
	return c.Conn.NetConn()
}

// Peer returns the name of the other node. It is empty for an anonymous peer.
func (c *Conn) Peer() node.ID { return c.peer.Name }

// Version returns the highest protocol version that both nodes speak.
func (c *Conn) Version() int { return c.version }

// Close closes the link.
func (c *Conn) Close() error {
	if c.endpoint != nil {
		defer c.endpoint.untrackConn(c.NetConn().(*net.TCPConn))
	}
	return c.Conn.Close()
}
