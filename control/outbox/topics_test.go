package outbox

import (
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// sendMany sends numbered events of a topic, and returns their types.
func sendMany(t *testing.T, o *Outbox, topic string, from, to int) (kinds []string) {
	for i := from; i < to; i++ {
		kinds = append(kinds, fmt.Sprint(topic, i))
		must.Succeed(t, o.SendTo("", topic, kinds[len(kinds)-1], time.Now(), nil, nil))
	}
	return kinds
}

func TestBusyRoomDelaysNoOther(t *testing.T) {
	for _, e := range []Endpoint{{}, {Name: "named"}} {
		simulate(t, func(t *testing.T, db *store.Store, r *receiver) {
			r.respond(http.StatusTooManyRequests, "600")
			o := r.open(t, db, e, "first")
			time.Sleep(time.Second)
			busy := sendMany(t, o, "busy", 0, maxPrompt+20)
			time.Sleep(time.Second)
			busy = append(busy, sendMany(t, o, "busy", maxPrompt+20, maxPrompt+30)...)
			large := sendMany(t, o, "large", 0, maxPrompt+2)
			sendMany(t, o, "quiet", 0, 1)
			send(t, o, "other")
			r.respond(http.StatusNoContent, "")
			time.Sleep(20 * time.Minute)
			r.attempts = slices.DeleteFunc(r.attempts, func(kind string) bool { return kind == "first" })
			r.expect(t, slices.Concat(
				busy[:maxPrompt], large[:maxPrompt], []string{"quiet0", "other"},
				[]string{busy[maxPrompt], large[maxPrompt], busy[maxPrompt+1], large[maxPrompt+1]}, busy[maxPrompt+2:],
			)...)
		})
	}
}

func TestStartFollowsDeferredEvents(t *testing.T) {
	simulate(t, func(t *testing.T, db *store.Store, r *receiver) {
		r.respond(http.StatusTooManyRequests, "600")
		o := r.open(t, db, Endpoint{})
		busy := sendMany(t, o, "busy", 0, maxPrompt+2)
		time.Sleep(time.Second)
		o.Close()
		r.respond(http.StatusNoContent, "")
		r.open(t, db, Endpoint{}, "server.started")
		time.Sleep(20 * time.Minute)
		r.expect(t, append(busy, "server.started")...)
	})
}

func TestWaitingRetryHoldsUpNoDeferredEvent(t *testing.T) {
	simulate(t, func(t *testing.T, db *store.Store, r *receiver) {
		r.answer = func(kind string) (int, string) {
			if kind == "poison" {
				return http.StatusInternalServerError, ""
			}
			return http.StatusNoContent, ""
		}
		o := r.open(t, db, Endpoint{Name: "named"}, "poison")
		time.Sleep(time.Hour)
		r.respond(http.StatusNoContent, "")
		busy := sendMany(t, o, "busy", 0, 3*maxPrompt)
		time.Sleep(time.Minute)
		r.expect(t, busy...)
	})
}

func TestBusyRoomLeavesMemoryForOthers(t *testing.T) {
	simulate(t, func(t *testing.T, db *store.Store, r *receiver) {
		o := r.open(t, db, Endpoint{Name: "named", Events: []string{"quiet0"}})
		r.respond(http.StatusNoContent, "")
		free := make(chan struct{})
		go func() { _ = db.Update(t.Context(), func(*store.Tx) error { <-free; return nil }) }()
		synctest.Wait()
		sendMany(t, o, "busy", 0, maxUnwritten)
		sendMany(t, o, "quiet", 0, 1)
		close(free)
		time.Sleep(time.Minute)
		if r.expect(t, "quiet0"); o.Stats().GivenUp < maxUnwritten/2 {
			t.Errorf("%+v", o.Stats())
		}
	})
}

var listBodies = Domain.Query(`SELECT body FROM webhook_event WHERE endpoint = ? ORDER BY created`)

func TestFullQueueDropsEventsOfLargestTopic(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		db := e.Open(t, Domain)
		d := NewDispatcher(DispatcherConfig{Store: db, Log: slog.New(slog.DiscardHandler)})
		must.Succeed(t, db.Update(t.Context(), func(tx *store.Tx) error {
			for i, topic := range append(slices.Repeat([]string{"busy"}, MaxQueued+1), "quiet", "busy") {
				if err := d.Enqueue(tx, "hook", topic, fmt.Sprint(topic, i), time.Unix(int64(i), 0), nil); err != nil {
					return err
				}
			}
			if added, err := (backlogs{{"other", "busy"}: {count: maxPerTopic}}).addEvent(tx, "other", event{topic: "busy"}); added || err != nil {
				t.Errorf("a topic exceeds its limit: %v", err)
			}
			bodies, err := store.All(tx, listBodies, []any{registeredPrefix + "hook"}, func(row store.Row) (body string, err error) {
				err = row.Scan(&body)
				return body, err
			})
			if len(bodies) != MaxQueued || !strings.Contains(bodies[MaxQueued-1], "quiet") || !strings.Contains(bodies[MaxQueued-2], fmt.Sprint("busy", MaxQueued-2)) {
				t.Errorf("%d events, the last of which are %q", len(bodies), bodies[max(0, len(bodies)-2):])
			}
			return err
		}))
		if d.Stats().GivenUp != 3 {
			t.Errorf("%+v", d.Stats())
		}
	})
}

// leaveBacklog runs a process that ends while a room has deferred events, and returns the room's events.
func leaveBacklog(t *testing.T, db *store.Store, r *receiver, e Endpoint) []string {
	r.respond(http.StatusTooManyRequests, "600")
	o := r.open(t, db, e, "first")
	time.Sleep(time.Second)
	busy := sendMany(t, o, "busy", 0, maxPrompt+2)
	time.Sleep(time.Second)
	o.Close()
	r.respond(http.StatusNoContent, "")
	return busy
}

func TestUnannouncedStartKeepsEventsDeferred(t *testing.T) {
	simulate(t, func(t *testing.T, db *store.Store, r *receiver) {
		busy := leaveBacklog(t, db, r, Endpoint{})
		r.open(t, db, Endpoint{}, "node.started")
		time.Sleep(20 * time.Minute)
		r.expect(t, slices.Concat([]string{"first"}, busy[:maxPrompt], []string{"node.started"}, busy[maxPrompt:])...)
	})
}

func TestEmergencyCallOvertakesAllEvents(t *testing.T) {
	simulate(t, func(t *testing.T, db *store.Store, r *receiver) {
		busy := leaveBacklog(t, db, r, Endpoint{})
		r.open(t, db, Endpoint{}, "server.started", "sip.emergency.call")
		time.Sleep(20 * time.Minute)
		r.expect(t, slices.Concat([]string{"sip.emergency.call", "first"}, busy, []string{"server.started"})...)
	})
}

func TestRetriedEmergencyCallOvertakesAllEvents(t *testing.T) {
	simulate(t, func(t *testing.T, db *store.Store, r *receiver) {
		r.respond(http.StatusTooManyRequests, "600")
		o := r.open(t, db, Endpoint{Name: "named"}, "sip.emergency.call")
		time.Sleep(time.Second)
		send(t, o, "other")
		r.respond(http.StatusNoContent, "")
		time.Sleep(20 * time.Minute)
		r.expect(t, "sip.emergency.call", "other")
	})
}

func TestTypeIsTheDefaultTopic(t *testing.T) {
	for _, kind := range []string{"sip.call.ended", "sip.emergency.call"} {
		simulate(t, func(t *testing.T, db *store.Store, r *receiver) {
			r.respond(http.StatusTooManyRequests, "600")
			flood := slices.Repeat([]string{kind}, maxPrompt+2)
			o := r.open(t, db, Endpoint{}, flood...)
			time.Sleep(time.Second)
			send(t, o, "other")
			r.respond(http.StatusNoContent, "")
			time.Sleep(20 * time.Minute)
			r.expect(t, slices.Insert(flood, maxPrompt, "other")...)
		})
	}
}

func TestFullMemoryHasPlaceForEmergencyCall(t *testing.T) {
	simulate(t, func(t *testing.T, db *store.Store, r *receiver) {
		o := r.open(t, db, Endpoint{Name: "named", Events: []string{"other", "sip.emergency.call"}})
		r.respond(http.StatusNoContent, "")
		free := make(chan struct{})
		go func() { _ = db.Update(t.Context(), func(*store.Tx) error { <-free; return nil }) }()
		synctest.Wait()
		send(t, o, slices.Repeat([]string{"sip.call.ended"}, maxUnwritten)...)
		send(t, o, "other")
		for room := range 20 {
			sendMany(t, o, fmt.Sprint("room", room), 0, maxUnwritten/2)
		}
		send(t, o, "sip.emergency.call")
		close(free)
		time.Sleep(time.Minute)
		r.expect(t, "sip.emergency.call", "other")
	})
}
