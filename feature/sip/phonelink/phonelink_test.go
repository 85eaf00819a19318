package phonelink

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

const testToken = "sipgw_test"

// appliance serves a Hub that a test can replace, as a restart would.
type appliance struct {
	t      *testing.T
	url    string
	hub    atomic.Pointer[Hub]
	down   atomic.Bool
	events chan Event
}

func newAppliance(t *testing.T) *appliance {
	a := &appliance{t: t, events: make(chan Event, 8)}
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if a.down.Load() {
			http.Error(w, "down", http.StatusBadGateway)
			return
		}
		a.hub.Load().ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	a.url = server.URL
	a.startHub()
	return a
}

func (a *appliance) startHub() {
	hub := NewHub(HubConfig{
		Token: testToken, Log: slog.New(slog.DiscardHandler), Receive: func(e Event) { a.events <- e },
		Resolve: func(_ context.Context, r ResolveRequest) (Ticket, error) {
			if r.Code == "1" {
				return Ticket{Room: "room", Token: "secret"}, nil
			}
			return Ticket{}, &Refusal{Reason: Unknown}
		},
	})
	a.t.Cleanup(hub.Close)
	a.hub.Store(hub)
	a.down.Store(false)
}

// connect runs a Link until stop is called or the test ends.
func (a *appliance) connect(token string, h Handlers) (l *Link, stop func()) {
	l, err := New(Config{URL: a.url, Token: token, TLS: &tls.Config{InsecureSkipVerify: true}})
	if err != nil {
		a.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(a.t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = l.Run(ctx, h) })
	stop = func() { cancel(); running.Wait() }
	a.t.Cleanup(stop)
	return l, stop
}

func (a *appliance) await(what string, done func(*Hub) bool) {
	a.t.Helper()
	poll := time.Tick(5 * time.Millisecond)
	for deadline := time.Now().Add(time.Minute); !done(a.hub.Load()); <-poll {
		if time.Now().After(deadline) {
			a.t.Fatal("timed out waiting for " + what)
		}
	}
}

type dialerFunc func(context.Context, DialRequest, func()) error

func (f dialerFunc) Dial(ctx context.Context, r DialRequest, ringing func()) error {
	return f(ctx, r, ringing)
}

func TestWrongTokenGetsNothing(t *testing.T) {
	a := newAppliance(t)
	l, _ := a.connect("another", Handlers{})
	if ticket, err := l.Resolve(t.Context(), ResolveRequest{Code: "1"}); ReasonOf(err) != Unavailable || ticket != (Ticket{}) {
		t.Errorf("got %+v, %v", ticket, err)
	}
	a.await("the link to be refused", func(h *Hub) bool { return h.Stats().Unauthorized >= 2 })
	if l.Connected() || a.hub.Load().Stats().Gateways != 0 {
		t.Error("the gateway is connected")
	}
}

func TestLinkSurvivesRestart(t *testing.T) {
	a := newAppliance(t)
	l, stop := a.connect(testToken, Handlers{})
	l.SetDialIn(DialIn{SIPHost: "first"})
	a.await("the address", func(h *Hub) bool { return h.DialIn().SIPHost == "first" })
	a.down.Store(true)
	a.hub.Load().Close()
	a.await("the link to drop", func(*Hub) bool { return !l.Connected() })
	if _, err := l.Resolve(t.Context(), ResolveRequest{Code: "2"}); ReasonOf(err) != Unavailable {
		t.Errorf("an outage must not count as a wrong guess: %v", err)
	}
	l.SetDialIn(DialIn{SIPHost: "second"})
	l.Report(Event{Type: "during"})
	l.Report(Event{Type: strings.Repeat("x", maxMessageBytes)})

	a.startHub()
	a.await("the new address", func(h *Hub) bool { return h.DialIn().SIPHost == "second" })
	if e := <-a.events; e.Type != "during" || e.ID == "" || e.Time.IsZero() || l.DroppedEvents() != 1 {
		t.Errorf("got %+v with %d dropped", e, l.DroppedEvents())
	}
	if _, err := l.Resolve(t.Context(), ResolveRequest{Code: "2"}); ReasonOf(err) != Unknown {
		t.Errorf("a wrong code: %v", err)
	}
	l.Report(Event{Type: "last"})
	if stop(); len(a.events) == 0 && l.DroppedEvents() == 1 {
		t.Error("the last event was neither delivered nor counted")
	}
}

func TestSeveralGateways(t *testing.T) {
	a := newAppliance(t)
	if err := a.hub.Load().Dial(t.Context(), DialRequest{}, nil); !errors.Is(err, ErrNoGateway) {
		t.Errorf("without a gateway: %v", err)
	}
	inbound, _ := a.connect(testToken, Handlers{})
	inbound.SetDialIn(DialIn{Numbers: []Number{{"+1", "A"}}})
	a.await("the first gateway", func(h *Hub) bool { return len(h.DialIn().Numbers) == 1 })
	outbound, stop := a.connect(testToken, Handlers{Dialer: dialerFunc(func(ctx context.Context, r DialRequest, ringing func()) error {
		if r.Number == "busy" {
			return &Refusal{Reason: Busy}
		}
		ringing()
		<-ctx.Done()
		return ctx.Err()
	})})
	outbound.SetDialIn(DialIn{Numbers: []Number{{"+1", "B"}, {"+2", ""}}, DialOut: true})
	a.await("the second gateway", func(h *Hub) bool { return h.DialIn().DialOut })
	hub := a.hub.Load()
	if diff := cmp.Diff([]Number{{"+1", "A"}, {"+2", ""}}, hub.DialIn().Numbers); diff != "" {
		t.Error(diff)
	}
	for range 2 {
		if err := hub.Dial(t.Context(), DialRequest{Number: "busy"}, nil); ReasonOf(err) != Busy {
			t.Errorf("a busy number: %v", err)
		}
	}
	if err := hub.Dial(t.Context(), DialRequest{}, stop); ReasonOf(err) != Unavailable {
		t.Errorf("a gateway that stops while the call rings: %v", err)
	}
	a.await("the gateway to be gone", func(h *Hub) bool { return !h.DialIn().DialOut })
}

func TestAdminRequestsAreStreamed(t *testing.T) {
	a := newAppliance(t)
	padding := strings.Repeat("x", 8<<20)
	a.connect(testToken, Handlers{Admin: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		w.WriteHeader(http.StatusCreated)
		_, _ = io.WriteString(w, r.Method+" "+r.URL.RequestURI()+" "+string(body)+r.Header.Get("Authorization")+padding)
	})})
	a.await("the gateway", func(h *Hub) bool { return h.Stats().Gateways == 1 })
	request := httptest.NewRequest(http.MethodPut, "/admin/v1/sip/trunks/a%2Fb?x=1", strings.NewReader("body"))
	request.Header.Set("Authorization", "Bearer admin")
	response, err := a.hub.Load().Gateways()[0].RoundTrip(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if body, err := io.ReadAll(response.Body); response.StatusCode != http.StatusCreated || string(body) != "PUT /admin/v1/sip/trunks/a%2Fb?x=1 body"+padding {
		t.Errorf("got %d, %.80s, %v", response.StatusCode, body, err)
	}
}
