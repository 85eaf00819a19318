package outbox

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/control/webhook"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestMain(m *testing.M) { storetest.Main(m) }

func TestQueries(t *testing.T) { storetest.Check(t, Domain) }

// receiver answers with a function of the event type, and records the attempts.
type receiver struct {
	mu       sync.Mutex
	answer   func(kind string) (status int, retryAfter string)
	attempts []string
	times    []time.Time
	log      bytes.Buffer
}

func (r *receiver) RoundTrip(request *http.Request) (*http.Response, error) {
	var body struct{ Type string }
	if err := json.NewDecoder(request.Body).Decode(&body); err != nil {
		return nil, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.attempts, r.times = append(r.attempts, body.Type), append(r.times, time.Now())
	status, retryAfter := r.answer(body.Type)
	if status == 0 {
		return nil, errors.New("connection refused")
	}
	return &http.Response{StatusCode: status, Header: http.Header{"Retry-After": {retryAfter}}, Body: http.NoBody}, nil
}

func (r *receiver) respond(status int, retryAfter string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.answer, r.attempts, r.times = func(string) (int, string) { return status, retryAfter }, nil, nil
}

func (r *receiver) expect(t *testing.T, want ...string) {
	t.Helper()
	r.mu.Lock()
	defer r.mu.Unlock()
	if !slices.Equal(r.attempts, want) {
		t.Errorf("attempts %q, want %q", r.attempts, want)
	}
}

func (r *receiver) open(t *testing.T, db *store.Store, e Endpoint, kinds ...string) *Outbox {
	secret, err := webhook.ParseSecret(webhook.NewSecret([32]byte{}))
	if err != nil {
		t.Fatal(err)
	}
	e.URL, e.Secrets = "https://user:hunter2@hooks.example/hunter2?token=hunter2", []webhook.Secret{secret}
	o := New(Config{Store: db, Endpoints: []Endpoint{e}, Transport: r, Log: slog.New(slog.NewTextHandler(&r.log, nil))})
	t.Cleanup(o.Close)
	send(t, o, kinds...)
	return o
}

func send(t *testing.T, o *Outbox, kinds ...string) {
	for _, kind := range kinds {
		if err := o.Send("", kind, time.Now(), nil); err != nil {
			t.Fatal(err)
		}
	}
}

func simulate(t *testing.T, test func(t *testing.T, db *store.Store, r *receiver)) {
	synctest.Test(t, func(t *testing.T) { test(t, storetest.SQLite.Open(t, Domain), new(receiver)) })
}

func TestRestartLosesNothingAndHonorsRetryAfter(t *testing.T) {
	simulate(t, func(t *testing.T, db *store.Store, r *receiver) {
		r.respond(http.StatusTooManyRequests, "600")
		o := r.open(t, db, Endpoint{}, "a", "b")
		time.Sleep(time.Minute)
		send(t, o, "c")
		o.Close()
		r.expect(t, "a")
		time.Sleep(time.Second) // the restart; events are ordered by their time

		r.respond(http.StatusNoContent, "")
		r.open(t, db, Endpoint{}, "d")
		time.Sleep(8 * time.Minute)
		r.expect(t)
		time.Sleep(2 * time.Minute)
		r.expect(t, "a", "b", "c", "d")
	})
}

// C10: an ordered endpoint gets its events in order.
func TestOrderedEndpoint(t *testing.T) {
	simulate(t, func(t *testing.T, db *store.Store, r *receiver) {
		r.respond(http.StatusGone, "")
		o := r.open(t, db, Endpoint{}, "refused", "next")
		time.Sleep(time.Minute)
		r.expect(t, "refused", "next")

		r.respond(0, "")
		send(t, o, "first", "second")
		time.Sleep(59 * time.Minute)
		if stats := o.Stats(); stats.GivenUp != 0 || stats.Refused != 2 {
			t.Errorf("within the hour: %+v", stats)
		}
		time.Sleep(10 * time.Minute)
		o.Close()
		if stats := o.Stats(); stats.GivenUp != 2 || slices.Contains(r.attempts, "second") || len(r.attempts) > 25 {
			t.Errorf("after the hour: %+v, attempts %q", stats, r.attempts)
		}
		if log := r.log.String(); !strings.Contains(log, "hooks.example") || strings.Contains(log, "hunter2") {
			t.Errorf("log: %s", log)
		}
	})
}

func TestStandardEndpoint(t *testing.T) {
	simulate(t, func(t *testing.T, db *store.Store, r *receiver) {
		r.answer = func(kind string) (int, string) {
			if kind == "x.poison" {
				return http.StatusBadRequest, ""
			}
			return http.StatusOK, ""
		}
		o := r.open(t, db, Endpoint{Name: "crm", Events: []string{"x.*"}}, "x.poison", "unwanted", "x.fine")
		time.Sleep(4 * 24 * time.Hour)
		r.expect(t, append([]string{"x.poison", "x.fine"}, slices.Repeat([]string{"x.poison"}, 9)...)...)
		if span := r.times[10].Sub(r.times[0]); span < 75*time.Hour || o.Stats().GivenUp != 1 {
			t.Errorf("retried for %v: %+v", span, o.Stats())
		}

		r.respond(http.StatusGone, "")
		send(t, o, "x.first")
		time.Sleep(time.Minute)
		o.Close()
		o = r.open(t, db, Endpoint{Name: "crm"}, "while disabled")
		time.Sleep(time.Hour)
		r.expect(t, "x.first")
		if list, err := o.List(t.Context()); err != nil || !slices.Equal(list, []Status{{ID: "crm", Host: "hooks.example", Disabled: true, LastError: "status 410"}}) {
			t.Errorf("%+v, %v", list, err)
		}
		if statuses, err := o.ListDependencies(t.Context()); err != nil || !statuses[0].Failing {
			t.Errorf("a disabled endpoint is no finding: %+v, %v", statuses, err)
		}
		r.respond(http.StatusOK, "")
		if err := o.Enable(t.Context(), "crm"); err != nil {
			t.Fatal(err)
		}
		send(t, o, "enabled")
		time.Sleep(time.Minute)
		r.expect(t, "enabled")
	})
}

func TestProcessesShareAQueue(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		db, arrived := e.Open(t, Domain), make(chan string, 100)
		var nodes []*Outbox
		for range 2 {
			r := &receiver{answer: func(kind string) (int, string) {
				arrived <- kind
				return http.StatusOK, ""
			}}
			nodes = append(nodes, r.open(t, db, Endpoint{}))
		}
		for i := range 20 {
			send(t, nodes[i%2], fmt.Sprint(i))
		}
		for next := [2]int{0, 1}; next != [2]int{20, 21}; {
			switch kind := <-arrived; kind {
			case fmt.Sprint(next[0]):
				next[0] += 2
			case fmt.Sprint(next[1]):
				next[1] += 2
			default:
				t.Fatalf("event %s, want one of %v", kind, next)
			}
		}
	})
}

func FuzzRetryAfter(f *testing.F) {
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	for value, want := range map[string]time.Duration{
		"120": 2 * time.Minute, "Tue, 01 Jan 2030 01:00:00 GMT": time.Hour, "Mon, 01 Jan 2029 01:00:00 GMT": 0, "-5": 0, "soon": 0, "99999999999999999999": maxRetryAfter,
	} {
		if f.Add(value); parseRetryAfter(value, now) != want {
			f.Errorf("%q: %v, want %v", value, parseRetryAfter(value, now), want)
		}
	}
	f.Fuzz(func(t *testing.T, value string) {
		if d := parseRetryAfter(value, now); d < 0 || d > maxRetryAfter {
			t.Errorf("%q: %v", value, d)
		}
	})
}

func TestDowntimeDoesNotCountAgainstTheReceiver(t *testing.T) {
	simulate(t, func(t *testing.T, db *store.Store, r *receiver) {
		r.respond(0, "") // the receiver stops before the appliance, and starts after it
		o := r.open(t, db, Endpoint{}, "a", "b")
		time.Sleep(time.Minute)
		o.Close()
		time.Sleep(3 * time.Hour)
		r.open(t, db, Endpoint{})
		time.Sleep(time.Minute)
		r.respond(http.StatusOK, "")
		time.Sleep(10 * time.Minute)
		r.expect(t, "a", "b")
	})
}

func TestEventsOfADisabledEndpointAreCounted(t *testing.T) {
	simulate(t, func(t *testing.T, db *store.Store, r *receiver) {
		r.respond(http.StatusGone, "")
		o := r.open(t, db, Endpoint{Name: "crm"}, "disabling")
		time.Sleep(time.Minute)
		send(t, o, "a", "b")
		time.Sleep(time.Minute)
		if dropped := o.Stats().GivenUp; dropped != 3 {
			t.Errorf("%d events counted as dropped, want 3", dropped)
		}
	})
}
