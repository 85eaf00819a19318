package federation

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/api"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// switchedPolicy blocks all peers while it is set.
type switchedPolicy struct {
	Policy
	blocks atomic.Bool
}

func (p *switchedPolicy) CheckOrganizations(*store.Tx, string, string) error {
	if p.blocks.Load() {
		return wire.Errorf(wire.CodeForbidden, "blocked")
	}
	return nil
}

// resyncCounter counts the resync events for Alice.
type resyncCounter struct{ atomic.Int64 }

func (c *resyncCounter) Publish(recipients []string, event wire.Event) {
	if event.Type == wire.TypeResync && slices.Contains(recipients, alice) {
		c.Add(1)
	}
}

// run runs the service until the test ends.
func (f *fixture) run() (*switchedPolicy, *resyncCounter) {
	policy, resyncs := &switchedPolicy{Policy: f}, &resyncCounter{}
	f.service.cfg.Policy, f.service.cfg.Clients = policy, resyncs
	ctx, cancel := context.WithCancel(f.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = f.service.Run(ctx) }) // it never fails
	f.Cleanup(func() { cancel(); running.Wait() })
	return policy, resyncs
}

func (f *fixture) listRoutes(account string) []route {
	f.Helper()
	return must.Get(f.service.routes.list(f.Context(), account))(f.T)
}

func (f *fixture) sendAsAlice(method, path string, body any) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	f.server.ServeAs(w, f.newRequest(method, wire.BasePath+path, body), api.Caller{Account: alice})
	return w
}

// answerMemberships serves one membership a page.
func answerMemberships(w http.ResponseWriter, r *http.Request, all []membership) {
	var query membershipsQuery
	if r.URL.Host != partner || r.URL.Path != BasePath+"/memberships" || readJSON(w, r, &query) != nil {
		all = nil
	}
	rest := all[slices.Index(all, query.After)+1:]
	writeJSON(w, membershipList{rest[:min(1, len(rest))]})
}

func TestMembershipsAreFetchedUntilComplete(t *testing.T) {
	each(t, func(f *fixture) {
		var requests, hosted atomic.Int64
		all := []membership{{alice, spaceID(1)}, {carol, spaceID(2)}, {alice, spaceID(3)}, {alice, spaceID(4)}}
		hosted.Store(3)
		f.answer = func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Host == partner && r.URL.Path == BasePath+"/memberships" && slices.Contains([]int64{1, 3}, requests.Add(1)) {
				w.WriteHeader(http.StatusBadGateway) // before the first page, and after it
				return
			}
			answerMemberships(w, r, all[:hosted.Load()])
		}
		_, resyncs := f.run()
		must.WaitFor(f.T, "the resync", func() bool { return resyncs.Load() > 0 })
		if own, foreign := f.listRoutes(alice), f.listRoutes(carol); len(own) != 2 || len(foreign) != 0 {
			f.Errorf("routes of Alice %v, and of an account of a third installation %v", own, foreign)
		}
		hosted.Store(4)
		f.service.Resync()
		must.WaitFor(f.T, "the route that a rewind has lost", func() bool { return len(f.listRoutes(alice)) == 3 })
	})
}

func TestPeerGetsOnlyItsOwnMemberships(t *testing.T) {
	each(t, func(f *fixture) {
		policy := &switchedPolicy{Policy: f}
		policy.blocks.Store(true)
		f.service.cfg.Policy = policy
		f.create(1, bob, carol)
		f.create(2, bob)
		for after, want := range map[membership][]membership{{}: {{bob, spaceID(1)}, {bob, spaceID(2)}}, {bob, spaceID(1)}: {{bob, spaceID(2)}}} {
			r, w := f.newRequest(http.MethodPost, BasePath+"/memberships", membershipsQuery{after}), httptest.NewRecorder()
			r.Header.Set("Authorization", signAs(partner))
			f.service.Handler(f.server, f.spaces.Members).ServeHTTP(w, r)
			var got membershipList
			if json.Unmarshal(w.Body.Bytes(), &got) != nil || !slices.Equal(got.Memberships, want) {
				f.Errorf("after %v: %s", after, w.Body)
			}
		}
		if status := f.callAsPeer(signAs(partner), "", http.MethodPost, "/memberships", membershipsQuery{membership{"\x00", ""}}); status != http.StatusBadRequest {
			f.Errorf("malformed position: status %d", status)
		}
	})
}

func TestLiftedBlockResyncsBothSides(t *testing.T) {
	each(t, func(f *fixture) {
		f.create(1, bob)
		var sent atomic.Int64 // batches that make Bob's clients resync
		f.answer = func(w http.ResponseWriter, r *http.Request) {
			var b batch
			if r.URL.Path != BasePath+"/events" {
				answerMemberships(w, r, []membership{{alice, spaceID(2)}})
			} else if readJSON(w, r, &b) == nil && len(b.Resync) > 0 {
				sent.Add(1)
			}
		}
		policy, resyncs := f.run()
		must.WaitFor(f.T, "the resyncs of the start", func() bool { return resyncs.Load() == 1 && sent.Load() == 1 })
		policy.blocks.Store(true)
		f.deliver(partner, wire.Event{Type: wire.TypeRead, Space: spaceID(2)}, alice)
		policy.blocks.Store(false) // before the first poll
		must.WaitFor(f.T, "the resyncs after the block", func() bool { return resyncs.Load() == 2 && sent.Load() == 2 })
	})
}

func TestDirectSpaceWithoutRouteIsFound(t *testing.T) {
	each(t, func(f *fixture) {
		f.answer = func(w http.ResponseWriter, _ *http.Request) {
			writeJSON(w, wire.Spaces{Spaces: []wire.Space{
				{ID: spaceID(1), Domain: partner, Kind: wire.Direct, Peer: "u_eve@" + partner}, {ID: spaceID(2), Domain: partner, Kind: wire.Direct, Peer: bob},
			}})
		}
		w := f.sendAsAlice(http.MethodPost, "/spaces", wire.NewSpace{ID: spaceID(3), Kind: wire.Direct, Members: []wire.Member{{Account: bob, Role: wire.Participant}}})
		var got wire.Space
		if json.Unmarshal(w.Body.Bytes(), &got) != nil || got.ID != spaceID(2) || len(f.listRoutes(alice)) != 1 {
			f.Errorf("got %s, and the routes %v", w.Body, f.listRoutes(alice))
		}
	})
}

func TestUnreachableSpacesCanBeLeftOrHidden(t *testing.T) {
	each(t, func(f *fixture) {
		group, direct := wire.Space{ID: spaceID(1), Domain: partner, Kind: wire.Group}, wire.Space{ID: spaceID(2), Domain: partner, Kind: wire.Direct, Peer: bob}
		var removed []string
		answer := func(w http.ResponseWriter, r *http.Request) {
			var change wire.MemberChange
			if r.Method == http.MethodPatch && readJSON(w, r, &change) == nil {
				removed = append(removed, change.Remove...)
			}
			writeJSON(w, wire.Spaces{Spaces: []wire.Space{group, direct}})
		}
		announce := func() {
			f.callAsPeer(signAs(partner), "", http.MethodPost, "/events", batch{Resync: []membership{{alice, group.ID}, {alice, direct.ID}}})
		}
		expectListed := func(want int) {
			f.Helper()
			if list := f.callAsAlice("/spaces").Body.String(); strings.Count(list, `"id"`) != want {
				f.Errorf("got %s, want %d spaces", list, want)
			}
		}
		f.answer = answer
		announce()
		expectListed(2)

		f.answer = nil
		members, p := "/spaces/"+group.ID+"/members", f.service.peers[partner]
		got := []int{
			f.sendAsAlice(http.MethodPatch, members, wire.MemberChange{Remove: []string{bob}}).Code,
			f.sendAsAlice(http.MethodPatch, members, wire.MemberChange{Remove: []string{alice}}).Code,
			f.sendAsAlice(http.MethodPut, "/spaces/"+direct.ID+"/settings/hidden", nil).Code,
		}
		if expectListed(0); !slices.Equal(got, []int{503, 204, 204}) || f.service.sendDepartures(f.Context(), p) == nil {
			f.Errorf("statuses %v, or the departure counts as sent", got)
		}

		// The home is back, and announces the group before it has learned of the departure.
		f.answer = answer
		announce()
		expectListed(1)
		for range 2 {
			must.Succeed(f.T, f.service.sendDepartures(f.Context(), p))
		}
		if !slices.Equal(removed, []string{alice}) {
			f.Errorf("the home removed %v", removed)
		}
	})
}
