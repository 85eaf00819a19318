package httpserver

import (
	"fmt"
	"net"
	"net/netip"
	"testing"
)

type fakeConn struct {
	net.Conn
	remote string
}

func (c fakeConn) RemoteAddr() net.Addr {
	return net.TCPAddrFromAddrPort(netip.MustParseAddrPort(c.remote))
}
func (fakeConn) Close() error { return nil }

// connect offers n connections and returns the accepted ones. format takes the connection's number.
func connect(l *Limiter, n int, format string) (accepted []net.Conn) {
	queue := make(pipeListener, n)
	for i := range n {
		queue <- fakeConn{remote: fmt.Sprintf(format, i+1)}
	}
	close(queue)
	for listener := l.Wrap(queue); ; {
		c, err := listener.Accept()
		if err != nil {
			return accepted
		}
		accepted = append(accepted, c)
	}
}

func TestLimiter(t *testing.T) {
	for _, c := range []struct {
		name                string
		perSource, capacity int
		format              string
		want                int
	}{
		{"IPv4 address", 10, 1000, "198.18.0.1:%d", 10},
		{"IPv4 addresses", 10, 1000, "198.18.0.%d:1", 100},
		{"IPv6 /64", 10, 1000, "[2001:db8::%d]:1", 10},
		{"IPv6 /48", 10, 1000, "[2001:db8:0:%d::1]:1", 20},
		{"half of few descriptors", 1000, 60, "198.18.0.1:%d", 30},
		{"all descriptors", 1000, 60, "198.18.0.%d:1", 60},
		{"loopback", 10, 60, "127.0.0.1:%d", 100},
		{"no limit", 0, 60, "198.18.0.1:%d", 100},
	} {
		l := NewLimiter(c.perSource, discard)
		l.capacity = c.capacity
		if got := len(connect(l, 100, c.format)); got != c.want || l.Refused() != uint64(100-c.want) {
			t.Errorf("%s: accepted %d and counted %d refusals, want %d accepted", c.name, got, l.Refused(), c.want)
		}
	}
}

func TestCloseFreesOneSlot(t *testing.T) {
	l := NewLimiter(3, discard)
	first := connect(l, 3, "198.18.0.1:%d")[0]
	_, _ = first.Close(), first.Close()
	if got := len(connect(l, 3, "198.18.0.1:%d")); got != 1 {
		t.Errorf("accepted %d after one was closed, want 1", got)
	}
}
