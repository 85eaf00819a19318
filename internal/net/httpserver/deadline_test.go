package httpserver

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coder/websocket"
)

var discard = slog.New(slog.DiscardHandler)

// pipeListener accepts in-memory connections, which work with simulated time.
type pipeListener chan net.Conn

func (l pipeListener) Accept() (net.Conn, error) {
	if c, ok := <-l; ok {
		return c, nil
	}
	return nil, net.ErrClosed
}
func (l pipeListener) Close() error   { close(l); return nil }
func (l pipeListener) Addr() net.Addr { return &net.TCPAddr{} }

func (l pipeListener) dial() net.Conn {
	client, server := net.Pipe()
	l <- server
	return client
}

type fixture struct {
	listener pipeListener
	client   *http.Client
	timeouts Timeouts
}

func serve(t *testing.T, http2 bool, h http.HandlerFunc) *fixture {
	f := &fixture{listener: make(pipeListener)}
	var protocols http.Protocols
	protocols.SetHTTP1(!http2)
	protocols.SetUnencryptedHTTP2(http2)
	server := newHTTPServer(h, idleTimeout, &f.timeouts, discard)
	server.Protocols = &protocols
	go func() { _ = server.Serve(f.listener) }()
	transport := &http.Transport{
		Protocols:   &protocols,
		HTTP2:       &http.HTTP2Config{MaxReceiveBufferPerStream: 64 << 10},
		DialContext: func(context.Context, string, string) (net.Conn, error) { return f.listener.dial(), nil },
	}
	f.client = &http.Client{Transport: transport}
	t.Cleanup(func() {
		transport.CloseIdleConnections()
		_ = server.Close()
		time.Sleep(time.Hour) // Sleeping goroutines finish.
	})
	return f
}

// bothProtocols runs a test in simulated time over HTTP/1.1 and HTTP/2.
func bothProtocols(t *testing.T, name string, test func(t *testing.T, http2 bool)) {
	for _, http2 := range []bool{false, true} {
		t.Run(fmt.Sprintf("%s/http2=%v", name, http2), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { test(t, http2) })
		})
	}
}

func TestRequestBody(t *testing.T) {
	for _, c := range []struct {
		name         string
		chunks, size int
		pause        time.Duration // before each chunk
		handlerDelay time.Duration // before and after reading
		want         int
	}{
		{"never arrives", 1, 1, 10 * time.Minute, 0, http.StatusRequestTimeout},
		{"trickles", 100, 1, 5 * time.Second, 0, http.StatusRequestTimeout},
		{"slow but steady", 100, 5000, 5 * time.Second, 0, http.StatusOK},
		{"slow handler", 4, 1 << 20, 0, 5 * time.Minute, http.StatusOK},
	} {
		bothProtocols(t, c.name, func(t *testing.T, http2 bool) {
			status := make(chan int, 1)
			f := serve(t, http2, func(_ http.ResponseWriter, r *http.Request) {
				time.Sleep(c.handlerDelay)
				_, err := io.Copy(io.Discard, r.Body)
				_, _ = r.Body.Read(make([]byte, 1))
				time.Sleep(c.handlerDelay)
				if err != nil || r.Context().Err() != nil {
					status <- http.StatusRequestTimeout
				} else {
					status <- http.StatusOK
				}
			})
			body, sender := io.Pipe()
			go func() {
				defer sender.Close()
				for range c.chunks {
					time.Sleep(c.pause)
					_, _ = sender.Write(make([]byte, c.size))
				}
			}()
			go func() {
				if resp, err := f.client.Post("http://server/", "", body); err == nil {
					_ = resp.Body.Close()
				}
			}()
			start := time.Now()
			got := <-status
			timedOut := got != http.StatusOK
			if got != c.want || timedOut != (f.timeouts.Body.Load() == 1) || timedOut && time.Since(start) > bodyTimeout+time.Second {
				t.Errorf("got %d after %v with %d timeouts, want %d", got, time.Since(start), f.timeouts.Body.Load(), c.want)
			}
		})
	}
}

// net/http itself reads bodies that no handler reads.
func TestUnreadBody(t *testing.T) {
	for _, head := range []string{
		"POST / HTTP/1.1\r\nContent-Length: 10",
		"GET / HTTP/1.1\r\nTransfer-Encoding: chunked",
		"OPTIONS * HTTP/1.1\r\nContent-Length: 10",
		"POST / HTTP/1.1\r\nContent-Length: 10\r\nExpect: 100-continue",
		"POST / HTTP/1.1\r\nContent-Length: 10\r\nExpect: other",
	} {
		synctest.Test(t, func(t *testing.T) {
			conn := serve(t, false, http.NotFound).listener.dial()
			defer conn.Close()
			fmt.Fprint(conn, head+"\r\nHost: server\r\n\r\n")
			_ = conn.SetDeadline(time.Now().Add(bodyTimeout + idleTimeout + time.Second))
			if _, err := io.ReadAll(conn); err != nil {
				t.Errorf("%q: the connection stays open: %v", head, err)
			}
		})
	}
}

func TestResponse(t *testing.T) {
	const size = 4 << 20
	download := func(result chan<- error) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) {
			_, err := w.Write(make([]byte, size))
			result <- err
		}
	}
	get := func(t *testing.T, f *fixture) io.Reader {
		resp, err := f.client.Get("http://server/")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = resp.Body.Close() })
		return resp.Body
	}
	bothProtocols(t, "never read", func(t *testing.T, http2 bool) {
		result := make(chan error, 1)
		f := serve(t, http2, download(result))
		get(t, f)
		start := time.Now()
		if err := <-result; err == nil || time.Since(start) != writeTimeout || f.timeouts.Write.Load() != 1 {
			t.Errorf("got %v after %v with %d timeouts", err, time.Since(start), f.timeouts.Write.Load())
		}
	})
	bothProtocols(t, "read slowly", func(t *testing.T, http2 bool) {
		body := get(t, serve(t, http2, download(make(chan error, 1))))
		for range size / (16 << 10) {
			time.Sleep(10 * time.Second)
			if _, err := io.CopyN(io.Discard, body, 16<<10); err != nil {
				t.Fatal(err)
			}
		}
	})
	bothProtocols(t, "event stream", func(t *testing.T, http2 bool) {
		body := get(t, serve(t, http2, func(w http.ResponseWriter, r *http.Request) {
			for i := 0; i < 3 && r.Context().Err() == nil; i++ {
				time.Sleep(5 * time.Minute)
				fmt.Fprintln(w, "event")
				w.(http.Flusher).Flush()
			}
			time.Sleep(5 * time.Minute)
		}))
		if text, err := io.ReadAll(body); err != nil || string(text) != strings.Repeat("event\n", 3) {
			t.Errorf("got %q, %v", text, err)
		}
	})
}

func TestWebSocketOutlivesDeadlines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := serve(t, false, func(w http.ResponseWriter, r *http.Request) {
			conn, err := websocket.Accept(w, r, nil)
			if err != nil {
				t.Error(err)
				return
			}
			go func() { // The handler returns first, as the signaling handler does.
				defer conn.CloseNow()
				if kind, message, err := conn.Read(t.Context()); err == nil {
					_ = conn.Write(t.Context(), kind, message)
				}
			}()
		})
		conn, _, err := websocket.Dial(t.Context(), "ws://server/", &websocket.DialOptions{HTTPClient: f.client})
		if err != nil {
			t.Fatal(err)
		}
		defer conn.CloseNow()
		time.Sleep(time.Hour)
		if err := conn.Write(t.Context(), websocket.MessageText, []byte("hello")); err != nil {
			t.Fatal(err)
		}
		if _, echo, err := conn.Read(t.Context()); err != nil || string(echo) != "hello" {
			t.Errorf("got %q, %v", echo, err)
		}
	})
}
