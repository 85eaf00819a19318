package httpserver

import (
	"bytes"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"runtime"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/net/http2"

	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func newTLSConfig() *tls.Config {
	template := httptest.NewUnstartedServer(nil)
	template.EnableHTTP2 = true
	template.StartTLS()
	template.Close()
	template.TLS.SessionTicketsDisabled = true // a pipe would block on them
	return template.TLS
}

func serveTLSInBudget(t *testing.T, h http.HandlerFunc) (b *budget.Budget, dial func() net.Conn) {
	b, l := budget.New(budget.ServiceLimit, discard), must.Get(net.Listen("tcp", "127.0.0.1:0"))(t)
	serve := Service(tls.NewListener(b.Wrap(l), newTLSConfig()), h, discard)
	go func() { _ = serve(t.Context()) }()
	return b, func() net.Conn {
		c := must.Get(tls.Dial("tcp", l.Addr().String(), &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"h2"}}))(t)
		t.Cleanup(func() { _ = c.Close() })
		must.Succeed(t, c.SetDeadline(time.Now().Add(must.Timeout)))
		return c
	}
}

// encodeBurst returns the start of a connection that opens all its streams at once.
func encodeBurst(t testing.TB, flags http2.Flags, fields []byte, settings ...http2.Setting) []byte {
	burst := bytes.NewBufferString(http2.ClientPreface)
	framer := http2.NewFramer(burst, nil)
	must.Succeed(t, framer.WriteSettings(settings...))
	block := append([]byte{0x82, 0x87, 0x84, 1, 1, 'a'}, fields...) // GET https://a/, from the static table of RFC 7541
	for i := range uint32(maxStreams) {
		must.Succeed(t, framer.WriteRawFrame(http2.FrameHeaders, flags|http2.FlagHeadersEndHeaders, 2*i+1, block))
	}
	return burst.Bytes()
}

// The streams of many connections arrive at once. They must be charged as fast as net/http starts goroutines.
func TestABurstOfStreamsStaysNearTheBudget(t *testing.T) {
	const conns = 200
	var peak atomic.Int64
	b, dial := serveTLSInBudget(t, func(_ http.ResponseWriter, r *http.Request) {
		if n := int64(runtime.NumGoroutine()); n > peak.Load() {
			peak.Store(n)
		}
		<-r.Context().Done()
	})
	burst := encodeBurst(t, 0, nil)
	var clients []net.Conn
	for range conns {
		clients = append(clients, dial())
	}
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // the server reads once all have written
	for _, c := range clients {
		_, _ = c.Write(burst) // it may have been evicted
	}
	must.WaitFor(t, "a full budget", func() bool { return b.Stats().Evicted > conns/2 })
	if n := peak.Load(); n > 3*budget.ServiceLimit/requestCost {
		t.Errorf("%d goroutines ran at once", n)
	}
	t.Log(peak.Load(), "goroutines")
}

// Each stream holds a goroutine until its client opens the window, whoever has answered it.
func TestShortResponsesWithoutAWindowAreCounted(t *testing.T) {
	for name, fields := range map[string][]byte{
		"from a handler": nil,
		"from net/http":  append([]byte{0, 2}, "te\x01x"...), // RFC 9113 §8.2.2 forbids this field
	} {
		t.Run(name, func(t *testing.T) {
			b, dial := serveTLSInBudget(t, http.NotFound)
			c := dial()
			must.Get(c.Write(encodeBurst(t, http2.FlagHeadersEndStream, fields, http2.Setting{ID: http2.SettingInitialWindowSize})))(t)
			framer := http2.NewFramer(c, c)
			for answered := 0; answered < maxStreams; {
				if must.Get(framer.ReadFrame())(t).Header().Type == http2.FrameHeaders {
					answered++
				}
			}
			if held := b.Stats().Bytes; held < maxStreams*requestCost {
				t.Errorf("%d stalled streams count as %d bytes", maxStreams, held)
			}
			must.Succeed(t, framer.WriteSettings(http2.Setting{ID: http2.SettingInitialWindowSize, Val: 1000}))
			must.WaitFor(t, "the refund", func() bool { return b.Stats().Bytes < 2*budget.ConnCost })
		})
	}
}

func TestUnreadRepliesAreCounted(t *testing.T) {
	const pings = 5000
	b := budget.New(budget.ServiceLimit, discard)
	client, server := net.Pipe()
	defer client.Close()
	l := make(pipeListener, 1)
	l <- server
	serve := Service(tls.NewListener(b.Wrap(l), newTLSConfig()), http.NotFoundHandler(), discard)
	go func() { _ = serve(t.Context()) }()
	c := tls.Client(client, &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"h2"}})
	must.Get(io.WriteString(c, http2.ClientPreface))(t)
	framer := http2.NewFramer(c, c)
	must.Succeed(t, framer.WriteSettings())
	for range pings {
		must.Succeed(t, framer.WritePing(false, [8]byte{}))
	}
	if held := b.Stats().Bytes; held < pings*replyCost {
		t.Errorf("%d queued replies count as %d bytes", pings, held)
	}
	go func() { _, _ = io.Copy(io.Discard, c) }()
	must.WaitFor(t, "the refund", func() bool { return b.Stats().Bytes < pings*replyCost })
}

// However the input is split, the scanner finds the frames that a real parser finds.
func FuzzFrameScanner(f *testing.F) {
	f.Add(encodeBurst(f, 0, nil)[prefaceBytes:prefaceBytes+60], uint8(4))
	f.Fuzz(func(t *testing.T, input []byte, size uint8) {
		got, want := 0, 0
		var scanner frameScanner
		for part := range slices.Chunk(input, int(size)+1) {
			headers, _ := scanner.countFrames(part)
			got += headers
		}
		for r := bytes.NewReader(input); ; {
			header, err := http2.ReadFrameHeader(r)
			if err != nil {
				break
			}
			if header.Type == http2.FrameHeaders {
				want++
			}
			must.Get(r.Seek(int64(header.Length), io.SeekCurrent))(t)
		}
		if got != want {
			t.Errorf("%d HEADERS frames, want %d", got, want)
		}
	})
}
