package replica

import (
	"errors"
	"io"
	"net"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// The peer is played by hand, so that only its own frames can wake the reader.
func TestUnreadHeartbeatsCount(t *testing.T) {
	for _, want := range []error{io.EOF, errHung} {
		t.Run(want.Error(), func(t *testing.T) {
			t.Parallel()
			l := must.Get(net.Listen("tcp", "127.0.0.1:0"))(t)
			defer l.Close()
			c := newConn("b", must.Get(net.Dial("tcp", l.Addr().String()))(t))
			peer := must.Get(l.Accept())(t).(*net.TCPConn)
			defer peer.Close()
			go c.run(nil)
			go func() {
				for m, err := readFrame(peer); err == nil; m, err = readFrame(peer) {
					if m != nil {
						peer.Write(must.GetOrPanic(encodeFrame(&message{Kind: kindReply, Call: m.Call})))
					}
				}
			}()
			request := message{Kind: kindDrop, Term: termID{Room: "room", Instance: 1, Generation: 1}}
			must.Get(c.call(t.Context(), request))(t)
			heartbeats := time.Tick(slowHeartbeat)
			for range hangTimeout/slowHeartbeat + 2 {
				must.Get(peer.Write(heartbeatFrame))(t)
				<-heartbeats
			}
			must.Get(c.call(t.Context(), request))(t)
			if errors.Is(want, io.EOF) {
				must.Succeed(t, peer.CloseWrite())
			}
			if <-c.done; !errors.Is(c.err, want) {
				t.Errorf("ended with %v", c.err)
			}
		})
	}
}
