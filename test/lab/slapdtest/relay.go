package slapdtest

import (
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// Relay is another address of a server, which can stop responding without closing its sockets.
type Relay struct {
	Address     string
	Connections atomic.Int64
	// Limit is the number of bytes that a new connection gets from the server.
	Limit atomic.Int64
	// Closes makes it close a connection at the limit.
	Closes atomic.Bool
}

// StartRelay forwards TCP connections to target until the test ends.
func StartRelay(t testing.TB, target string) *Relay {
	listener := must.Get(net.Listen("tcp", "127.0.0.1:0"))(t)
	r := &Relay{Address: listener.Addr().String()}
	r.Limit.Store(1 << 40)
	var tasks sync.WaitGroup
	t.Cleanup(func() { _ = listener.Close(); tasks.Wait() })
	tasks.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			defer client.Close()
			server, err := net.Dial("tcp", target)
			if err != nil {
				return
			}
			r.Connections.Add(1)
			tasks.Go(func() { _, _ = io.Copy(server, client); _ = server.Close() })
			tasks.Go(func() {
				if _, err := io.CopyN(client, server, r.Limit.Load()); err != nil || r.Closes.Load() {
					_ = client.Close()
				}
			})
		}
	})
	return r
}
