package replica

import (
	"bufio"
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/system/bufpool"
)

var (
	errReplaced = errors.New("the node opened a new connection")
	errTimeout  = errors.New("a request timed out")
	errStopping = errors.New("this node is stopping")
)

// conn is a connection between two nodes. The node that dialed it sends requests, and both ends
// send heartbeats. Roles are bound to a connection: its end is the failure detector's verdict.
//
// A request that times out ends the connection. The requests of one meeting are therefore never
// executed out of order.
type conn struct {
	peer node.ID
	raw  net.Conn

	out      chan []byte
	greeted  chan struct{} // closed when the first frame has arrived
	done     chan struct{}
	err      error // set before done is closed
	stopOnce sync.Once

	heard atomic.Bool   // bytes have arrived since the last heartbeat
	roles atomic.Int32  // terms in which this node watches the peer as their owner
	wake  chan struct{} // signalled when roles becomes positive

	mu       sync.Mutex
	lastCall uint64
	calls    map[uint64]chan *message
}

func newConn(peer node.ID, raw net.Conn) *conn {
	return &conn{
		peer: peer, raw: raw, out: make(chan []byte, 256), greeted: make(chan struct{}), done: make(chan struct{}),
		wake: make(chan struct{}, 1), calls: map[uint64]chan *message{},
	}
}

// run serves the connection until it ends, and returns the reason. Each request is passed to handle
// in a goroutine of its own; with a nil handle, requests are malformed.
func (c *conn) run(handle func(*conn, *message) *message) error {
	var wg sync.WaitGroup
	wg.Go(func() { c.close(c.write()) })
	wg.Go(func() { c.close(c.monitor()) })
	c.close(c.read(handle, &wg))
	wg.Wait()
	return c.err
}

// Read implements io.Reader, and counts any bytes as a sign of life.
func (c *conn) Read(p []byte) (int, error) {
	n, err := c.raw.Read(p)
	if n > 0 {
		c.heard.Store(true)
	}
	return n, err
}

func (c *conn) read(handle func(*conn, *message) *message, wg *sync.WaitGroup) error {
	r := bufio.NewReader(c)
	for first := true; ; first = false {
		m, err := readFrame(r)
		if err != nil {
			return err
		}
		if first {
			if handle == nil {
				c.mu.Lock()
				c.adjustWakeups()
				c.mu.Unlock()
			}
			close(c.greeted)
		}
		switch {
		case m == nil:
		case m.Kind == kindReply:
			c.deliver(m)
		case handle == nil:
			return errMalformed
		default:
			wg.Go(func() {
				c.reply(m.Call, handle(c, m))
				bufpool.Put(m.body)
			})
		}
	}
}

func (c *conn) deliver(reply *message) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if waiter := c.calls[reply.Call]; waiter != nil {
		delete(c.calls, reply.Call)
		c.adjustWakeups()
		waiter <- reply
	}
}

func (c *conn) reply(call uint64, m *message) {
	m.Kind, m.Call = kindReply, call
	frame, err := encodeFrame(m)
	if err != nil {
		c.close(err)
		return
	}
	select {
	case c.out <- frame:
	case <-c.done:
	}
}

func (c *conn) write() error {
	w := bufio.NewWriterSize(c.raw, 16<<10)
	for {
		select {
		case frame := <-c.out:
			_, err := w.Write(frame)
			if len(frame) > len(heartbeatFrame) { // that one is shared
				bufpool.Put(frame)
			}
			if err == nil && len(c.out) == 0 {
				err = w.Flush()
			}
			if err != nil {
				return err
			}
		case <-c.done:
			return nil
		}
	}
}

// call sends a request and waits for its reply. After an error the connection is closed, and the
// peer may or may not have executed the request.
func (c *conn) call(ctx context.Context, m message) (*message, error) {
	waiter := make(chan *message, 1)
	c.mu.Lock()
	c.lastCall++
	m.Call = c.lastCall
	c.calls[m.Call] = waiter
	c.adjustWakeups()
	c.mu.Unlock()
	frame, err := encodeFrame(&m)
	if err != nil {
		c.deliver(&message{Call: m.Call})
		return refuse(err), nil
	}
	timeout := time.NewTimer(callTimeout)
	defer timeout.Stop()
	for out := c.out; ; {
		select {
		case out <- frame:
			out = nil
		case reply := <-waiter:
			return reply, nil
		case <-timeout.C:
			c.close(errTimeout)
		case <-ctx.Done():
			c.close(errStopping)
		case <-c.done:
			select {
			case reply := <-waiter:
				return reply, nil
			default:
				return nil, c.err
			}
		}
	}
}

// close ends the connection. The first reason counts.
func (c *conn) close(reason error) {
	c.stopOnce.Do(func() {
		c.err = reason
		close(c.done)
		_ = transportOf(c.raw).Close() // closing TLS would wait to send an alert
	})
}

func (c *conn) closed() bool {
	select {
	case <-c.done:
		return true
	default:
		return false
	}
}

// watch adds or removes a role that needs fast detection of the peer's failure.
func (c *conn) watch(delta int32) {
	if c.roles.Add(delta) == 1 && delta > 0 {
		notify(c.wake)
	}
}

// transportOf returns the connection that carries a TLS connection.
func transportOf(c net.Conn) net.Conn {
	if t, ok := c.(interface{ NetConn() net.Conn }); ok {
		return t.NetConn()
	}
	return c
}

// notify signals a channel of capacity 1 without blocking.
func notify(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
