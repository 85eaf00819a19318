package turnserver

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/control/upgrade"
	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/net/proxyproto"
	"github.com/sotto-edge/sotto/internal/net/sendqueue"
	"github.com/sotto-edge/sotto/turn"
)

// listenerGroup are sockets and listeners for TURN clients.
type listenerGroup struct {
	sockets   []turn.Socket
	listeners []turn.Listener
}

func (d *listenerGroup) add(more listenerGroup) {
	d.sockets, d.listeners = append(d.sockets, more.sockets...), append(d.listeners, more.listeners...)
}

func (d *listenerGroup) close() {
	for _, s := range d.sockets {
		_ = s.Close()
	}
	for _, l := range d.listeners {
		_ = l.Close()
	}
}

// listUDPAddresses returns the addresses of the plain UDP sockets.
func (d *listenerGroup) listUDPAddresses() (addrs []netip.AddrPort) {
	for _, s := range d.sockets {
		addrs = append(addrs, s.LocalAddr())
	}
	return addrs
}

// listenKind is what a port serves.
type listenKind int

const (
	listenPlain     listenKind = iota // UDP and TCP
	listenSecure                      // DTLS and TLS
	listenDiscovery                   // UDP
)

// listenTarget is one port on one address. UDP and DTLS need a socket per address, so that a
// response leaves from the address that received the request.
type listenTarget struct {
	at   netip.AddrPort
	kind listenKind
}

// lateListener is a target whose address appeared after startup.
type lateListener struct {
	attached io.Closer // nil: it could not be opened
	lastSeen time.Time
}

// addressGrace is how long a late listener outlives its address, so that allocations survive a link
// that flaps.
const addressGrace = time.Minute

// listenerSet opens the TURN ports, at startup and on addresses that appear later.
type listenerSet struct {
	tcpBudget, dtlsBudget *budget.Budget

	cfg     config.TURN
	log     *slog.Logger
	cert    *tlscert.Source
	sockets *upgrade.Sockets
	engine  *engine
	ports   clientPorts

	initial      map[listenTarget]bool // stay open as long as the server
	late         map[listenTarget]*lateListener
	proxyRefused atomic.Uint64
}

// openMain opens turn.listen and turn.tls_listen, and records their ports.
func (s *listenerSet) openMain(local []netip.Prefix) (all listenerGroup, err error) {
	s.initial, s.late = map[listenTarget]bool{}, map[listenTarget]*lateListener{}
	for _, main := range []struct {
		key, address string
		kind         listenKind
		port         *uint16
	}{{"turn.listen", s.cfg.Listen, listenPlain, &s.ports.plain}, {"turn.tls_listen", s.cfg.TLSListen, listenSecure, &s.ports.secure}} {
		if main.address == "" {
			continue
		}
		addrs, port := s.expandAddress(main.address, local)
		d, port, err := listenOnAll(addrs, port, func(at netip.AddrPort, d *listenerGroup) (uint16, error) {
			return s.open(listenTarget{at, main.kind}, d)
		})
		if err != nil {
			all.close()
			return listenerGroup{}, fmt.Errorf("%s: %w", main.key, err)
		}
		all.add(d)
		*main.port = port
		for _, a := range addrs {
			s.initial[listenTarget{netip.AddrPortFrom(a, port), main.kind}] = true
		}
	}
	return all, nil
}

// openAdditional adds the other targets of startup to all. The caller closes all if it fails.
func (s *listenerSet) openAdditional(all *listenerGroup, local []netip.Prefix, discovery []turn.DiscoveryPair) error {
	keys := map[listenKind]string{listenPlain: "turn.additional_listen", listenSecure: "turn.additional_tls_listen", listenDiscovery: "turn.nat_discovery_port"}
	for _, target := range s.listTargets(local, discovery) {
		if s.initial[target] {
			continue
		}
		if _, err := s.open(target, all); err != nil {
			return fmt.Errorf("%s: %w", keys[target.kind], err)
		}
		s.initial[target] = true
	}
	return nil
}

// expandAddress is expandListenAddress, except that every port is open on exactly those floating addresses that
// the machine has.
func (s *listenerSet) expandAddress(text string, local []netip.Prefix) ([]netip.Addr, uint16) {
	addrs, port := expandListenAddress(text, local)
	floating := hostaddr.ListLocal(s.cfg.ListFloating())
	addrs = slices.DeleteFunc(addrs, func(a netip.Addr) bool { return slices.Contains(floating, a) })
	if explicit, _ := parseListenAddress(text); explicit.IsLoopback() {
		return addrs, port
	}
	return append(addrs, hostaddr.ListLocal(listHeld(s.cfg, local))...), port
}

// listTargets returns what should be open, without duplicates.
func (s *listenerSet) listTargets(local []netip.Prefix, discovery []turn.DiscoveryPair) (targets []listenTarget) {
	seen := map[listenTarget]bool{}
	add := func(kind listenKind, addr netip.Addr, port uint16) {
		if t := (listenTarget{netip.AddrPortFrom(addr, port), kind}); !seen[t] {
			seen[t], targets = true, append(targets, t)
		}
	}
	expand := func(kind listenKind, chosenPort uint16, addresses ...string) {
		for _, text := range addresses {
			addrs, port := s.expandAddress(text, local)
			if port == 0 {
				port = chosenPort
			}
			for _, a := range addrs {
				add(kind, a, port)
			}
		}
	}
	expand(listenPlain, s.ports.plain, append([]string{s.cfg.Listen}, s.cfg.AdditionalListen...)...)
	if s.cfg.TLSListen != "" {
		expand(listenSecure, s.ports.secure, s.cfg.TLSListen)
	}
	expand(listenSecure, 0, s.cfg.AdditionalTLSListen...)
	for _, pair := range discovery {
		for _, a := range []netip.Addr{pair.Primary.Addr(), pair.Alternate.Addr()} {
			if !seen[listenTarget{netip.AddrPortFrom(a, pair.Alternate.Port()), listenPlain}] {
				add(listenDiscovery, a, pair.Alternate.Port())
			}
		}
	}
	return targets
}

// findDiscoveryPairs returns, for each family, two addresses that have the port of turn.listen and
// the same scope: public if possible, otherwise private, otherwise loopback.
func (s *listenerSet) findDiscoveryPairs(local []netip.Prefix) (pairs []turn.DiscoveryPair) {
	if s.cfg.NATDiscoveryPort == 0 {
		return nil
	}
	targets := s.listTargets(local, nil)
	isPublic := func(a netip.Addr) bool { return !a.IsPrivate() && !a.IsLoopback() }
	for _, ipv6 := range []bool{false, true} {
		for _, inScope := range []func(netip.Addr) bool{isPublic, netip.Addr.IsPrivate, netip.Addr.IsLoopback} {
			found := slices.DeleteFunc(slices.Clone(targets), func(t listenTarget) bool {
				return t.kind != listenPlain || t.at.Port() != s.ports.plain || t.at.Addr().Is6() != ipv6 || !inScope(t.at.Addr())
			})
			if len(found) >= 2 {
				pairs = append(pairs, turn.DiscoveryPair{Primary: found[0].at, Alternate: netip.AddrPortFrom(found[1].at.Addr(), uint16(s.cfg.NATDiscoveryPort))})
				break
			}
		}
	}
	return pairs
}

// update opens the targets that have appeared, and closes late ones that have been gone for long.
func (s *listenerSet) update(server *turn.Server, local []netip.Prefix, discovery []turn.DiscoveryPair, now time.Time) {
	for _, target := range s.listTargets(local, discovery) {
		if s.initial[target] {
			continue
		}
		l, retry := s.late[target]
		if !retry {
			l = &lateListener{}
			s.late[target] = l
		}
		if l.lastSeen = now; l.attached != nil {
			continue
		}
		var err error
		if l.attached, err = s.attach(server, target); err == nil {
			s.log.Info("TURN listens on a new address", "address", target.at)
		} else if !retry {
			s.log.Warn("TURN cannot listen on a new address; retrying", "address", target.at, "err", err)
		}
	}
	for target, l := range s.late {
		if now.Sub(l.lastSeen) <= addressGrace {
			continue
		}
		delete(s.late, target)
		if l.attached != nil {
			s.log.Info("TURN no longer listens on a removed address", "address", target.at, "err", l.attached.Close())
		}
		if filter := s.engine.filter; filter != nil && target.kind != listenSecure {
			_ = filter.Unwatch(target.at) // a stale entry only filters an address that is gone
		}
	}
}

func (s *listenerSet) attach(server *turn.Server, target listenTarget) (io.Closer, error) {
	var d listenerGroup
	if _, err := s.open(target, &d); err != nil {
		d.close()
		return nil, err
	}
	if e := s.engine; e.filter != nil && len(d.sockets) > 0 {
		mediaPort := uint16(0)
		if e.media != nil && !e.media.disabled.Load() {
			mediaPort = e.media.port.Port()
		}
		if err := e.filter.Watch(d.listUDPAddresses(), mediaPort); err != nil {
			s.log.Warn("TURN packet filter unavailable on a new address", "address", target.at, "err", err)
		}
	}
	return server.Attach(d.sockets, d.listeners)
}

// maxPortAttempts is how many ephemeral ports are tried.
const maxPortAttempts = 32

// listenOnAll opens the same port on every address, and returns it. For port 0 the system picks one
// for the first socket; if that port is in use for another protocol or address, listenOnAll starts
// over.
func listenOnAll(addrs []netip.Addr, wanted uint16, open func(netip.AddrPort, *listenerGroup) (uint16, error)) (listenerGroup, uint16, error) {
	if len(addrs) == 0 && wanted == 0 {
		return listenerGroup{}, 0, errors.New("port 0 needs an address that is usable at startup")
	}
	for try := 1; ; try++ {
		var d listenerGroup
		var err error
		port := wanted
		for i := 0; i < len(addrs) && err == nil; i++ {
			port, err = open(netip.AddrPortFrom(addrs[i], port), &d)
		}
		if err == nil {
			return d, port, nil
		}
		d.close()
		if wanted != 0 || try == maxPortAttempts || !errors.Is(err, syscall.EADDRINUSE) {
			return listenerGroup{}, 0, err
		}
	}
}

// open adds the sockets and listeners of a target to d, even if it fails, and returns the port.
func (s *listenerSet) open(target listenTarget, d *listenerGroup) (uint16, error) {
	at, stream := target.at, turn.TCP
	switch {
	case target.kind == listenSecure:
		stream = turn.TLS
	case s.cfg.Serves("udp"):
		socket, err := s.listenUDP(at)
		if err != nil {
			return 0, err
		}
		d.sockets, at = append(d.sockets, socket), socket.LocalAddr()
	}
	if target.kind != listenDiscovery && s.cfg.Serves(string(stream)) {
		l, err := s.listenTCP(at)
		if err != nil {
			return 0, err
		}
		at = netip.AddrPortFrom(at.Addr(), l.Addr().(*net.TCPAddr).AddrPort().Port())
		d.listeners = append(d.listeners, s.serveStream(l, stream)...)
	}
	if target.kind == listenSecure && s.cfg.Serves("dtls") {
		l, err := listenDTLS(at, s.cert.TLSConfig(), s.dtlsBudget)
		if err != nil {
			return 0, err
		}
		d.listeners = append(d.listeners, turn.Listener{Listener: l, Transport: turn.DTLS})
		return l.Addr().(*net.UDPAddr).AddrPort().Port(), nil
	}
	return at.Port(), nil
}

// serveStream returns the listeners of a TCP port that is meant for a transport.
func (s *listenerSet) serveStream(l net.Listener, transport turn.Transport) []turn.Listener {
	l = s.tcpBudget.Wrap(l)
	switch {
	case s.cfg.DetectTLS:
		return detectTLS(l, s.cert)
	case transport == turn.TLS:
		l = tls.NewListener(sendqueue.WrapListener(l), s.cert.TLSConfig())
	}
	return []turn.Listener{{Listener: l, Transport: transport}}
}

// listenTCP opens a TCP port that reads the PROXY protocol header of trusted proxies.
func (s *listenerSet) listenTCP(at netip.AddrPort) (net.Listener, error) {
	l, err := s.sockets.Listen("", at.String())
	if err != nil {
		return nil, err
	}
	return proxyproto.NewListener(l, parsePrefixes(s.cfg.TrustedProxies), func(proxy net.Addr, err error) {
		if s.proxyRefused.Add(1) == 1 {
			s.log.Warn("TURN refused a connection from turn.trusted_proxies; further ones are only counted", "proxy", proxy, "err", err)
		}
	}), nil
}

// listenUDP opens a UDP port, which the batch engine reads if there is one.
func (s *listenerSet) listenUDP(at netip.AddrPort) (turn.Socket, error) {
	if s.engine.Batch == nil {
		return turn.Listen(at)
	}
	return s.engine.Batch.Listen(at)
}
