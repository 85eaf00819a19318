package hub_test

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/hub"
)

const alice, bob = "u_alice@example.org", "u_bob@example.org"

func subscribe(t *testing.T, h *hub.Hub, account string) *hub.Subscription {
	t.Helper()
	s, err := h.Subscribe(account)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// expect checks the queued events, each as its type and its state or space.
func expect(t *testing.T, s *hub.Subscription, want ...string) {
	t.Helper()
	frames, _ := s.Take()
	var got []string
	for _, frame := range frames {
		var e wire.Event
		if err := json.Unmarshal(frame, &e); err != nil {
			t.Fatal(err)
		}
		got = append(got, strings.TrimSpace(e.Type+" "+e.State+e.Space+" "+e.Activity))
	}
	if !slices.Equal(got, want) {
		t.Errorf("events %q, want %q", got, want)
	}
}

func TestLimits(t *testing.T) {
	h := hub.New()
	slow, other := subscribe(t, h, alice), subscribe(t, h, bob)
	for range 5 {
		h.Publish([]string{alice}, wire.Event{Space: strings.Repeat("x", 1<<20)})
	}
	if frames, ok := slow.Take(); ok || len(frames) > 0 || h.Stats().Overflows != 1 {
		t.Errorf("a slow subscriber keeps %d frames", len(frames))
	}
	other.Watch([]string{"u_carol@example.net"}, false)
	expect(t, other)
	for range hub.MaxSubscriptions - 1 {
		subscribe(t, h, bob)
	}
	if _, err := h.Subscribe(bob); err == nil {
		t.Error("subscriptions are not limited")
	}
}

func TestTwoNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var cut, gone atomic.Bool
		changed := make(chan struct{})
		nodes := map[string]hub.Peers{}
		for self, other := range map[string]string{"a": "b", "b": "a"} {
			nodes[self] = hub.Peers{
				Hub: hub.New(),
				List: func() ([]string, <-chan struct{}) {
					if gone.Load() {
						return nil, nil
					}
					return []string{other}, changed
				},
				Post: func(_ context.Context, to string, batch []byte) error {
					if cut.Load() {
						return errors.New("unreachable")
					}
					return nodes[to].Receive(self, batch)
				},
			}
		}
		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		defer running.Wait()
		defer cancel()
		for _, n := range nodes {
			running.Go(func() { _ = n.Run(ctx) })
		}
		synctest.Wait()

		hers := subscribe(t, nodes["a"].Hub, alice)
		hers.Watch([]string{bob}, false)
		his := subscribe(t, nodes["b"].Hub, bob)
		his.SetPresence(wire.Active, "")
		synctest.Wait()
		hers.Take()
		hers.Watch([]string{bob}, false)
		nodes["b"].Hub.Publish([]string{alice}, wire.Event{Type: wire.TypeMessage, Space: "one"})
		synctest.Wait()
		expect(t, hers, "presence active", "message one")

		detailed := subscribe(t, nodes["a"].Hub, alice)
		detailed.Watch([]string{bob}, true)
		for _, activity := range []string{wire.InBackground, wire.InMeeting} {
			his.SetPresence(wire.Away, activity)
			synctest.Wait()
			if h := nodes["a"].Hub; h.IsActive(bob) || !h.IsPresent(bob) {
				t.Errorf("%s: a hidden page must be present, and must not suppress Web Push", activity)
			}
		}
		nodes["b"].Hub.PublishStatus(wire.AccountStatus{Account: bob})
		synctest.Wait()
		expect(t, detailed, "presence active", "presence active meeting")
		if got := detailed.TakeStatusChanges(); len(got) != 1 || got[0] != bob || hers.TakeStatusChanges() != nil {
			t.Errorf("status changes: %v, want Bob's for the detailed watcher only", got)
		}
		expect(t, hers)

		cut.Store(true)
		nodes["b"].Hub.Publish([]string{alice}, wire.Event{Type: wire.TypeMessage, Space: "lost"})
		synctest.Wait()
		cut.Store(false)
		time.Sleep(time.Second)
		expect(t, hers, "resync")
		expect(t, detailed, "resync")

		gone.Store(true)
		close(changed)
		synctest.Wait()
		expect(t, hers, "presence offline", "resync")
	})
}

func FuzzReceive(f *testing.F) {
	f.Add([]byte(`{"resync":true,"presence":{"u_alice@example.org":"away"},"deliveries":[{"recipients":["u_bob@example.org"],"frame":{}}]}`))
	f.Fuzz(func(t *testing.T, batch []byte) {
		h := hub.New()
		s := subscribe(t, h, bob)
		s.Watch([]string{alice}, false)
		if (hub.Peers{Hub: h}).Receive("b", batch) != nil {
			expect(t, s, "presence offline")
		}
	})
}
