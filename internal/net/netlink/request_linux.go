package netlink

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// Dump sends a dump request to rtnetlink, and returns the body of each response.
func Dump(request uint16, body []byte) ([][]byte, error) {
	c, err := Dial(unix.NETLINK_ROUTE)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	return c.Request(request, unix.NLM_F_DUMP, body)
}

// Conn sends requests to the kernel, in the network namespace where it was opened.
type Conn struct {
	mu       sync.Mutex
	fd       int
	sequence uint32
	buf      [8192]byte
}

// Dial opens a Conn for a protocol such as NETLINK_ROUTE.
func Dial(protocol int) (*Conn, error) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, protocol)
	if err != nil {
		return nil, fmt.Errorf("netlink: open socket: %w", err)
	}
	return &Conn{fd: fd}, nil
}

// Close must be called once, after the last request.
func (c *Conn) Close() error { return unix.Close(c.fd) }

// Request returns the body of each response. If the kernel refuses, the error wraps its errno.
func (c *Conn) Request(request, flags uint16, body []byte) ([][]byte, error) {
	return c.exchange(request, unix.NLM_F_ACK|flags, body)
}

// Get is Request for a query that has exactly one response. It saves reading an acknowledgment.
func (c *Conn) Get(request uint16, body []byte) ([]byte, error) {
	bodies, err := c.exchange(request, 0, body)
	if err != nil {
		return nil, err
	}
	if len(bodies) == 0 {
		return nil, errors.New("netlink: empty response")
	}
	return bodies[0], nil
}

func (c *Conn) exchange(request, flags uint16, body []byte) (bodies [][]byte, _ error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.sequence++
	order := binary.NativeEndian // of struct nlmsghdr
	b := order.AppendUint32(c.buf[:0], uint32(unix.SizeofNlMsghdr+len(body)))
	b = order.AppendUint16(order.AppendUint16(b, request), unix.NLM_F_REQUEST|flags)
	b = order.AppendUint32(order.AppendUint32(b, c.sequence), 0)
	if _, err := unix.Write(c.fd, append(b, body...)); err != nil {
		return nil, fmt.Errorf("netlink: send request: %w", err)
	}
	for {
		n, err := unix.Read(c.fd, c.buf[:]) // the kernel queues each part during the call before
		if err != nil {
			return nil, fmt.Errorf("netlink: receive response: %w", err)
		}
		messages, err := syscall.ParseNetlinkMessage(c.buf[:n])
		if err != nil {
			return nil, fmt.Errorf("netlink: parse response: %w", err)
		}
		for _, m := range messages {
			if m.Header.Seq != c.sequence {
				continue
			}
			if m.Header.Type == unix.NLMSG_ERROR && len(m.Data) >= 4 {
				if code := int32(binary.NativeEndian.Uint32(m.Data)); code != 0 {
					return nil, fmt.Errorf("netlink: request refused: %w", syscall.Errno(-code))
				}
			}
			if m.Header.Type == unix.NLMSG_DONE || m.Header.Type == unix.NLMSG_ERROR {
				return bodies, nil
			}
			if bodies = append(bodies, bytes.Clone(m.Data)); flags&unix.NLM_F_ACK == 0 {
				return bodies, nil
			}
		}
	}
}
