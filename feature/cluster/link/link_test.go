package link_test

import (
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/feature/cluster/link"
	"github.com/sotto-edge/sotto/feature/cluster/link/linktest"
	"github.com/sotto-edge/sotto/feature/cluster/pki"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// serveEcho sends the peer's name and then echoes.
func serveEcho(l net.Listener) {
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				defer c.Close()
				io.WriteString(c, string(c.(*link.Conn).Peer()))
				io.Copy(c, c)
			}()
		}
	}()
}

func wantRefusal(t *testing.T, err error, reason link.Reason, text string) {
	t.Helper()
	var refusal *link.Refusal
	if !errors.As(err, &refusal) || refusal.Reason != reason || !strings.Contains(err.Error(), text) {
		t.Fatalf("got %v, want refusal %d with %q", err, reason, text)
	}
}

func TestDialAuthenticatesBothSides(t *testing.T) {
	e := linktest.New(t, 2)
	serveEcho(e[1].Listen("echo"))
	c, err := e[0].Dial(t.Context(), "n2", "echo")
	if err != nil {
		t.Fatal(err)
	}
	name := make([]byte, 2)
	if _, err := io.ReadFull(c, name); err != nil || string(name) != "n1" || c.Peer() != "n2" {
		t.Fatalf("server saw %q, client saw %q: %v", name, c.Peer(), err)
	}
	if _, ok := c.NetConn().(*net.TCPConn); !ok {
		t.Errorf("NetConn is a %T", c.NetConn())
	}
	c.Close()
	must.WaitFor(t, "the links to close", func() bool { return e[0].Stats().Open+e[1].Stats().Open == 0 })

	_, err = e[0].Dial(t.Context(), "n2", "other")
	wantRefusal(t, err, link.UnknownProtocol, `does not serve the protocol "other"`)
}

func TestHTTPAndWebSocket(t *testing.T) {
	e := linktest.New(t, 2)
	e[1].Handle("GET /peer", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { io.WriteString(w, string(link.Peer(r))) }))
	e[1].Handle("/ws", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if c, err := websocket.Accept(w, r, nil); err == nil {
			c.Write(r.Context(), websocket.MessageText, []byte(link.Peer(r)))
			c.CloseNow()
		}
	}))
	client := &http.Client{Transport: e[0].Transport("n2")}
	resp, err := client.Get("http://node/peer")
	if err != nil {
		t.Fatal(err)
	}
	body, _ := io.ReadAll(resp.Body)
	resp.Body.Close()
	if string(body) != "n1" {
		t.Errorf("peer %q", body)
	}
	c, _, err := websocket.Dial(t.Context(), "ws://node/ws", &websocket.DialOptions{HTTPClient: client})
	if err != nil {
		t.Fatal(err)
	}
	defer c.CloseNow()
	if _, body, err = c.Read(t.Context()); string(body) != "n1" {
		t.Errorf("peer %q: %v", body, err)
	}
}

func TestAdjacentVersionsInteroperate(t *testing.T) {
	for _, tt := range []struct{ client, server, want int }{{3, 3, 3}, {3, 2, 2}, {2, 3, 2}, {1, 2, 1}, {4, 2, 0}, {1, 3, 0}} {
		c := linktest.NewCluster(t)
		client := c.Start("a", func(cfg *link.Config) { cfg.Version = tt.client })
		server := c.Start("b", func(cfg *link.Config) { cfg.Version = tt.server })
		serveEcho(server.Listen("echo"))
		conn, err := client.Dial(t.Context(), "b", "echo")
		if tt.want == 0 {
			wantRefusal(t, err, link.BadVersion, "too far")
			if n := server.Stats().RefusedVersion; n != 1 {
				t.Errorf("%+v: counted %d refusals", tt, n)
			}
		} else if err != nil || conn.Version() != tt.want {
			t.Errorf("%+v: got %v, %v", tt, conn, err)
		}
	}
}

// Row TR1.
func TestRefusals(t *testing.T) {
	c := linktest.NewCluster(t)
	var removed atomic.Bool
	var pin pki.Pin
	client := c.Start("a")
	server := c.Start("b", func(cfg *link.Config) {
		pin, cfg.Removed = cfg.Identity.Authority().Pin(), func(pki.KeyID) bool { return removed.Load() }
	})
	serveEcho(server.Listen("echo"))
	serveEcho(server.ListenAnonymous("join"))
	addr, _ := c.Addr("b")

	_, err := link.DialPinned(t.Context(), addr.String(), pin, "echo")
	wantRefusal(t, err, link.BadCertificate, "certificate is required")
	anonymous, err := link.DialPinned(t.Context(), addr.String(), pin, "join")
	if err != nil {
		t.Fatal(err)
	}
	anonymous.Close()
	if _, err = link.DialPinned(t.Context(), addr.String(), pki.Pin{1}, "join"); err == nil || !strings.Contains(err.Error(), "different cluster") {
		t.Errorf("wrong pin: %v", err)
	}
	if _, err = linktest.New(t, 1)[0].DialAddr(t.Context(), addr, "b", "echo"); err == nil || !strings.Contains(err.Error(), "not issued by this cluster's CA") {
		t.Errorf("foreign node: %v", err)
	}
	if _, err = client.DialAddr(t.Context(), addr, "c", "echo"); err == nil || !strings.Contains(err.Error(), "node b answered") {
		t.Errorf("wrong node: %v", err)
	}
	must.WaitFor(t, "the certificate counter", func() bool { return server.Stats().RefusedCertificate == 4 })

	plain, err := net.Dial("tcp", addr.String())
	if err != nil {
		t.Fatal(err)
	}
	defer plain.Close()
	io.WriteString(plain, "GET / HTTP/1.1\r\n\r\n")
	must.WaitFor(t, "the malformed counter", func() bool { return server.Stats().RefusedMalformed == 1 })

	established, err := client.Dial(t.Context(), "b", "echo")
	if err != nil {
		t.Fatal(err)
	}
	removed.Store(true)
	server.DisconnectRemoved()
	io.Copy(io.Discard, established) // returns only if the server closes the link
	_, err = client.Dial(t.Context(), "b", "echo")
	wantRefusal(t, err, link.Removed, "node a was removed")
}
