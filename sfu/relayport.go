package sfu

import (
	"net"
	"net/netip"
	"sync"
	"sync/atomic"

	"github.com/sotto-edge/sotto/internal/net/tunnel"
	"github.com/sotto-edge/sotto/internal/net/udp"
)

// RelayPort is the media port as a TURN server uses it, with Config.Relay: it reads what is TURN, and writes from any goroutine.
type RelayPort struct{ node *Node }

// RelayPort returns the port. One goroutine may read from it.
func (n *Node) RelayPort() RelayPort { return RelayPort{n} }

// Read waits for a datagram; net.ErrClosed: there will be none.
func (r RelayPort) Read(b []byte) (int, udp.Path, error) {
	q := r.node.relayed
	for {
		if d := q.queue.peek(); d != nil {
			defer q.queue.pop()
			return copy(b, d.data), d.path, nil
		}
		select {
		case <-q.filled:
		case <-q.closed:
			return 0, udp.Path{}, net.ErrClosed
		}
	}
}

// SetChannelHandler has the shards offer ChannelData to a function before it is queued for Read.
func (r RelayPort) SetChannelHandler(handle tunnel.ChannelHandler) {
	r.node.relayed.handler.Store(&handle)
}

// Write sends a datagram without the shards.
func (r RelayPort) Write(b []byte, to udp.Path) error { return r.node.shards[0].sock.Post(b, to) }

// LocalAddr is the address of the media port.
func (r RelayPort) LocalAddr() netip.AddrPort { return r.node.LocalAddr() }

// Close ends reading. The media port goes on.
func (r RelayPort) Close() error {
	r.node.relayed.close()
	return nil
}

// relayQueue holds the TURN messages of the media port that the shards do not relay themselves.
type relayQueue struct {
	handler        atomic.Pointer[tunnel.ChannelHandler]
	queue          datagramQueue
	filled, closed chan struct{}
	closeOnce      sync.Once
}

func newRelayQueue() *relayQueue {
	return &relayQueue{filled: make(chan struct{}, 1), closed: make(chan struct{})}
}

func (q *relayQueue) close() { q.closeOnce.Do(func() { close(q.closed) }) }

// shardRelay implements transport.Relay for a shard.
type shardRelay struct{ *shard }

func (s shardRelay) Take(d *udp.Datagram) bool {
	q := s.node.relayed
	if handle := q.handler.Load(); handle != nil && udp.Classify(d.Data) == udp.KindChannelData && (*handle)(d.Data, d.Path) {
		return true
	}
	if !q.queue.put(d, 0) {
		s.relayDrops++
		return false
	}
	select {
	case q.filled <- struct{}{}:
	default:
	}
	return true
}
