package turn_test

import (
	"net"
	"net/netip"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/turn"
)

// slowSocket is a relay socket whose first Close is delayed. As in package net, later calls return at once.
type slowSocket struct {
	net.PacketConn
	entered        chan struct{}
	begun, stopped atomic.Bool
}

func (s *slowSocket) Close() error {
	if s.begun.Swap(true) {
		return net.ErrClosed
	}
	close(s.entered)
	<-time.After(100 * time.Millisecond)
	defer s.stopped.Store(true)
	return s.PacketConn.Close()
}

func TestCloseWaitsForAnAllocationThatIsEnding(t *testing.T) {
	relay := &slowSocket{entered: make(chan struct{})}
	var listener turn.Socket
	s := serve(t, func(cfg *turn.Config) {
		for _, socket := range cfg.Sockets {
			if socket.LocalAddr().Addr().Is4() {
				listener = socket
			}
		}
		cfg.ListenPeers = func(at netip.AddrPort) (_ net.PacketConn, err error) {
			relay.PacketConn, err = net.ListenPacket("udp", at.String())
			return relay, err
		}
	})
	dial(t, s.udp, name).allocate()
	_ = listener.Close() // pion/turn then releases its allocations
	<-relay.entered
	if err := s.Close(); err != nil || !relay.stopped.Load() {
		t.Errorf("Close returned %v; the relay socket is closed: %t", err, relay.stopped.Load())
	}
}
