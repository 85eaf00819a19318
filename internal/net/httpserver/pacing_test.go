package httpserver

import (
	"bytes"
	"crypto/tls"
	"net"
	"net/http"
	"net/http/httptest"
	"runtime"
	"sync/atomic"
	"testing"

	"golang.org/x/net/http2"

	"github.com/sotto-edge/sotto/internal/lab/must"
	"github.com/sotto-edge/sotto/internal/net/budget"
)

// The streams of many connections arrive at once. Their handlers must start, and so be charged, about as
// fast as net/http creates them.
func TestABurstOfStreamsStaysNearTheBudget(t *testing.T) {
	const conns = 200
	template := httptest.NewUnstartedServer(nil)
	template.EnableHTTP2 = true
	template.StartTLS()
	template.Close()
	var peak atomic.Int64
	b, l := budget.New(budget.ServiceLimit, discard), must.Get(net.Listen("tcp", "127.0.0.1:0"))(t)
	serve := Service(tls.NewListener(b.Wrap(l), template.TLS), http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if n := int64(runtime.NumGoroutine()); n > peak.Load() {
			peak.Store(n)
		}
		<-r.Context().Done()
	}), discard)
	go func() { _ = serve(t.Context()) }()

	burst := bytes.NewBufferString(http2.ClientPreface)
	framer := http2.NewFramer(burst, nil)
	must.Succeed(t, framer.WriteSettings())
	for i := range uint32(maxStreams) { // GET https://a/, from the static table of RFC 7541
		must.Succeed(t, framer.WriteHeaders(http2.HeadersFrameParam{StreamID: 2*i + 1, BlockFragment: []byte{0x82, 0x87, 0x84, 1, 1, 'a'}, EndHeaders: true}))
	}
	var clients []net.Conn
	for range conns {
		c := must.Get(tls.Dial("tcp", l.Addr().String(), &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"h2"}}))(t)
		defer c.Close()
		clients = append(clients, c)
	}
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // the server reads once all have written
	for _, c := range clients {
		_, _ = c.Write(burst.Bytes()) // it may have been evicted
	}
	must.WaitFor(t, "a full budget", func() bool { return b.Stats().Evicted > conns/2 })
	if n := peak.Load(); n > 3*budget.ServiceLimit/requestCost {
		t.Errorf("%d goroutines ran at once", n)
	}
	t.Log(peak.Load(), "goroutines")
}
