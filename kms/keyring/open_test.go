package keyring_test

import (
	"testing"

	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func newOpenResources(k *keyring.Keyring) keyring.OpenResources {
	return keyring.OpenResources{
		Keyring:      k,
		DecryptTitle: func(wire.Key, wire.EncryptedTitle) (string, error) { return "Design", nil },
		IssueTicket:  func(_, account, _ string) ([]byte, error) { return []byte(account), nil },
	}
}

func TestOpenResourceAdmitsOnlyPeopleOfTheOrganization(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r, ctx, alice, bob := start(t, e.Fresh(t), nil), t.Context(), user("alice"), user("bob")
		r.consent(keyring.Index)
		space, other := r.space(alice, wire.NewResource{Moderated: true}), r.space(alice, wire.NewResource{})
		open := newOpenResources(r.Keyring)
		title := wire.EncryptedTitle{Key: space.Current}
		expectRefusal := func(cause string, caller wire.Caller) {
			t.Helper()
			_, readErr := open.ReadTitle(ctx, caller, space.URI, title)
			_, joinErr := open.JoinResource(ctx, caller, space.URI, title, "c")
			if status(t, readErr) != wire.StatusForbidden || status(t, joinErr) != wire.StatusForbidden {
				t.Errorf("%s: title: %v; join: %v", cause, readErr, joinErr)
			}
		}
		addAndRemove := func(actor wire.Caller, name string) {
			present := must.Get(r.Authorize(ctx, alice, space.URI, []string{name}, wire.Participant))(t)
			_, _, err := r.Deauthorize(ctx, actor, present[0].URI)
			must.Succeed(t, err)
		}

		expectRefusal("private", bob)
		addAndRemove(alice, "carol")
		must.Succeed(t, r.Memberships.MarkResource(ctx, alice, space.URI, wire.MarkOpen))
		expectRefusal("removed before the opening", user("carol"))
		expectRefusal("bot", user("b_echo"))
		expectRefusal("federated account", peer("dave"))
		expectRefusal("other organization", wire.Caller{User: "erin", Domain: "other.example"})
		expectRefusal("service", service(keyring.Index))
		if _, err := open.ReadTitle(ctx, bob, space.URI, wire.EncryptedTitle{Key: other.Current}); status(t, err) != wire.StatusForbidden {
			t.Errorf("title under the key of a private resource: %v", err)
		}
		must.Get(open.ReadTitle(ctx, bob, space.URI, title))(t)
		r.refused(wire.StatusForbidden, bob, space.Current)
		for range 2 {
			must.Get(open.JoinResource(ctx, bob, space.URI, title, "c"))(t)
		}
		r.key(bob, space.Current)
		events := map[string]int{}
		for _, row := range r.rows() {
			if row.Actor == "bob@"+host && row.Outcome == audit.Done {
				events[row.Event]++
			}
		}
		if events["resource.title"] != 1 || events["member.add"] != 1 {
			t.Errorf("audited: %v", events)
		}

		addAndRemove(bob, "bob")
		must.Get(open.JoinResource(ctx, bob, space.URI, title, "c"))(t)
		addAndRemove(alice, "bob")
		expectRefusal("removed", bob)
		addAndRemove(bob, "bob") // an invitation ends the exclusion
		must.Get(open.JoinResource(ctx, bob, space.URI, title, "c"))(t)
		must.Succeed(t, r.Memberships.MarkResource(ctx, alice, space.URI, wire.MarkClosed))
		expectRefusal("closed", user("frank"))
	})
}

func TestOnlyAModeratorOpensAGroup(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r, ctx, alice, bob := start(t, e.Fresh(t), nil), t.Context(), user("alice"), user("bob")
		pair := wire.NewResource{Moderated: true, AuthIDs: []string{"bob"}}
		group, direct, recording, opened := r.space(alice, wire.NewResource{AuthIDs: pair.AuthIDs}), r.space(alice, pair), r.space(alice, pair), r.space(alice, pair)
		expectStatus := func(want int, caller wire.Caller, resource wire.Resource, mark wire.Mark) {
			t.Helper()
			if err := r.Memberships.MarkResource(ctx, caller, resource.URI, mark); status(t, err) != want {
				t.Errorf("got %v, want the status %d", err, want)
			}
		}
		must.Succeed(t, r.Memberships.MarkResource(ctx, bob, direct.URI, wire.MarkDirect))
		must.Succeed(t, r.Memberships.MarkResource(ctx, alice, recording.URI, wire.MarkRecording))
		must.Succeed(t, r.Memberships.MarkResource(ctx, alice, opened.URI, wire.MarkOpen))
		expectStatus(wire.StatusForbidden, bob, group, wire.MarkOpen)
		expectStatus(wire.StatusForbidden, wire.Caller{User: "alice", Domain: host, LeaveOnly: true}, group, wire.MarkOpen)
		expectStatus(wire.StatusForbidden, alice, direct, wire.MarkOpen)
		expectStatus(wire.StatusConflict, alice, recording, wire.MarkOpen)
		expectStatus(wire.StatusConflict, bob, opened, wire.MarkDirect)
		expectStatus(wire.StatusForbidden, bob, opened, wire.MarkClosed)

		must.Succeed(t, keyring.Roster{Keyring: r.Keyring, Actor: "identity-service"}.SuspendAccount(ctx, "alice@"+host))
		must.Succeed(t, r.Memberships.MarkResource(ctx, bob, opened.URI, wire.MarkClosed))
		expectStatus(wire.StatusForbidden, bob, opened, wire.MarkOpen) // as the acting moderator
	})
}

func TestResourceNamesTheServicesThatFetchKeys(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r := start(t, e.Fresh(t), nil)
		r.consent(keyring.Recorder)
		r.consent(keyring.Index)
		if got := r.space(user("alice"), wire.NewResource{}).Services; len(got) != 1 || got[0] != "index" {
			t.Errorf("services: %v", got)
		}
	})
}

func TestOpenResourceKeepsAModerator(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r, ctx, alice, bob := start(t, e.Fresh(t), nil), t.Context(), user("alice"), user("bob")
		roster, space := keyring.Roster{Keyring: r.Keyring, Actor: "identity"}, r.space(alice, wire.NewResource{AuthIDs: []string{"bob"}})
		must.Succeed(t, r.Memberships.MarkResource(ctx, alice, space.URI, wire.MarkOpen))
		moderator := must.Get(r.Authorize(ctx, alice, space.URI, []string{"alice"}, wire.Moderator))(t)[0].URI
		expectRefusal := func(role string) {
			t.Helper()
			if _, _, err := r.Deauthorize(ctx, bob, moderator); status(t, err) != wire.StatusForbidden {
				t.Fatalf("removal by %s: %v", role, err)
			}
		}
		expectRefusal("a participant")
		must.Succeed(t, roster.SuspendAccount(ctx, "alice@"+host))
		expectRefusal("an acting moderator")
		must.Succeed(t, roster.ResumeAccount(ctx, "alice@"+host))
		expectRefusal("a former acting moderator")
		_, _, err := r.Deauthorize(ctx, alice, moderator)
		must.Succeed(t, err)
		for _, mark := range []wire.Mark{wire.MarkClosed, wire.MarkOpen} { // opening needs a permanent moderator
			must.Succeed(t, r.Memberships.MarkResource(ctx, bob, space.URI, mark))
		}

		// Only a bot stays, so the next person to join moderates.
		present := must.Get(r.Authorize(ctx, bob, space.URI, []string{"bob", "b_echo"}, wire.Participant))(t)
		_, _, err = r.Deauthorize(ctx, bob, present[0].URI)
		must.Succeed(t, err)
		must.Get(newOpenResources(r.Keyring).JoinResource(ctx, alice, space.URI, wire.EncryptedTitle{Key: space.Current}, "c"))(t)
		must.Succeed(t, r.Memberships.MarkResource(ctx, alice, space.URI, wire.MarkClosed))
	})
}
