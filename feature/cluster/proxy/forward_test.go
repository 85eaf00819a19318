package proxy

import (
	"bufio"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestForwardingNodeLearnsOfCredential(t *testing.T) {
	proxies, _ := startProxies(t, "n2")
	proxies[1].AcceptForwarded(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/signed-in" {
			budget.Release(r.Context())
		}
		_, _ = io.WriteString(w, "ok")
	}))
	for path, want := range map[string]bool{"/signed-in": true, "/public": false} {
		counted, w := new(budget.Request), httptest.NewRecorder()
		r := httptest.NewRequestWithContext(budget.NewContext(t.Context(), counted), http.MethodGet, "https://meet.example"+path, nil)
		r.Header.Set(headerCredential, "true")
		must.Get(proxies[0].Forward(w, r, nil, "n2"))(t)
		if counted.IsReleased() != want || w.Body.String() != "ok" || w.Header().Get(headerCredential) != "" {
			t.Errorf("%s: released %t; %v %q", path, counted.IsReleased(), w.Header(), w.Body)
		}
	}
}

// A socket that stayed open would leave the budget by its age alone.
func TestForwardedSocketEndsWithTheOtherNodes(t *testing.T) {
	proxies, _ := startProxies(t, "n2")
	proxies[1].AcceptForwarded(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if c, err := websocket.Accept(w, r, nil); err == nil {
			_ = c.CloseNow()
		}
	}))
	ended := make(chan struct{})
	entry := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer close(ended)
		_, _ = proxies[0].Forward(w, r, nil, "n2")
	}))
	defer entry.Close()
	client := must.Get(net.Dial("tcp", entry.Listener.Addr().String()))(t)
	defer client.Close()
	must.Get(io.WriteString(client, "GET / HTTP/1.1\r\nHost: meet.example\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"+
		"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n"))(t)
	if response := must.Get(http.ReadResponse(bufio.NewReader(client), nil))(t); response.StatusCode != http.StatusSwitchingProtocols {
		t.Fatal(response.Status)
	}
	select {
	case <-ended:
	case <-time.After(10 * time.Second):
		t.Error("the client keeps its connection")
	}
}
