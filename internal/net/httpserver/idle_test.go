package httpserver

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"runtime"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/net/http2"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestAClosedConnectionWithOpenStreamsIsFreed(t *testing.T) {
	var watched, freed atomic.Bool
	_, dial := serveTLSInBudget(t, func(_ http.ResponseWriter, r *http.Request) {
		if !watched.Swap(true) {
			runtime.AddCleanup(r.Context().Value(connKey{}).(*streamConn), freed.Store, true)
		}
		<-r.Context().Done()
	})
	c := dial()
	must.Get(c.Write(encodeBurst(t, 0, nil)))(t)
	must.WaitFor(t, "a request", watched.Load)
	must.Succeed(t, c.Close())
	closed := time.Now()
	must.WaitFor(t, "the collection", func() bool { runtime.GC(); return freed.Load() })
	if held := time.Since(closed); held > serviceIdleTimeout/2 {
		t.Errorf("the server has kept the connection for %v", held)
	}
}

func TestAnIdleHTTP2ConnectionEndsInOrder(t *testing.T) {
	const work = 3 * serviceIdleTimeout
	config := newTLSConfig()
	for name, test := range map[string]struct {
		rest       string // what the client sends after its request
		wantGoAway bool
	}{
		"between frames": {"", true},
		"within a frame": {goAwayFrame[:4], false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := make(pipeListener, 1)
				ctx, stop := context.WithCancel(t.Context())
				defer stop()
				serve := Service(tls.NewListener(l, config), http.HandlerFunc(func(http.ResponseWriter, *http.Request) { time.Sleep(work) }), discard)
				go func() { _ = serve(ctx) }()
				var c net.Conn = tls.Client(l.dial(), &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"h2"}})
				must.Get(io.WriteString(c, http2.ClientPreface))(t)
				framer, start := http2.NewFramer(c, c), time.Now()
				must.Succeed(t, framer.WriteSettings(), framer.WriteHeaders(http2.HeadersFrameParam{
					StreamID: 1, BlockFragment: []byte{0x82, 0x87, 0x84, 1, 1, 'a'}, EndHeaders: true, EndStream: true,
				}))
				must.Get(io.WriteString(c, test.rest))(t)
				var answered, gotGoAway bool
				for frame, err := framer.ReadFrame(); err == nil; frame, err = framer.ReadFrame() {
					switch frame := frame.(type) {
					case *http2.HeadersFrame:
						answered = true
					case *http2.GoAwayFrame:
						gotGoAway = frame.ErrCode == http2.ErrCodeNo && frame.LastStreamID == 1
					}
				}
				if idle := time.Since(start) - work; !answered || gotGoAway != test.wantGoAway || idle < serviceIdleTimeout || idle > serviceIdleTimeout+2*time.Second {
					t.Errorf("answered: %t, GOAWAY: %t, closed after %v without a stream", answered, gotGoAway, idle)
				}
			})
		})
	}
}
