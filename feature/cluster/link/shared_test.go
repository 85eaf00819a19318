package link_test

import (
	"net/http"
	"sync"
	"testing"

	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/feature/cluster/link"
	"github.com/sotto-edge/sotto/feature/cluster/link/linktest"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// serveSockets answers each message on /ws with the peer's name, and writes endlessly on /flood.
func serveSockets(e *link.Endpoint) {
	e.Handle("/", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c, err := websocket.Accept(w, r, nil)
		if err != nil {
			return
		}
		defer c.CloseNow()
		for err == nil {
			if r.URL.Path == "/flood" {
				err = c.Write(r.Context(), websocket.MessageBinary, make([]byte, 16<<10))
			} else if _, _, err = c.Read(r.Context()); err == nil {
				err = c.Write(r.Context(), websocket.MessageText, []byte(link.Peer(r)))
			}
		}
	}))
}

func dialShared(t *testing.T, from *link.Endpoint, path string) (*websocket.Conn, error) {
	c, _, err := websocket.Dial(must.Context(t), "ws://node"+path, &websocket.DialOptions{HTTPClient: &http.Client{Transport: from.SharedTransport("n2")}})
	return c, err
}

func checkSocket(t *testing.T, c *websocket.Conn) {
	t.Helper()
	must.Succeed(t, c.Write(must.Context(t), websocket.MessageText, nil))
	if _, peer, err := c.Read(must.Context(t)); string(peer) != "n1" {
		t.Fatalf("peer %q: %v", peer, err)
	}
}

func TestWebSocketsShareOneLink(t *testing.T) {
	e := linktest.New(t, 2)
	serveSockets(e[1])
	sockets, errs := make([]*websocket.Conn, 300), make([]error, 300)
	var dials sync.WaitGroup
	for i := range sockets {
		dials.Go(func() { sockets[i], errs[i] = dialShared(t, e[0], "/ws") })
	}
	dials.Wait()
	must.Succeed(t, errs...)
	unread := must.Get(dialShared(t, e[0], "/flood"))(t)
	if n := e[1].Stats().Accepted; n != 1 {
		t.Errorf("%d links", n)
	}
	e[0].CloseIdle("n2") // as after a false report of a failure
	for _, c := range sockets {
		checkSocket(t, c)
		c.CloseNow()
	}
	unread.CloseNow()
	must.WaitFor(t, "the retired link to close", func() bool { return e[0].Stats().Open+e[1].Stats().Open == 0 })
}

func TestSharedLinkIsReplaced(t *testing.T) {
	cluster := linktest.NewCluster(t)
	n1 := cluster.Start("n1")
	for range 2 {
		n2 := cluster.Start("n2")
		serveSockets(n2)
		c := must.Get(dialShared(t, n1, "/ws"))(t)
		checkSocket(t, c)
		n2.Close()
		if _, _, err := c.Read(must.Context(t)); err == nil {
			t.Fatal("the socket has outlived its link")
		}
	}
}
