package live

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/feature/recording/streamlink"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/net/rpc"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// testNode is a Manager with a simulated connector.
type testNode struct {
	*Manager
	t      *testing.T
	events []string

	mu          sync.Mutex
	unreachable bool
	stream      *streamlink.Stream
}

func startNode(t *testing.T) *testNode {
	n, seed, log := &testNode{t: t}, token.NewSeed(), slog.New(slog.DiscardHandler)
	n.Manager = Open(Config{
		Seed: seed, Tokens: &signaling.Tokens{Signer: token.NewSigner(seed)}, Service: new(signaling.Service), Log: log,
		HasParticipants: func(context.Context, string) bool { return true },
		Audit:           func(event, _, _, _, reason string) { n.events = append(n.events, event+" "+reason) },
	})
	server := httptest.NewTLSServer(n.Hub)
	t.Cleanup(server.Close)
	t.Cleanup(n.Hub.Close)
	trust := &tls.Config{RootCAs: server.Client().Transport.(*http.Transport).TLSClientConfig.RootCAs}
	link := must.Get(streamlink.New(streamlink.Config{Service: streamlink.Streaming, URL: server.URL, Token: n.Hub.Token, TLS: trust, Log: log}))(t)
	mux := http.NewServeMux()
	mux.Handle(streamlink.StatusPath, rpc.NewHandler(streamlink.NewServer(), n.serveStatus))
	mux.Handle(streamlink.StartPath, rpc.NewHandler(streamlink.NewServer(), n.serveStart))
	mux.Handle(streamlink.JobsPath, rpc.NewHandler(streamlink.NewServer(), func(context.Context, struct{}) ([]streamlink.Job, error) { return nil, nil }))
	var running sync.WaitGroup
	running.Go(func() { _ = link.Run(t.Context(), mux) })
	t.Cleanup(running.Wait)
	for deadline, tick := time.Now().Add(time.Minute), time.Tick(time.Millisecond); n.Hub.Stats().Connectors == 0; {
		if (<-tick).After(deadline) {
			t.Fatal("the connector did not connect")
		}
	}
	return n
}

func (n *testNode) serveStatus(_ context.Context, q streamlink.Query) (streamlink.Status, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	status := streamlink.Status{Destinations: []streamlink.Destination{{Name: "site"}}, MaxStreams: 1, Certified: true}
	if n.unreachable {
		return status, errors.New("unreachable")
	}
	if n.stream != nil {
		if status.Stream = new(*n.stream); q.Stop {
			n.stream.State = streamlink.Stopped
		}
	}
	return status, nil
}

func (n *testNode) serveStart(_ context.Context, q streamlink.Start) (streamlink.Stream, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.stream = &streamlink.Stream{ID: q.ID, Destination: q.Destination, State: streamlink.Live}
	return *n.stream, nil
}

// setConnector changes whether the connector answers. After a restart it has no stream.
func (n *testNode) setConnector(reachable, restarted bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.unreachable = !reachable; restarted {
		n.stream = nil
	}
}

func (n *testNode) isStreaming() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.stream.IsRunning()
}

func (n *testNode) callAsHost(action, stream string, resume bool) (hostResponse, error) {
	in := hostRequest{Destination: "site", Stream: stream, Resume: resume, Participant: "ann", Admission: "a"}
	return n.serveHost(n.t.Context(), grant.Caller{}, action, token.Claims{Room: "room"}, in)
}

func TestStoppedStreamIsNotResumed(t *testing.T) {
	stopAsOperator := func(n *testNode) { must.Succeed(n.t, n.StopLiveStream(n.t.Context(), "room")) }
	for name, stop := range map[string]func(*testNode){
		"by the operator, without a connector": func(n *testNode) {
			n.setConnector(false, true)
			stopAsOperator(n)
			if !slices.Contains(n.events, "stream.ended stopped") {
				n.t.Errorf("audit events: %q", n.events)
			}
		},
		"by another host, without a connector": func(n *testNode) {
			n.setConnector(false, true)
			if status := must.Get(n.callAsHost("status", "", false))(n.t); status.Awaited != "site" {
				n.t.Errorf("the host sees nothing to stop: %+v", status)
			}
			must.Get(n.callAsHost("stop", "", false))(n.t)
		},
		"before the connector restarts": stopAsOperator,
		"on a node that has restarted too": func(n *testNode) {
			n.setConnector(false, true)
			clear(n.Connectors.marks.rooms)
			must.Get(n.callAsHost("stop", "", false))(n.t)
		},
	} {
		t.Run(name, func(t *testing.T) {
			n := startNode(t)
			must.Get(n.callAsHost("start", "first", false))(t)
			stop(n)
			n.setConnector(true, true)
			if _, err := n.callAsHost("start", "first", true); !errors.Is(err, admin.ErrRefused) || n.isStreaming() {
				t.Fatalf("resuming the stopped stream: %v", err)
			}
			if err := n.StopLiveStream(t.Context(), "room"); !errors.Is(err, admin.ErrNotFound) {
				t.Errorf("stopping it again: %v", err)
			}

			must.Get(n.callAsHost("start", "second", false))(t)
			n.setConnector(true, true)
			if _, err := n.callAsHost("start", "first", true); !errors.Is(err, admin.ErrRefused) || n.isStreaming() {
				t.Fatalf("resuming the stopped stream after a later one has started: %v", err)
			}
			must.Get(n.callAsHost("start", "second", true))(t)
			if !n.isStreaming() || n.events[len(n.events)-1] != "stream.started resumed" {
				t.Errorf("a later stream was not resumed and audited: %q", n.events)
			}
		})
	}
}

func TestConnectorThatMissedTheStopIsStopped(t *testing.T) {
	n := startNode(t)
	must.Get(n.callAsHost("start", "first", false))(t)
	n.setConnector(false, false)
	must.Succeed(t, n.StopLiveStream(t.Context(), "room"))
	n.setConnector(true, false)
	if status := must.Get(n.callAsHost("status", "", false))(t); status.Stream != nil || status.Awaited != "" || n.isStreaming() {
		t.Errorf("the stream continues: %+v", status)
	}
}
