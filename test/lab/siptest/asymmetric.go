//go:build linux

package siptest

import (
	"bytes"
	"net"
	"sync"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// asymmetricConn sends datagrams from one port, and names another as its address. It reads requests
// on both, and responses only on the first, because a Script asks for that with rport.
type asymmetricConn struct {
	net.Conn // a pipe with the datagrams that have arrived
	sender   net.Conn
	listener net.Addr
}

func dialAsymmetric(t testing.TB, address string) net.Conn {
	t.Helper()
	sender := must.Get(net.Dial("udp", address))(t)
	listener := must.Get(net.ListenUDP("udp", &net.UDPAddr{IP: sender.LocalAddr().(*net.UDPAddr).IP}))(t)
	out, in := net.Pipe()
	var reading sync.WaitGroup
	for _, socket := range []net.Conn{sender, listener} {
		reading.Go(func() {
			for datagram := make([]byte, 16<<10); ; {
				size, err := socket.Read(datagram)
				if err != nil {
					return
				}
				if socket == sender || !bytes.HasPrefix(datagram, []byte("SIP/2.0")) {
					_, _ = in.Write(datagram[:size]) // fails only at the end of the test
				}
			}
		})
	}
	t.Cleanup(func() {
		sender.Close()
		listener.Close()
		in.Close()
		reading.Wait()
	})
	return asymmetricConn{out, sender, listener.LocalAddr()}
}

func (c asymmetricConn) Write(data []byte) (int, error) { return c.sender.Write(data) }
func (c asymmetricConn) LocalAddr() net.Addr            { return c.listener }
