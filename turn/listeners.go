package turn

import (
	"errors"
	"io"
	"maps"
	"net"
	"net/netip"
	"sync"
)

// listenerGroup is the sockets and listeners of one call of Attach.
type listenerGroup struct {
	server    *Server
	sockets   []*udpListener
	listeners []Listener

	running sync.WaitGroup
	closing chan struct{}
	once    sync.Once
	err     error
}

// Attach serves more sockets and listeners, and closes them if it fails. It replays their records before
// it reads them. Closing the result closes them and removes their clients' allocations, except mobile
// ones. Closing the server closes it too.
func (s *Server) Attach(sockets []Socket, listeners []Listener) (io.Closer, error) {
	g := &listenerGroup{server: s, listeners: listeners, closing: make(chan struct{})}
	s.replayLock.Lock() // which Close waits for
	defer s.replayLock.Unlock()
	if s.isClosing() {
		_ = closeAll(sockets, listeners)
		return nil, net.ErrClosed
	}
	s.mu.Lock()
	s.groups[g] = struct{}{}
	s.mu.Unlock()
	for _, socket := range sockets {
		g.sockets = append(g.sockets, newUDPListener(s, socket))
	}
	g.editSockets(func(all map[netip.AddrPort]*udpListener, l *udpListener) { all[l.at] = l })
	s.replayHeld()
	for _, l := range g.sockets {
		g.running.Go(l.serve)
	}
	for _, l := range listeners {
		g.running.Go(func() { g.acceptStreams(l) })
	}
	return g, nil
}

// editSockets calls edit for each socket of the group, with a copy of the topology's map.
func (g *listenerGroup) editSockets(edit func(map[netip.AddrPort]*udpListener, *udpListener)) {
	g.server.network.update(func(t *topology) {
		all := map[netip.AddrPort]*udpListener{}
		maps.Copy(all, t.sockets)
		for _, l := range g.sockets {
			edit(all, l)
		}
		t.sockets = all
	})
}

// Close implements io.Closer.
func (g *listenerGroup) Close() error {
	g.once.Do(func() {
		s := g.server
		close(g.closing)
		g.editSockets(func(all map[netip.AddrPort]*udpListener, l *udpListener) { delete(all, l.at) })
		var sockets []Socket
		for _, l := range g.sockets {
			l.closed.Store(true)
			sockets = append(sockets, l.socket)
		}
		g.err = closeAll(sockets, g.listeners)
		for _, st := range s.listStreams(func(st *stream) bool { return st.group == g }) {
			_ = st.Close()
		}
		g.running.Wait()
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.groups, g)
	})
	return g.err
}

func closeAll(sockets []Socket, listeners []Listener) (errs error) {
	closeOne := func(c io.Closer) {
		if err := c.Close(); !errors.Is(err, net.ErrClosed) {
			errs = errors.Join(errs, err)
		}
	}
	for _, socket := range sockets {
		closeOne(socket)
	}
	for _, l := range listeners {
		closeOne(l)
	}
	return errs
}

func isDone(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
