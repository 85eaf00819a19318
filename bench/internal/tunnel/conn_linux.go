package tunnel

import (
	"context"
	"errors"
	"io"
	"net"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/test/lab/netns"
)

// Dial connects as net.Dialer does.
type Dial func(ctx context.Context, network, address string) (net.Conn, error)

const dialTimeout = 30 * time.Second

// DialFrom returns a Dial that connects over IPv4 from a network namespace, or from here with nil.
func DialFrom(machine *netns.Machine) Dial {
	return func(ctx context.Context, network, address string) (conn net.Conn, err error) {
		dial := func() { conn, err = (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, network+"4", address) }
		if machine == nil {
			dial()
		} else {
			machine.Do(dial)
		}
		return conn, err
	}
}

// polledConn is a connection whose Read does not wait once polled is set.
type polledConn struct {
	net.Conn
	raw    syscall.RawConn
	polled bool
}

func dialPolled(ctx context.Context, dial Dial, network, address string) (*polledConn, error) {
	conn, err := dial(ctx, network, address)
	if err != nil {
		return nil, err
	}
	raw, err := conn.(syscall.Conn).SyscallConn()
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return &polledConn{Conn: conn, raw: raw}, nil
}

// Read implements net.Conn. EAGAIN is a temporary net.Error, which a TLS connection survives.
func (c *polledConn) Read(b []byte) (n int, err error) {
	if !c.polled {
		return c.Conn.Read(b)
	}
	if closed := c.raw.Control(func(fd uintptr) { n, err = unix.Read(int(fd), b) }); closed != nil {
		return 0, closed
	}
	if n == 0 && err == nil {
		err = io.EOF
	}
	return max(n, 0), err
}

// Unwrap lets a sendqueue.Queue write to the socket.
func (c *polledConn) Unwrap() net.Conn { return c.Conn }

// frameReader cuts a stream into frames.
type frameReader struct {
	from io.Reader
	// measure returns the length of the frame that starts with four bytes.
	measure    func(header []byte) int
	buffer     [16 << 10]byte
	start, end int
}

// readFrame returns the next frame, which is valid until the next call.
func (r *frameReader) readFrame() ([]byte, error) {
	for {
		if b := r.buffer[r.start:r.end]; len(b) >= 4 && len(b) >= r.measure(b) {
			r.start += r.measure(b)
			return b[:r.measure(b)], nil
		}
		if r.start, r.end = 0, copy(r.buffer[:], r.buffer[r.start:r.end]); r.end == len(r.buffer) {
			return nil, io.ErrShortBuffer
		}
		n, err := r.from.Read(r.buffer[r.end:])
		if r.end += n; n == 0 {
			return nil, err
		}
	}
}
