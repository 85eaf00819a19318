package turn

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"

	"github.com/pion/logging"
	pion "github.com/pion/turn/v5"

	"github.com/sotto-edge/sotto/turn/internal/pionturn"
)

// instance is one pion/turn server. Its sockets are fixed, so each call of Attach starts another.
type instance struct {
	server  *Server
	signer  *pionturn.Signer // nonces are specific to a pion/turn server
	pion    *pion.Server
	sockets []*datagrams
	closing chan struct{}
	once    sync.Once
	err     error
}

// Attach serves more sockets and listeners, and closes them if it fails. Closing the result closes
// them and ends the allocations that were made through them; so does closing the server.
func (s *Server) Attach(sockets []Socket, listeners []Listener) (io.Closer, error) {
	in, err := startInstance(s, pionturn.NewSigner(), sockets, listeners)
	if err != nil {
		closeAll(sockets, listeners)
		return nil, err
	}
	return in, nil
}

func closeAll(sockets []Socket, listeners []Listener) {
	for _, x := range sockets {
		_ = x.Close()
	}
	for _, x := range listeners {
		_ = x.Close()
	}
}

func startInstance(s *Server, signer *pionturn.Signer, sockets []Socket, listeners []Listener, virtual ...net.PacketConn) (*instance, error) {
	in := &instance{server: s, signer: signer, closing: make(chan struct{})}
	cfg := pion.ServerConfig{
		Realm: s.cfg.Auth.Realm(), StrictAddressFamily: true, InboundMTU: mtu, PermissionTimeout: permissionLife, ChannelBindTimeout: channelLife,
		// Every request carries a LIFETIME; pion/turn replaces one of an hour with this value.
		AllocationLifetime: maxLifetime,
		LoggerFactory:      &logging.DefaultLoggerFactory{Writer: io.Discard, DefaultLogLevel: logging.LogLevelDisabled},
		AuthHandler: func(ra *pion.RequestAttributes) (string, []byte, bool) {
			return ra.Username, signer.Secret(), true // the front end has authenticated the request
		},
		EventHandler: s.events(),
	}
	permit := func(_ net.Addr, ip net.IP) bool { // the front end has checked the client's own realm
		a, _ := netip.AddrFromSlice(ip)
		return slices.ContainsFunc(s.realms, func(r *realm) bool { return s.network.permitsAddress(r, a.Unmap()) })
	}
	conns := append([]net.PacketConn{signer}, virtual...)
	for _, x := range sockets {
		d := newDatagrams(s, x)
		d.signer = signer
		in.sockets, conns = append(in.sockets, d), append(conns, d)
	}
	for _, x := range conns {
		cfg.PacketConnConfigs = append(cfg.PacketConnConfigs, pion.PacketConnConfig{PacketConn: x, RelayAddressGenerator: relays{s}, PermissionHandler: permit})
	}
	var accepting []*streams
	for _, x := range listeners {
		l := newStreams(in, x)
		accepting = append(accepting, l)
		cfg.ListenerConfigs = append(cfg.ListenerConfigs, pion.ListenerConfig{Listener: l, RelayAddressGenerator: relays{s}, PermissionHandler: permit})
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	if s.over() {
		return nil, net.ErrClosed
	}
	var err error
	if in.pion, err = pion.NewServer(cfg); err != nil {
		return nil, fmt.Errorf("turn: %w", err)
	}
	s.instances[in] = struct{}{}
	in.editSockets(func(all map[netip.AddrPort]*datagrams, d *datagrams) { all[d.at] = d })
	for _, l := range accepting {
		s.running.Add(1)
		go l.run()
	}
	return in, nil
}

// editSockets calls edit for each socket of the instance, with a copy of the topology's map.
func (in *instance) editSockets(edit func(map[netip.AddrPort]*datagrams, *datagrams)) {
	in.server.network.update(func(t *topology) {
		all := map[netip.AddrPort]*datagrams{}
		maps.Copy(all, t.sockets)
		for _, d := range in.sockets {
			edit(all, d)
		}
		t.sockets = all
	})
}

// Close implements io.Closer.
func (in *instance) Close() error {
	in.once.Do(func() {
		close(in.closing)
		in.editSockets(func(all map[netip.AddrPort]*datagrams, d *datagrams) { delete(all, d.at) })
		if err := in.pion.Close(); !errors.Is(err, net.ErrClosed) {
			in.err = err
		}
		in.server.mu.Lock()
		defer in.server.mu.Unlock()
		delete(in.server.instances, in)
	})
	return in.err
}
