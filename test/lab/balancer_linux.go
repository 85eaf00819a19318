package lab

import (
	"context"
	"encoding/binary"
	"io"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"
)

const (
	// attemptDelay is how long a node may be silent before the next one is tried as well.
	attemptDelay = 200 * time.Millisecond
	// connectTimeout limits the search for a node that responds.
	connectTimeout = 30 * time.Second
)

// A balancer passes TLS connections to the nodes in turn. It needs no health checks: it sends the
// ClientHello to one node after another until one responds, which also skips a node that is cut off
// or suspended. It never closes an established connection by itself.
type balancer struct {
	listener net.Listener
	cancel   context.CancelFunc
	work     sync.WaitGroup

	mu       sync.Mutex
	backends []netip.AddrPort
	next     int
}

func startBalancer(listener net.Listener) *balancer {
	ctx, cancel := context.WithCancel(context.Background())
	b := &balancer{listener: listener, cancel: cancel}
	b.work.Go(func() {
		for {
			conn, err := listener.Accept()
			if err == nil {
				b.work.Go(func() { b.serve(ctx, conn) })
				continue
			}
			select { // for example, no file descriptor is free
			case <-time.After(attemptDelay):
			case <-ctx.Done():
				return
			}
		}
	})
	return b
}

func (b *balancer) addBackend(addr netip.AddrPort) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.backends = append(b.backends, addr)
}

// orderBackends returns the backends in the order in which the next connection tries them.
func (b *balancer) orderBackends() []netip.AddrPort {
	b.mu.Lock()
	defer b.mu.Unlock()
	first := b.next % max(1, len(b.backends))
	b.next++
	return slices.Concat(b.backends[first:], b.backends[:first])
}

func (b *balancer) serve(ctx context.Context, client net.Conn) {
	defer client.Close()
	defer context.AfterFunc(ctx, func() { _ = client.Close() })()
	hello, err := readTLSRecord(client)
	if err != nil {
		return
	}
	backend := b.connect(ctx, hello)
	if backend.conn == nil {
		return
	}
	defer backend.conn.Close()
	defer context.AfterFunc(ctx, func() { _ = backend.conn.Close() })()
	if _, err := client.Write(backend.first[:]); err != nil {
		return
	}
	b.work.Go(func() {
		_, _ = io.Copy(backend.conn, client)
		_ = backend.conn.Close()
	})
	_, _ = io.Copy(client, backend.conn)
}

// A response is a connection to a backend and the first byte that it sent.
type response struct {
	conn  net.Conn // nil if the backend failed
	first [1]byte
}

// connect returns the first backend that responds to hello.
func (b *balancer) connect(ctx context.Context, hello []byte) response {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	responses := make(chan response)
	untried, pending := b.orderBackends(), 0
	for len(untried) > 0 || pending > 0 {
		if len(untried) > 0 {
			addr := untried[0]
			untried, pending = untried[1:], pending+1
			b.work.Go(func() {
				r := greetBackend(ctx, addr, hello)
				select {
				case responses <- r:
				case <-ctx.Done():
					if r.conn != nil {
						_ = r.conn.Close()
					}
				}
			})
		}
		select {
		case r := <-responses:
			if pending--; r.conn != nil {
				return r
			}
		case <-time.After(attemptDelay):
		case <-ctx.Done():
			return response{}
		}
	}
	return response{}
}

func greetBackend(ctx context.Context, addr netip.AddrPort, hello []byte) (r response) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", addr.String())
	if err != nil {
		return r
	}
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	if _, err = conn.Write(hello); err == nil {
		_, err = io.ReadFull(conn, r.first[:])
	}
	if !stop() || err != nil {
		_ = conn.Close()
		return r
	}
	r.conn = conn
	return r
}

// readTLSRecord reads one handshake record (RFC 8446 §5.1). Of other protocols it reads five bytes.
func readTLSRecord(r io.Reader) ([]byte, error) {
	const headerSize, handshake = 5, 22
	record := make([]byte, headerSize)
	if _, err := io.ReadFull(r, record); err != nil || record[0] != handshake {
		return record, err
	}
	record = append(record, make([]byte, binary.BigEndian.Uint16(record[3:]))...)
	_, err := io.ReadFull(r, record[headerSize:])
	return record, err
}

func (b *balancer) close() {
	b.cancel()
	_ = b.listener.Close()
	b.work.Wait()
}
