package httpserver

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/test/lab/must"
)

const testBudget = 2 << 20

type remoteConn struct {
	net.Conn
	from netip.Addr
}

func (c remoteConn) RemoteAddr() net.Addr {
	return net.TCPAddrFromAddrPort(netip.AddrPortFrom(c.from, 1))
}

// budgetedServer reads each body. The path /credential stands for a request with a credential.
type budgetedServer struct {
	*budget.Budget
	listener  pipeListener
	protocols http.Protocols
	reading   atomic.Int32
}

func serveInBudget(t *testing.T, http2 bool) *budgetedServer {
	s := &budgetedServer{Budget: budget.New(testBudget, discard), listener: make(pipeListener)}
	s.protocols.SetHTTP1(!http2)
	s.protocols.SetUnencryptedHTTP2(http2)
	proxies := &Proxies{Trusted: Networks{netip.MustParsePrefix("192.0.2.1/32")}, Limiter: NewLimiter(0, discard)}
	server := newHTTPServer(proxies.Handler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/credential":
			budget.Release(r.Context())
		case "/hijack":
			conn, _, _ := http.NewResponseController(w).Hijack()
			context.AfterFunc(t.Context(), func() { _ = conn.Close() })
			return
		case "/evicted-before-body", "/evicted-in-body", "/evicted-after-body":
			w.Header().Set("Cache-Control", "immutable")
			w.WriteHeader(http.StatusOK)
			for _, step := range []string{"/evicted-before-body", "/evicted-in-body", "/evicted-after-body"} {
				if step == r.URL.Path {
					budget.FromContext(r.Context()).Account.Charge(testBudget)
					time.Sleep(time.Millisecond)
				}
				if step != "/evicted-after-body" {
					_, _ = io.WriteString(w, "half") // like http.ServeContent, it ignores an error
				}
			}
			return
		}
		s.reading.Add(1)
		defer s.reading.Add(-1)
		if _, err := io.Copy(io.Discard, r.Body); err != nil || r.Context().Err() != nil {
			w.WriteHeader(http.StatusBadRequest)
		}
	})), idleTimeout, new(Timeouts), discard)
	server.Protocols = &s.protocols
	go func() { _ = server.Serve(proxies.Wrap(s.Wrap(s.listener))) }()
	t.Cleanup(func() {
		_ = server.Close()
		time.Sleep(time.Hour) // Sleeping goroutines finish.
	})
	return s
}

func (s *budgetedServer) connectFrom(address string) *http.Client {
	return &http.Client{Transport: &http.Transport{Protocols: &s.protocols, DialContext: func(context.Context, string, string) (net.Conn, error) {
		client, server := net.Pipe()
		s.listener <- remoteConn{server, netip.MustParseAddr(address)}
		return client, nil
	}}}
}

// startPost sends the headers of a request. finish sends its body, and returns an error unless it succeeds.
func startPost(t *testing.T, c *http.Client, path, forwardedFor string) (finish func(body string) error) {
	r, w := io.Pipe()
	context.AfterFunc(t.Context(), func() { _ = w.Close() })
	request := must.Get(http.NewRequestWithContext(t.Context(), http.MethodPost, "http://server"+path, r))(t)
	request.Header.Set("X-Forwarded-For", forwardedFor)
	result := make(chan error, 1)
	go func() {
		response, err := c.Do(request)
		if err == nil {
			if _ = response.Body.Close(); response.StatusCode != http.StatusOK {
				err = errors.New(response.Status)
			}
		}
		result <- err
	}()
	synctest.Wait()
	return func(body string) error {
		_, _ = io.WriteString(w, body) // the result tells
		_ = w.Close()
		return <-result
	}
}

func TestStalledRequestsHaveABudget(t *testing.T) {
	for name, from := range map[string][2]string{"direct": {"198.51.100.1", "198.51.100.2"}, "proxied": {"192.0.2.1", "192.0.2.1"}} {
		bothProtocols(t, name, func(t *testing.T, http2 bool) {
			s := serveInBudget(t, http2)
			stranger, user := s.connectFrom(from[0]), s.connectFrom(from[1])
			if from[0] == from[1] {
				user = stranger
			}
			finishSlow := startPost(t, user, "/", "198.51.100.2")
			finishUpload := startPost(t, s.connectFrom(from[0]), "/credential", "198.51.100.1")
			for range 300 {
				startPost(t, stranger, "/", "198.51.100.1")
				time.Sleep(20 * time.Millisecond)
			}
			if reading := s.reading.Load(); reading > testBudget/requestCost || s.Stats().Evicted == 0 {
				t.Errorf("%d requests are in progress: %+v", reading, s.Stats())
			}
			must.Succeed(t, startPost(t, user, "/", "198.51.100.2")("new"), finishSlow("slow"), finishUpload(strings.Repeat("x", 2*testBudget)))
			time.Sleep(time.Hour)
			if held := s.Stats().Bytes; held > 0 && name == "proxied" {
				t.Errorf("%d bytes remain charged", held)
			}
		})
	}
}

func TestAHijackedConnectionOfAProxyIsItsClients(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := serveInBudget(t, false)
		proxy := s.connectFrom("192.0.2.1")
		for i := range 100 {
			startPost(t, proxy, "/hijack", fmt.Sprint("198.51.100.", i))
		}
		if stats := s.Stats(); stats.Evicted == 0 || stats.Bytes < testBudget/2 {
			t.Errorf("%+v", stats)
		}
	})
}

// A proxy's connections outlive an eviction, and caches behind it keep what looks like a success.
func TestAnEvictedResponseIsNeverASuccess(t *testing.T) {
	for _, path := range []string{"/evicted-before-body", "/evicted-in-body", "/evicted-after-body"} {
		bothProtocols(t, path[1:], func(t *testing.T, http2 bool) {
			proxy := serveInBudget(t, http2).connectFrom("192.0.2.1")
			response, err := proxy.Get("http://server" + path)
			if err == nil {
				body, err := io.ReadAll(response.Body)
				if _ = response.Body.Close(); err == nil && (response.StatusCode != http.StatusTooManyRequests || response.Header.Get("Cache-Control") != "") {
					t.Errorf("%s with %v and %q", response.Status, response.Header, body)
				}
			} else if !http2 {
				t.Errorf("the proxy got no header, and so marks the server as failed: %v", err)
			}
			synctest.Wait()
			must.Succeed(t, startPost(t, proxy, "/", "198.51.100.2")("the next client"))
		})
	}
}

func TestOptionsForTheServerIsCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := serveInBudget(t, false)
		conn := s.listener.dial()
		defer conn.Close()
		fmt.Fprint(conn, "OPTIONS * HTTP/1.1\r\nHost: server\r\nContent-Length: 10\r\n\r\n")
		if synctest.Wait(); s.Stats().Bytes < budget.ConnCost+requestCost {
			t.Errorf("%+v", s.Stats())
		}
	})
}
