package appliance

import (
	"crypto/tls"
	"errors"
	"net"
	"net/netip"
	"syscall"

	"github.com/pion/dtls/v3"

	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/turn"
)

// turnListeners are the sockets and listeners for TURN clients.
type turnListeners struct {
	sockets   []turn.Socket
	listeners []turn.Listener
}

func (d turnListeners) close() {
	for _, s := range d.sockets {
		_ = s.Close()
	}
	for _, l := range d.listeners {
		_ = l.Close()
	}
}

// listen opens the TURN ports. UDP and DTLS get one socket per address, so that a response leaves
// from the address that received the request.
func (r *turnServer) listen(local []netip.Prefix, cert *tlscert.Source) (turnListeners, error) {
	plain, err := listenOnAll(r.cfg.Listen, local, r.openPlain)
	if err != nil || r.cfg.TLSListen == "" {
		return plain, err
	}
	secure, err := listenOnAll(r.cfg.TLSListen, local, func(at netip.AddrPort, d *turnListeners) (uint16, error) { return r.openSecure(at, d, cert) })
	if err != nil {
		plain.close()
		return turnListeners{}, err
	}
	return turnListeners{sockets: plain.sockets, listeners: append(plain.listeners, secure.listeners...)}, nil
}

// maxPortAttempts is how many ephemeral ports are tried.
const maxPortAttempts = 32

// listenOnAll opens the same port on every address that a configured listen address stands for.
// For port 0 the system picks one for the first socket; if that port is in use for another protocol
// or address, listenOnAll starts over.
func listenOnAll(text string, local []netip.Prefix, open func(netip.AddrPort, *turnListeners) (uint16, error)) (turnListeners, error) {
	at, err := expandListenAddress(text, local)
	if err != nil {
		return turnListeners{}, err
	}
	for try := 1; ; try++ {
		var d turnListeners
		port := at[0].Port()
		for i := 0; i < len(at) && err == nil; i++ {
			port, err = open(netip.AddrPortFrom(at[i].Addr(), port), &d)
		}
		if err == nil {
			return d, nil
		}
		d.close()
		if at[0].Port() != 0 || try == maxPortAttempts || !errors.Is(err, syscall.EADDRINUSE) {
			return turnListeners{}, err
		}
		err = nil
	}
}

// openPlain opens a port for UDP and TCP.
func (r *turnServer) openPlain(at netip.AddrPort, d *turnListeners) (uint16, error) {
	s, err := r.listenUDP(at)
	if err != nil {
		return 0, err
	}
	d.sockets = append(d.sockets, s)
	l, err := r.sockets.Listen("", s.LocalAddr().String())
	if err != nil {
		return 0, err
	}
	d.listeners = append(d.listeners, turn.Listener{Listener: l, Transport: turn.TCP})
	return s.LocalAddr().Port(), nil
}

// openSecure opens a port for TLS and DTLS.
func (r *turnServer) openSecure(at netip.AddrPort, d *turnListeners, cert *tlscert.Source) (uint16, error) {
	l, err := r.sockets.Listen("", at.String())
	if err != nil {
		return 0, err
	}
	d.listeners = append(d.listeners, turn.Listener{Listener: tls.NewListener(l, cert.TLSConfig()), Transport: turn.TLS})
	on := l.Addr().(*net.TCPAddr)
	certificate := cert.TLSConfig().GetCertificate
	u, err := dtls.ListenWithOptions("udp", &net.UDPAddr{IP: on.IP, Port: on.Port, Zone: on.Zone}, dtls.WithGetCertificate(
		func(*dtls.ClientHelloInfo) (*tls.Certificate, error) { return certificate(nil) },
	))
	if err != nil {
		return 0, err
	}
	d.listeners = append(d.listeners, turn.Listener{Listener: u, Transport: turn.DTLS})
	return uint16(on.Port), nil
}

// listenUDP opens a UDP port, which the batch engine reads if there is one.
func (r *turnServer) listenUDP(at netip.AddrPort) (turn.Socket, error) {
	if r.engine.Batch == nil {
		return turn.Listen(at)
	}
	return r.engine.Batch.Listen(at)
}
