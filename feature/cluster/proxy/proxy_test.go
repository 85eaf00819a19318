package proxy

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/feature/cluster/directory"
	"github.com/sotto-edge/sotto/feature/cluster/link"
	"github.com/sotto-edge/sotto/feature/cluster/link/linktest"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// fakeDirectory is one node's view of a single room.
type fakeDirectory struct {
	changed run.Bell

	mu      sync.Mutex
	owner   node.ID
	watches []context.CancelFunc
	found   func() // called once, after the next lookup
}

func (d *fakeDirectory) setOwner(id node.ID) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.owner = id
	for _, cancel := range d.watches {
		cancel()
	}
	d.changed.Ring()
}

func (d *fakeDirectory) Find(context.Context, string) (node.ID, error) {
	d.mu.Lock()
	owner, found := d.owner, d.found
	d.found = nil
	d.mu.Unlock()
	if found != nil {
		found()
	}
	if owner == "" {
		return "", directory.ErrNoMeeting
	}
	return owner, nil
}

func (d *fakeDirectory) Locate(ctx context.Context, room string) (node.ID, error) {
	return d.Find(ctx, room)
}

func (d *fakeDirectory) Watch(ctx context.Context, _ string, _ node.ID) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.watches = append(d.watches, cancel)
	return ctx, cancel
}

func (d *fakeDirectory) Changed() <-chan struct{} { return d.changed.Wait() }

// startProxies returns the nodes n1, n2 and n3, which all know the given owner.
func startProxies(t *testing.T, owner node.ID) (proxies []*Proxy, views []*fakeDirectory) {
	endpoints := linktest.New(t, 3)
	for _, e := range endpoints {
		d := &fakeDirectory{owner: owner}
		p := New(e, d)
		p.Register("echo", describeRequest(e.Self()))
		proxies, views = append(proxies, p), append(views, d)
	}
	return proxies, views
}

func describeRequest(self node.ID) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		w.Header().Set("Node", string(self))
		w.WriteHeader(http.StatusCreated)
		fmt.Fprintln(w, r.RemoteAddr, r.Host, r.URL.RequestURI(), r.Header["Via"], r.Header.Get("Origin"), r.TLS != nil, link.Peer(r), len(body))
	}
}

func post(t *testing.T, p *Proxy, service string, target Target, body string) *httptest.ResponseRecorder {
	t.Helper()
	r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "https://meet.example/a%2Fb?c=d", strings.NewReader(body))
	r.RemoteAddr = "198.18.0.7:5000"
	r.Header.Set("Origin", "https://page.example")
	r.Header.Set(headerRemote, "127.0.0.1:1")
	w := httptest.NewRecorder()
	if err := p.Serve(w, r, service, target, describeRequest(p.links.Self())); err != nil {
		t.Fatal(err)
	}
	return w
}

func TestOwnerSeesTheClient(t *testing.T) {
	proxies, _ := startProxies(t, "n2")
	w := post(t, proxies[0], "echo", Target{Room: "room"}, "offer")
	const want = "198.18.0.7:5000 meet.example /a%2Fb?c=d [1.1 n1] https://page.example true n1 5\n"
	if w.Code != http.StatusCreated || w.Header().Get("Node") != "n2" || w.Body.String() != want {
		t.Errorf("got %d from %s: %q, want %q", w.Code, w.Header().Get("Node"), w.Body, want)
	}
	w = post(t, proxies[0], "echo", Target{Room: "room"}, strings.Repeat("x", maxRequestBytes+1))
	if w.Header().Get("Node") != "n1" || !strings.HasSuffix(w.Body.String(), fmt.Sprintln(maxRequestBytes+1)) {
		t.Errorf("an oversized body was served by %s: %q", w.Header().Get("Node"), w.Body)
	}
}

func TestFormerOwnerDoesNotPassRequestsOn(t *testing.T) {
	proxies, views := startProxies(t, "n3")
	views[0].setOwner("n2")
	views[1].found = func() { views[0].setOwner("n3") }
	w := post(t, proxies[0], "echo", Target{Room: "room"}, "offer")
	if !strings.HasSuffix(w.Body.String(), "n1 5\n") || w.Header().Get("Node") != "n3" || proxies[0].Stats().Retries != 1 || proxies[1].Stats().Requests != 0 {
		t.Errorf("served by %s: %q; %+v", w.Header().Get("Node"), w.Body, proxies[0].Stats())
	}
}

func TestRequestFollowsTakeoverOfHangingOwner(t *testing.T) {
	proxies, views := startProxies(t, "n2")
	proxies[1].Register("slow", http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		views[2].setOwner("n3")
		views[0].setOwner("n3")
		// Returning when the request is canceled would send a 200, which can overtake the close.
		<-t.Context().Done()
	}))
	proxies[2].Register("slow", describeRequest("n3"))
	if w := post(t, proxies[0], "slow", Target{Room: "room"}, "offer"); w.Header().Get("Node") != "n3" {
		t.Errorf("got status %d with %v, want the answer of n3", w.Code, w.Header())
	}
}

func TestDialSocket(t *testing.T) {
	proxies, views := startProxies(t, "n2")
	proxies[1].Register("full", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "full", http.StatusServiceUnavailable) }))
	proxies[1].Register("socket", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if conn, err := websocket.Accept(w, r, &websocket.AcceptOptions{Subprotocols: []string{"test"}}); err == nil {
			_ = conn.Write(r.Context(), websocket.MessageText, []byte(r.RemoteAddr))
			_, _, _ = conn.Read(context.Background())
			_ = conn.CloseNow()
		}
	}))
	target := Target{Room: "room", Place: true}
	var refused *RefusedError
	if _, err := proxies[0].DialSocket(t.Context(), "full", target, "", "test"); !errors.As(err, &refused) || string(refused.Body) != "full\n" {
		t.Errorf("refused handshake: %v", err)
	}
	if s, err := proxies[1].DialSocket(t.Context(), "socket", target, "", "test"); s != nil || err != nil {
		t.Errorf("on the owner: %v, %v", s, err)
	}
	s, err := proxies[0].DialSocket(t.Context(), "socket", target, "198.18.0.7:5000", "test")
	if err != nil {
		t.Fatal(err)
	}
	defer s.Release()
	if _, remote, err := s.Conn.Read(s.Lost); string(remote) != "198.18.0.7:5000" {
		t.Errorf("read %q, %v", remote, err)
	}
	views[0].setOwner("n3")
	if _, _, err := s.Conn.Read(s.Lost); err == nil {
		t.Error("the socket outlived its owner")
	}
}

func TestCallReportsEachNode(t *testing.T) {
	proxies, _ := startProxies(t, "")
	var double Procedure[int, int]
	for i := range proxies {
		double = NewProcedure(proxies[len(proxies)-1-i], "double", func(_ context.Context, n int) (int, error) {
			if i == 0 {
				return 0, errors.New("broken")
			}
			return 2 * n, nil
		})
	}
	results := double.Call(t.Context(), []node.ID{"n2", "n3", "unknown"}, 21)
	if results[0] != (Result[int]{Node: "n2", Value: 42}) || !strings.Contains(fmt.Sprint(results[1].Err), "broken") || results[2].Err == nil {
		t.Errorf("results = %+v", results)
	}
}
