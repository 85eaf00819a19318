package replica

import (
	"context"
	"errors"
	"io"
	"net"
	"sync"

	"github.com/sotto-edge/sotto/feature/cluster/node"
)

// network connects simulated nodes. Like TCP, a cut link delays bytes and the end of a stream
// until it is healed.
type network struct {
	mu        sync.Mutex
	changed   *sync.Cond
	cut       map[[2]node.ID]bool
	listeners map[node.ID]*listener
	ends      map[node.ID][]*pipeEnd
}

func newNetwork() *network {
	n := &network{cut: map[[2]node.ID]bool{}, listeners: map[node.ID]*listener{}, ends: map[node.ID][]*pipeEnd{}}
	n.changed = sync.NewCond(&n.mu)
	return n
}

func (n *network) setCut(a, b node.ID, cut bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.cut[[2]node.ID{a, b}], n.cut[[2]node.ID{b, a}] = cut, cut
	n.changed.Broadcast()
}

// kill closes everything that a node has open, as its kernel would.
func (n *network) kill(id node.ID) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.listeners, id)
	for _, e := range n.ends[id] {
		e.closed = true
	}
	n.ends[id] = nil
	n.changed.Broadcast()
}

func (n *network) listen(id node.ID) *listener {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.listeners[id] = &listener{n: n}
	return n.listeners[id]
}

func (n *network) dial(_ context.Context, from, to node.ID) (net.Conn, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	l := n.listeners[to]
	if l == nil || l.closed || n.listeners[from] == nil || n.cut[[2]node.ID{from, to}] {
		return nil, errors.New("unreachable")
	}
	near, far := &pipeEnd{n: n, self: from}, &pipeEnd{n: n, self: to}
	near.other, far.other = far, near
	n.ends[from], n.ends[to] = append(n.ends[from], near), append(n.ends[to], far)
	l.queue = append(l.queue, far)
	n.changed.Broadcast()
	return near, nil
}

type listener struct {
	n      *network
	queue  []*pipeEnd
	closed bool
}

func (l *listener) AcceptPeer() (net.Conn, node.ID, error) {
	l.n.mu.Lock()
	defer l.n.mu.Unlock()
	for ; !l.closed; l.n.changed.Wait() {
		if len(l.queue) > 0 {
			c := l.queue[0]
			l.queue = l.queue[1:]
			return c, c.other.self, nil
		}
	}
	return nil, "", net.ErrClosed
}

func (l *listener) Close() error {
	l.n.mu.Lock()
	defer l.n.mu.Unlock()
	l.closed = true
	l.n.changed.Broadcast()
	return nil
}

type pipeEnd struct {
	net.Conn
	n      *network
	self   node.ID
	other  *pipeEnd
	inbox  []byte
	closed bool
}

func (e *pipeEnd) Read(p []byte) (int, error) {
	e.n.mu.Lock()
	defer e.n.mu.Unlock()
	for ; !e.closed; e.n.changed.Wait() {
		switch {
		case e.n.cut[[2]node.ID{e.self, e.other.self}]:
		case len(e.inbox) > 0:
			n := copy(p, e.inbox)
			e.inbox = e.inbox[n:]
			return n, nil
		case e.other.closed:
			return 0, io.EOF
		}
	}
	return 0, net.ErrClosed
}

func (e *pipeEnd) Write(p []byte) (int, error) {
	e.n.mu.Lock()
	defer e.n.mu.Unlock()
	if e.closed {
		return 0, net.ErrClosed
	}
	e.other.inbox = append(e.other.inbox, p...)
	e.n.changed.Broadcast()
	return len(p), nil
}

func (e *pipeEnd) Close() error {
	e.n.mu.Lock()
	defer e.n.mu.Unlock()
	e.closed = true
	e.n.changed.Broadcast()
	return nil
}
