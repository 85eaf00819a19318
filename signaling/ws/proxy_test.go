package ws

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/signaling/wire"
)

// fakeCluster routes every request to one owner, unless it has a refusal.
type fakeCluster struct {
	owner    *server
	refusal  error
	lost     context.Context
	lose     context.CancelFunc
	released chan struct{}
}

func (c *fakeCluster) Route(_ context.Context, _ string, request wire.Request) (Route, error) {
	if _, ping := request.(*wire.Ping); ping || c.refusal != nil {
		return Route{}, c.refusal
	}
	upstream, _, err := c.owner.dial(nil)
	if err != nil {
		return Route{}, err
	}
	return Route{Upstream: upstream.conn, Lost: c.lost, Release: func() { c.released <- struct{}{} }}, nil
}

func (c *fakeCluster) ReportGuess(context.Context, string) {}

// newEntryNode returns a server without meetings that proxies to another one.
func newEntryNode(t *testing.T, refusal error) (*server, *fakeCluster) {
	c := &fakeCluster{owner: newServer(t, nil), refusal: refusal, released: make(chan struct{}, 8)}
	c.lost, c.lose = context.WithCancel(t.Context())
	svc := newService(t, nil)
	entry := &server{httptest.NewTLSServer(New(svc, Config{Cluster: c}, nil)), t, svc}
	t.Cleanup(func() {
		_ = svc.Close()
		entry.Close()
	})
	return entry, c
}

func TestProxiedConnection(t *testing.T) {
	entry, cluster := newEntryNode(t, nil)
	m := cluster.owner.meeting()
	alice, bob := entry.connect(), entry.connect()
	if _, refused := alice.ask(&wire.Ping{}).(*wire.Failure); !refused {
		t.Error("a ping before the join was accepted")
	}
	joined := alice.join(cluster.owner.joinToken(m, "{}"), "Alice")
	bob.join(cluster.owner.joinToken(m, "{}"), "Bob")
	bob.ask(&wire.Chat{Text: "hello"})
	see[*wire.ChatLine](alice)
	if owner, entry := cluster.owner.svc.Stats(), entry.svc.Stats(); owner.Sessions != 2 || entry.Links != 0 {
		t.Errorf("owner %+v, entry node %+v", owner, entry)
	}

	if err := cluster.owner.svc.Remove(m.Room, joined.Participant); err != nil {
		t.Fatal(err)
	}
	if code := alice.closed(); code != wire.CloseRemoved {
		t.Errorf("the owner's close code arrived as %d", code)
	}
	cluster.lose()
	if code := bob.closed(); code != wire.CloseMoved {
		t.Errorf("close code after the loss of the owner: %d", code)
	}
	<-cluster.released
	<-cluster.released
}

func TestClientDisconnectReachesOwner(t *testing.T) {
	entry, cluster := newEntryNode(t, nil)
	m := cluster.owner.meeting()
	alice, bob := cluster.owner.connect(), entry.connect()
	alice.join(cluster.owner.joinToken(m, "{}"), "Alice")
	bob.join(cluster.owner.joinToken(m, "{}"), "Bob")
	_ = bob.conn.CloseNow()
	<-cluster.released
	if see[*wire.Updated](alice).Participant.Connected {
		t.Error("Bob still shows as connected")
	}
}

func TestRoutingFailure(t *testing.T) {
	refusal := &wire.Error{Code: wire.Unavailable, Message: "overloaded", RetryAfterMs: 10000}
	entry, _ := newEntryNode(t, refusal)
	p := entry.connect()
	if failure, _ := p.ask(&wire.Join{Version: 1, Token: "t", Name: "Alice"}).(*wire.Failure); failure == nil || failure.Error != *refusal {
		t.Errorf("join: %+v", failure)
	}
	if code := p.closed(); code != websocket.StatusTryAgainLater {
		t.Errorf("close code after a refused join: %d", code)
	}
	p = entry.connect()
	p.write(`{"id":1,"type":"resume","version":1,"session":"s","resumeToken":"t","lastSeq":0}`)
	if _, frame, err := p.conn.Read(t.Context()); websocket.CloseStatus(err) != websocket.StatusTryAgainLater {
		t.Errorf("resume: %s, %v", frame, err)
	}
}

func TestGuessesOnOtherNodesCount(t *testing.T) {
	svc := newService(t, nil)
	defer func() { _ = svc.Close() }()
	h := New(svc, Config{}, nil)
	for range guessBurst {
		h.CountGuess("198.18.0.7:5000")
	}
	r := httptest.NewRequest(http.MethodPost, "/api/v1/codes", nil)
	r.RemoteAddr = "198.18.0.7:6000"
	w := httptest.NewRecorder()
	if h.ServeHTTP(w, r); w.Code != http.StatusTooManyRequests {
		t.Errorf("status %d", w.Code)
	}
}
