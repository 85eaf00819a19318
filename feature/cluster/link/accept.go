package link

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/pki"
	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	// After a takeover, a peer may open a link for a request of each of its clients at once.
	maxHandshakesPerSource = 2048
	acceptRetryDelay       = 100 * time.Millisecond
)

// Listen returns the listener of a protocol. Its Accept returns a [*Conn] from another member.
// Listen panics if the protocol has an open listener.
func (e *Endpoint) Listen(protocol string) *Listener { return e.addListener(protocol, false) }

// ListenAnonymous is like Listen, but also accepts peers without a certificate; see [DialPinned].
func (e *Endpoint) ListenAnonymous(protocol string) net.Listener {
	return e.addListener(protocol, true)
}

// Serve accepts links until the context ends or the Endpoint is closed. The port and established
// links stay open when it returns, and it may be called again.
func (e *Endpoint) Serve(ctx context.Context) error {
	defer e.http.refuseStreams()
	port := e.cfg.Listener
	port.SetDeadline(time.Time{})
	interrupted := make(chan struct{})
	stop := context.AfterFunc(ctx, func() {
		port.SetDeadline(time.Unix(1, 0))
		close(interrupted)
	})
	defer func() {
		if !stop() {
			<-interrupted
		}
	}()
	for {
		tcp, err := port.AcceptTCP()
		switch {
		case err == nil:
			e.startHandshake(tcp)
		case ctx.Err() != nil || errors.Is(err, net.ErrClosed):
			return nil
		default: // such as a lack of file descriptors
			e.logRefusal(port.Addr(), err)
			run.Sleep(ctx, acceptRetryDelay)
		}
	}
}

func (e *Endpoint) startHandshake(tcp *net.TCPConn) {
	source := remoteIP(tcp)
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed || e.handshakes[source] >= maxHandshakesPerSource {
		e.stats.RefusedOverload++
		tcp.Close()
		return
	}
	e.handshakes[source]++
	e.conns[tcp] = pki.Peer{}
	counted := net.Conn(tcp)
	if !e.members[source] {
		counted, _ = e.cfg.Budget.Admit(tcp) // if it is closed, the handshake fails
	}
	e.wg.Go(func() {
		defer e.endHandshake(source)
		if err := e.acceptLink(tcp, counted); err != nil {
			counted.Close()
			e.untrackConn(tcp)
			if !errors.Is(err, io.EOF) && !errors.Is(err, syscall.ECONNRESET) { // a port probe, or a peer that gave up
				e.logRefusal(tcp.RemoteAddr(), err)
			}
		}
	})
}

func remoteIP(tcp *net.TCPConn) netip.Addr {
	return tcp.RemoteAddr().(*net.TCPAddr).AddrPort().Addr().Unmap()
}

func (e *Endpoint) endHandshake(source netip.Addr) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.handshakes[source]--; e.handshakes[source] == 0 {
		delete(e.handshakes, source)
	}
}

func (e *Endpoint) logRefusal(from net.Addr, err error) {
	if e.logRate.Allow() {
		e.cfg.Log.Warn("cluster link refused", "from", from.String(), "err", err)
	}
}

// acceptLink completes the handshake and passes the link to the listener of its protocol.
func (e *Endpoint) acceptLink(tcp *net.TCPConn, counted net.Conn) error {
	tcp.SetKeepAliveConfig(keepAlive)
	tcp.SetDeadline(time.Now().Add(handshakeTimeout))
	c := &Conn{Conn: tls.Server(counted, &tls.Config{GetConfigForClient: e.configureTLS})}
	if err := c.Handshake(); err != nil {
		// A node of another cluster rejects this node's certificate before it shows its own.
		if strings.Contains(err.Error(), "remote error: tls: bad certificate") {
			e.count(&e.stats.RefusedCertificate)
			return errors.New("the peer rejected this node's certificate: it belongs to another cluster or expected another node")
		}
		e.count(&e.stats.RefusedMalformed)
		return err
	}
	l, refusal, counter := e.authorizeLink(c)
	if e.isBlocked(c.peer.Name) {
		return io.EOF // to the peer, as to this node, the link is cut
	}
	e.count(counter)
	if err := writeVerdict(c, refusal); err != nil {
		return err
	}
	if refusal.Reason != accepted {
		return errors.New(refusal.Message)
	}
	tcp.SetDeadline(time.Time{})
	budget.Find(counted).Release() // the listener of an anonymous protocol has its own limit
	if !e.trackConn(c) {
		return nil
	}
	if c.peer.Key != "" {
		e.mu.Lock()
		e.sources[c.peer.Key] = remoteIP(tcp).WithZone("")
		e.mu.Unlock()
	}
	select {
	case l.conns <- c:
	case <-l.done:
		c.Close()
	case <-e.done:
	}
	return nil
}

func (e *Endpoint) configureTLS(hello *tls.ClientHelloInfo) (*tls.Config, error) {
	id := selectALPN(e.cfg.Version, hello.SupportedProtos)
	if id == "" {
		return nil, errors.New("the peer is not a Sotto node")
	}
	return &tls.Config{
		MinVersion: tls.VersionTLS13, NextProtos: []string{id}, SessionTicketsDisabled: true,
		Certificates: []tls.Certificate{*e.cfg.Identity.TLSCertificate()},
		ClientAuth:   tls.RequestClientCert, // TLS proves possession of the key; authorizeLink checks the certificate
	}, nil
}

// authorizeLink identifies the peer of c, and returns the verdict and its counter.
func (e *Endpoint) authorizeLink(c *Conn) (*Listener, Refusal, *uint64) {
	state := c.ConnectionState()
	version, protocol, _ := parseALPN(state.NegotiatedProtocol)
	c.version = version
	e.mu.Lock()
	l := e.listeners[protocol]
	e.mu.Unlock()

	if len(state.PeerCertificates) > 0 {
		var err error
		if c.peer, err = pki.Verify(e.cfg.Identity.Authority().Certificate(), state.PeerCertificates[0], time.Now()); err != nil {
			return nil, Refusal{BadCertificate, err.Error()}, &e.stats.RefusedCertificate
		}
		if e.cfg.Removed(c.peer.Key) {
			return nil, Refusal{Removed, fmt.Sprintf("node %s was removed from the cluster", c.peer.Name)}, &e.stats.RefusedRemoved
		}
	} else if l == nil || !l.anonymous {
		return nil, Refusal{BadCertificate, "a node certificate is required"}, &e.stats.RefusedCertificate
	}
	if !speaksVersion(e.cfg.Version, version) {
		return nil, Refusal{BadVersion, fmt.Sprintf("cluster protocol version %d is too far from version %d of node %s; upgrade the older node one version at a time",
			version, e.cfg.Version, e.Self())}, &e.stats.RefusedVersion
	}
	if err := e.cfg.CheckVersion(c.peer.Name, protocol); err != nil {
		return nil, Refusal{BadVersion, err.Error()}, &e.stats.RefusedVersion
	}
	if l == nil {
		return nil, Refusal{UnknownProtocol, fmt.Sprintf("node %s does not serve the protocol %.40q", e.Self(), protocol)}, &e.stats.RefusedProtocol
	}
	return l, Refusal{}, &e.stats.Accepted
}

// Listener accepts the links of one protocol.
type Listener struct {
	endpoint  *Endpoint
	protocol  string
	anonymous bool
	conns     chan *Conn
	done      chan struct{}
	once      sync.Once
}

func (e *Endpoint) addListener(protocol string, anonymous bool) *Listener {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.listeners[protocol] != nil {
		panic("link: two listeners for protocol " + protocol)
	}
	l := &Listener{endpoint: e, protocol: protocol, anonymous: anonymous, conns: make(chan *Conn), done: make(chan struct{})}
	e.listeners[protocol] = l
	return l
}

// Accept implements net.Listener.
func (l *Listener) Accept() (net.Conn, error) {
	c, _, err := l.AcceptPeer()
	return c, err
}

// AcceptPeer is Accept, and also returns the authenticated node.
func (l *Listener) AcceptPeer() (net.Conn, node.ID, error) {
	select {
	case c := <-l.conns:
		return c, c.Peer(), nil
	case <-l.done:
	case <-l.endpoint.done:
	}
	return nil, "", net.ErrClosed
}

// Close implements net.Listener.
func (l *Listener) Close() error {
	l.once.Do(func() {
		l.endpoint.mu.Lock()
		defer l.endpoint.mu.Unlock()
		delete(l.endpoint.listeners, l.protocol)
		close(l.done)
	})
	return nil
}

// Addr implements net.Listener.
func (l *Listener) Addr() net.Addr {
	if port := l.endpoint.cfg.Listener; port != nil {
		return port.Addr()
	}
	return &net.TCPAddr{}
}
