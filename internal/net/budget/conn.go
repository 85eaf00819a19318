package budget

import (
	"errors"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"

	"github.com/sotto-edge/sotto/internal/net/ratelimit"
)

const (
	// ServiceLimit is the budget of a service that has a port of its own.
	ServiceLimit = 32 << 20
	// ConnCost is what a connection holds whatever it has sent: its socket, goroutines and TLS state.
	ConnCost = 36 << 10
	// MaxHandshakeBytes is what a client may send before [Conn.Settle] or [Conn.Release]. A ClientHello
	// with post-quantum key shares has 2 KiB, and a chain of three ML-DSA-65 certificates 17 KiB.
	MaxHandshakeBytes = 32 << 10
	// InputFactor is the memory for each byte of input, because buffers grow by doubling.
	InputFactor = 2
	// MaxInput is the most that a protocol buffers without a credential. More input is streamed.
	MaxInput = 1 << 20
	// ProgressBytes is the transfer that counts as progress.
	ProgressBytes = 32 << 10
	// retainedInput stays charged after Settle, because TLS and HTTP/2 keep their buffers.
	retainedInput = 32 << 10
)

// ErrHandshakeTooLarge is returned by reads beyond MaxHandshakeBytes.
var ErrHandshakeTooLarge = errors.New("the client sent more than 32 KiB in its handshake")

// Wrap returns a listener whose connections are in the budget.
func (b *Budget) Wrap(l net.Listener) net.Listener {
	if b == nil {
		return l
	}
	return listener{l, b}
}

type listener struct {
	net.Listener
	budget *Budget
}

// Accept implements net.Listener.
func (l listener) Accept() (net.Conn, error) {
	for {
		inner, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		if c, ok := l.budget.Admit(inner); ok {
			return c, nil
		}
	}
}

// Conn is a connection that is charged for its input and its kernel buffers until it is released.
// Eviction resets it.
type Conn struct {
	net.Conn
	budget  *Budget
	socket  *net.TCPConn            // nil for other transports
	account atomic.Pointer[Account] // nil once it is released
	writers atomic.Int32
	closed  atomic.Bool
	done    chan struct{} // closed with the connection

	mu         sync.Mutex
	settled    bool // the handshake has ended
	input      int  // bytes that are charged
	kernel     int  // the same
	unmeasured int  // bytes transferred since the last measurement
}

// Admit puts a connection in the budget. It reports false if it has closed the connection instead.
func (b *Budget) Admit(inner net.Conn) (net.Conn, bool) {
	if b == nil {
		return inner, true
	}
	c := &Conn{Conn: inner, budget: b, done: make(chan struct{})}
	c.socket, _ = unwrapAs[*net.TCPConn](inner)
	return c, c.open(ratelimit.SourceOf(inner.RemoteAddr().String()))
}

func (c *Conn) open(from netip.Prefix) bool {
	a := c.budget.Open(from, c.Reset)
	c.account.Swap(a).Release()
	c.budget.sockets.add(c)
	a.Charge(ConnCost)
	c.chargeKernel() // data arrives while a connection waits to be accepted
	if c.closed.Load() {
		c.leave().Release()
		return false
	}
	return true
}

// Find returns the Conn below TLS and other wrappers, or nil if there is none.
func Find(c net.Conn) *Conn {
	found, _ := unwrapAs[*Conn](c)
	return found
}

func unwrapAs[T net.Conn](c net.Conn) (found T, ok bool) {
	for {
		switch wrapper := c.(type) {
		case T:
			return wrapper, true
		case interface{ Unwrap() net.Conn }:
			c = wrapper.Unwrap()
		case interface{ NetConn() net.Conn }:
			c = wrapper.NetConn()
		default:
			return found, false
		}
	}
}

// Unwrap lets a sendqueue.Queue write to the socket.
func (c *Conn) Unwrap() net.Conn { return c.Conn }

func (c *Conn) getAccount() *Account {
	if c == nil {
		return nil
	}
	return c.account.Load()
}

// IsCounted reports whether the connection is in a budget.
func (c *Conn) IsCounted() bool { return c.getAccount() != nil }

// IsClosed reports whether the connection has been closed or evicted.
func (c *Conn) IsClosed() bool { return c != nil && c.closed.Load() }

// Done returns a channel that is closed with the connection. Work that waits for anything other than
// the connection must end then, because it is no longer counted.
func (c *Conn) Done() <-chan struct{} {
	if c == nil {
		return nil
	}
	return c.done
}

func (c *Conn) markClosed() (first bool) {
	if first = !c.closed.Swap(true); first {
		close(c.done)
	}
	return first
}

// Charge is [Account.Charge], for memory that does not follow from the input.
func (c *Conn) Charge(bytes int) bool { return c.getAccount().Charge(bytes) }

// NoteProgress is [Account.NoteProgress].
func (c *Conn) NoteProgress() { c.getAccount().NoteProgress() }

// NoteIdle records that the connection only waits to be used again. If it ends before its next progress,
// its source owes nothing for it.
func (c *Conn) NoteIdle() {
	a := c.getAccount()
	a.update(func(*Budget) { a.idle = true })
}

// Settle records that the server has dealt with all input, and ends the handshake. It refunds nothing
// while a write is blocked, because the answers to that input are then queued.
func (c *Conn) Settle() {
	a := c.getAccount()
	if a == nil {
		return
	}
	refund := 0
	c.mu.Lock()
	c.settled = true
	if c.writers.Load() == 0 {
		refund = max(c.input-retainedInput, 0)
		c.input -= refund
	}
	c.mu.Unlock()
	a.NoteProgress()
	if refund > 0 {
		a.Charge(-InputFactor * refund)
	}
}

// Release takes the connection out of the budget, because its client has shown a credential.
func (c *Conn) Release() {
	if c.IsCounted() && !c.closed.Load() {
		c.leave().accept()
	}
}

func (c *Conn) leave() *Account {
	c.budget.sockets.remove(c)
	return c.account.Swap(nil)
}

// Reopen counts the connection anew for a source, even if it was released. It suits a connection that
// an HTTP server hands over to another protocol.
func (c *Conn) Reopen(from netip.Prefix) {
	if c == nil {
		return
	}
	c.mu.Lock()
	input := min(c.input, retainedInput)
	c.settled, c.input, c.kernel = true, input, 0
	c.mu.Unlock()
	c.open(from)
	c.Charge(InputFactor * input)
}

// OpenAccount returns a further account in the connection's budget, such as that of a request.
func (c *Conn) OpenAccount(from netip.Prefix, evict func()) *Account {
	if c == nil {
		return nil
	}
	return c.budget.Open(from, evict)
}

// Read implements net.Conn.
func (c *Conn) Read(p []byte) (int, error) {
	if !c.IsCounted() {
		return c.Conn.Read(p)
	}
	c.mu.Lock()
	oversized := !c.settled && c.input > MaxHandshakeBytes
	c.mu.Unlock()
	if oversized {
		if c.IsCounted() {
			c.budget.oversized.Add(1)
		}
		c.Reset()
		return 0, ErrHandshakeTooLarge
	}
	n, err := c.Conn.Read(p)
	if n > 0 {
		c.mu.Lock()
		added := min(n, MaxInput-c.input)
		c.input += added
		c.mu.Unlock()
		c.Charge(InputFactor * added)
		c.countTransfer(n)
	}
	return n, err
}

// Write implements net.Conn.
func (c *Conn) Write(p []byte) (int, error) {
	if !c.IsCounted() {
		return c.Conn.Write(p)
	}
	c.writers.Add(1)
	n, err := c.Conn.Write(p)
	c.writers.Add(-1)
	c.countTransfer(n)
	return n, err
}

// countTransfer measures a busy socket without waiting for the next sweep.
func (c *Conn) countTransfer(bytes int) {
	c.mu.Lock()
	c.unmeasured += bytes
	due := c.unmeasured >= ProgressBytes
	if due {
		c.unmeasured = 0
	}
	c.mu.Unlock()
	if due {
		limitUnsent(c.socket)
		c.NoteProgress()
		c.chargeKernel()
	}
}

// chargeKernel returns the size of the send queue.
func (c *Conn) chargeKernel() (sending int) {
	receiving, sending := measureQueues(c.socket)
	c.mu.Lock()
	change := receiving + sending - c.kernel
	c.kernel += change
	c.mu.Unlock()
	if change != 0 {
		c.Charge(change)
	}
	return sending
}

// Reset closes the connection and discards what the kernel has queued for it.
func (c *Conn) Reset() {
	c.markClosed()
	c.leave().abandon()
	if c.socket != nil {
		_ = c.socket.SetLinger(0) // fails only if it is closed
	}
	_ = c.Conn.Close()
}

// Close implements net.Conn. The kernel would keep an unread response for minutes after a close, so
// such a connection stays in the budget until its client has read it.
func (c *Conn) Close() error {
	if !c.markClosed() {
		return net.ErrClosed
	}
	if c.IsCounted() && c.chargeKernel() > negligibleQueue {
		_, _ = c.socket.CloseRead(), c.socket.CloseWrite() // after an error, the queue is empty at the next sweep
		c.budget.sockets.drain(c)
		return nil
	}
	return c.finishClose()
}

func (c *Conn) finishClose() error {
	c.leave().abandon()
	return c.Conn.Close()
}
