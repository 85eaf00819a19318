package ua

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
	"github.com/sotto-edge/sotto/feature/sip/trace"
	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
)

const connectTimeout = 10 * time.Second

// flow is a path to a peer: a connection, or an address on the UDP socket (RFC 5626 §3.1).
type flow struct {
	Peer
	stream *stream // nil for UDP
	// source is where a datagram came from. Addr may have the port in Via instead, which the sender chooses.
	source netip.AddrPort
}

// findSender returns the peer by which the Guard recognizes a registered phone.
func (f flow) findSender() Peer { return Peer{Transport: f.Transport, Addr: cmp.Or(f.source, f.Addr)} }

// isOpen reports whether messages can be sent without a new connection.
func (f flow) isOpen() bool {
	return f.Transport == UDP || f.stream != nil && !f.stream.isClosed()
}

// retain exempts the flow's connection from the idle timeout until release is called.
func (f flow) retain() (release func()) {
	if f.stream == nil {
		return func() {}
	}
	f.stream.users.Add(1)
	return func() { f.stream.users.Add(-1) }
}

// destination is a next hop.
type destination struct {
	transport  Transport
	addr       netip.AddrPort
	serverName string         // the name that a TLS server must prove
	roots      *x509.CertPool // verify it; nil means those that the Config gives for serverName
	local      netip.Addr     // the source address that the peer knows, if any
	stream     *stream        // an existing connection to use, or nil
}

// transports owns the sockets. It replaces sipgo's transport layer, which has no connection limits
// and, once a request's connection has closed, connects to the host named in its Via.
type transports struct {
	agent    *Agent
	udp      *net.UDPConn
	tcp, tls *net.TCPListener

	mu     sync.Mutex
	dialed map[destination]*stream
}

func (t *transports) listen(cfg *Config) error {
	if cfg.Listen != "" {
		if err := t.listenPlain(cfg.Listen); err != nil {
			return fmt.Errorf("ua: listen for SIP: %w", err)
		}
	}
	if cfg.TLSListen != "" {
		l, err := hostaddr.ListenTCP(cfg.TLSListen)
		if err != nil {
			t.closeListeners()
			return fmt.Errorf("ua: listen for SIP over TLS: %w", err)
		}
		t.tls = l
	}
	return nil
}

// listenPlain binds UDP and TCP to one port. A free TCP port may be taken for UDP, hence the retry.
func (t *transports) listenPlain(address string) error {
	want, err := net.ResolveTCPAddr("tcp", address)
	if err != nil {
		return err
	}
	for attempt := 0; ; attempt++ {
		tcp, err := hostaddr.ListenTCP(address)
		if err != nil {
			return err
		}
		udp, err := hostaddr.ListenUDPBeside(tcp)
		if err == nil {
			_ = udp.SetReadBuffer(1 << 20) // best effort, for bursts of calls
			enablePacketInfo(udp)
			t.tcp, t.udp = tcp, udp
			return nil
		}
		tcp.Close()
		if want.Port != 0 || attempt == 20 {
			return err
		}
	}
}

func (t *transports) serve() {
	if t.udp != nil {
		t.agent.spawn(t.readDatagrams)
		t.agent.spawn(func() { t.acceptStreams(t.tcp, TCP) })
	}
	if t.tls != nil {
		t.agent.spawn(func() { t.acceptStreams(t.tls, TLS) })
	}
}

func (t *transports) closeListeners() {
	if t.udp != nil {
		t.udp.Close()
		t.tcp.Close()
	}
	if t.tls != nil {
		t.tls.Close()
	}
}

func (t *transports) listenerAddr(transport Transport) netip.AddrPort {
	switch {
	case transport == TLS && t.tls != nil:
		return addrPort(t.tls.Addr())
	case (transport == UDP || transport == TCP) && t.tcp != nil:
		return addrPort(t.tcp.Addr())
	}
	return netip.AddrPort{}
}

func addrPort(addr net.Addr) netip.AddrPort {
	return unmap(addr.(interface{ AddrPort() netip.AddrPort }).AddrPort())
}

func unmap(addr netip.AddrPort) netip.AddrPort {
	return netip.AddrPortFrom(addr.Addr().Unmap(), addr.Port())
}

func (t *transports) readDatagrams() {
	buf, control := make([]byte, sipmsg.MaxSize+1), make([]byte, 128)
	for {
		n, controlSize, _, from, err := t.udp.ReadMsgUDPAddrPort(buf, control)
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil || len(bytes.Trim(buf[:n], "\r\n \x00")) == 0 {
			continue // an ICMP error or a NAT keepalive
		}
		from = unmap(from)
		if admitted := t.agent.guard.admitMessage(UDP, from); admitted != admitNothing {
			m, err := sipmsg.Parse(buf[:n])
			t.agent.receiveMessage(flow{Peer: Peer{Transport: UDP, Addr: from, Local: parsePacketInfo(control[:controlSize])}}, m, err, admitted)
		}
	}
}

// findLocalAddr returns the source address toward a destination: that of the listener, the one that
// the destination prefers if this host still has it, or that of the route. It sends nothing.
func (t *transports) findLocalAddr(d destination) netip.Addr {
	listening := t.listenerAddr(d.transport).Addr()
	if !listening.IsUnspecified() {
		return listening
	}
	for _, source := range []netip.Addr{d.local, {}} {
		if conn, err := net.DialUDP("udp", &net.UDPAddr{IP: source.AsSlice()}, net.UDPAddrFromAddrPort(d.addr)); err == nil {
			defer conn.Close()
			return addrPort(conn.LocalAddr()).Addr()
		}
	}
	return listening
}

func (t *transports) acceptStreams(l *net.TCPListener, transport Transport) {
	for {
		conn, err := l.Accept()
		if err != nil {
			select {
			case <-t.agent.ctx.Done():
				return
			case <-time.After(100 * time.Millisecond): // out of file descriptors
				continue
			}
		}
		release, ok := t.agent.guard.admitConnection(addrPort(conn.RemoteAddr()).Addr())
		if !ok || !t.agent.spawn(func() { defer release(); t.serveAccepted(conn, transport) }) {
			conn.Close()
		}
	}
}

func (t *transports) serveAccepted(conn net.Conn, transport Transport) {
	a := t.agent
	if !a.cfg.Trusted(addrPort(conn.RemoteAddr()).Addr()) {
		var ok bool
		if conn, ok = a.cfg.Budget.Admit(conn); !ok {
			return
		}
	}
	if transport == TLS {
		config := newTLSConfig()
		config.GetCertificate = a.cfg.Certificate
		if wants := a.cfg.WantsCertificate; wants == nil || wants(addrPort(conn.RemoteAddr()).Addr()) {
			config.ClientAuth = tls.RequestClientCert
		}
		server := tls.Server(conn, config)
		ctx, cancel := context.WithTimeout(a.ctx, connectTimeout)
		err := server.HandshakeContext(ctx)
		cancel()
		if err != nil {
			a.stats.handshakeFailures.Add(1)
			a.log.write(logLevel, "SIP TLS handshake failed", "source", conn.RemoteAddr().String(), "error", fmt.Sprintf("%.200s", err))
			conn.Close()
			return
		}
		budget.Find(conn).NoteProgress()
		conn = server
	}
	s := newStream(a, conn)
	if server, ok := conn.(*tls.Conn); ok {
		s.peer.ServerName = server.ConnectionState().ServerName
	}
	s.run()
}

// newTLSConfig allows TLS 1.3, and TLS 1.2 with forward secrecy and authenticated encryption.
func newTLSConfig() *tls.Config {
	return &tls.Config{MinVersion: tls.VersionTLS12, CipherSuites: []uint16{
		tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, tls.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
		tls.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384, tls.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
		tls.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256, tls.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
	}}
}

var errUDPDisabled = errors.New("SIP over UDP is disabled")

// connect returns a flow to a destination, reusing a connection where possible.
func (t *transports) connect(ctx context.Context, d destination) (flow, error) {
	if d.transport == UDP {
		if t.udp == nil {
			return flow{}, errUDPDisabled
		}
		return flow{Peer: Peer{Transport: UDP, Addr: d.addr, Local: t.findLocalAddr(d)}}, nil
	}
	if d.stream != nil {
		return d.stream.flow(), nil
	}
	d.local = t.findLocalAddr(d)
	// The roots are part of the key, so a connection serves only those who would have accepted its certificate.
	if find := t.agent.cfg.RootsFor; d.transport == TLS && d.roots == nil && find != nil {
		d.roots = find(d.serverName)
	}
	t.mu.Lock()
	s := t.dialed[d]
	t.mu.Unlock()
	if s != nil && !s.isClosed() {
		return s.flow(), nil
	}
	conn, err := t.dial(ctx, d)
	if err != nil {
		return flow{}, err
	}
	s = newStream(t.agent, conn)
	s.dialed = &d
	t.mu.Lock()
	if other := t.dialed[d]; other != nil && !other.isClosed() {
		t.mu.Unlock()
		conn.Close()
		return other.flow(), nil
	}
	t.dialed[d] = s
	t.mu.Unlock()
	if !t.agent.spawn(func() { s.run(); t.forgetStream(d, s) }) {
		conn.Close()
		return flow{}, net.ErrClosed
	}
	return s.flow(), nil
}

func (t *transports) forgetStream(d destination, s *stream) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.dialed[d] == s {
		delete(t.dialed, d)
	}
}

func (t *transports) dial(ctx context.Context, d destination) (net.Conn, error) {
	dialer := &net.Dialer{Timeout: connectTimeout}
	// Carriers allow the address at which they reach the agent.
	if local := d.local; local.BitLen() == d.addr.Addr().BitLen() && !local.IsUnspecified() {
		dialer.LocalAddr = net.TCPAddrFromAddrPort(netip.AddrPortFrom(local, 0))
	}
	if d.transport == TCP {
		return dialer.DialContext(ctx, "tcp", d.addr.String())
	}
	cfg := &t.agent.cfg
	config := newTLSConfig()
	config.RootCAs, config.ServerName = cmp.Or(d.roots, cfg.RootCAs), d.serverName
	if cfg.Certificate != nil {
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return cfg.Certificate(&tls.ClientHelloInfo{})
		}
	}
	return (&tls.Dialer{NetDialer: dialer, Config: config}).DialContext(ctx, "tcp", d.addr.String())
}

// send transmits a message without waiting for the peer.
func (t *transports) send(f flow, data []byte) error {
	t.agent.stats.sent.Add(1)
	if t.agent.cfg.Trace != nil {
		m, _ := sipmsg.Parse(data)
		t.traceMessage(f, m, true, nil)
	}
	return t.write(f, data)
}

func (t *transports) traceMessage(f flow, m *sipmsg.Message, sent bool, parseErr error) {
	cfg := &t.agent.cfg
	event := trace.Event{Sent: sent, Trusted: cfg.Trusted(f.Addr.Addr()), Transport: string(f.Transport), Peer: f.Addr}
	if fault, ok := errors.AsType[*sipmsg.Error](parseErr); ok {
		event.Fault = fault.Text
	}
	cfg.Trace.Record(event, m)
}

// sendKeepalive refreshes NAT bindings on a flow (RFC 5626 §3.5.1).
func (t *transports) sendKeepalive(f flow) { _ = t.write(f, []byte("\r\n\r\n")) }

func (t *transports) write(f flow, data []byte) error {
	if f.stream != nil {
		return f.stream.write(data)
	}
	if t.udp == nil {
		return errUDPDisabled
	}
	_, _, err := t.udp.WriteMsgUDPAddrPort(data, formatPacketInfo(f.Local), f.Addr)
	if err != nil && f.Local.IsValid() { // a floating address may have moved to another host
		_, err = t.udp.WriteToUDPAddrPort(data, f.Addr)
	}
	return err
}

// localURI returns the URI at which the peer of a flow reaches the agent over the same transport.
func (t *transports) localURI(f flow) sipmsg.URI {
	uri := sipmsg.URI{Scheme: "sip", Port: t.listenerAddr(f.Transport).Port()}
	if advertise := t.agent.cfg.Advertise; advertise != nil {
		uri.Host = advertise(f.Peer)
	}
	if uri.Host == "" {
		uri.Host = f.Local.WithZone("").String()
	}
	if uri.Port == 0 && f.stream != nil {
		uri.Port = addrPort(f.stream.conn.LocalAddr()).Port()
	}
	if f.Transport != UDP {
		uri.Params = uri.Params.With("transport", string(f.Transport))
	}
	return uri
}
