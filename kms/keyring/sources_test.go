package keyring_test

import (
	"crypto/rand"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func newSource(name string) wire.Source {
	return wire.Source{Name: name, Secret: wire.NewBearer(rand.Text())}
}

func TestSourceKeys(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r, ctx := start(t, e.Fresh(t), nil), t.Context()
		sources, alice, inbound := keyring.Sources{Keyring: r.Keyring}, user("alice"), service(keyring.Inbound)
		space, in := r.space(alice, wire.NewResource{AuthIDs: []string{"bob", "dave", "carol@b.example"}}), newSource("Alerts")
		source := must.Get(sources.CreateSource(ctx, user("bob"), space.URI, in))(t)
		release := func(secret wire.Bearer) wire.Key {
			t.Helper()
			_, key, err := sources.ReleaseSourceKey(ctx, inbound, space.URI, secret)
			must.Succeed(t, err)
			return key
		}
		expectRefusal := func(want int, who wire.Caller, resource wire.URI, secret wire.Bearer) {
			t.Helper()
			if _, _, err := sources.ReleaseSourceKey(ctx, who, resource, secret); status(t, err) != want {
				t.Errorf("%+v: %v, want %d", who, err, want)
			}
		}

		first := release(in.Secret)
		if got := r.key(peer("carol"), first.URI); got.User != source.ID+"@"+host || got.Client != "Alerts" || got.Resource != space.URI {
			t.Errorf("a federated member gets %+v", got)
		}
		if release(in.Secret).URI != first.URI {
			t.Error("the key changed without a cause")
		}
		now := must.Get(r.Resource(ctx, alice, space.URI, wire.URI{}))(t)
		listed := must.Get(r.ResourceKeys(ctx, alice, space.URI, wire.Range{Count: 10}))(t)
		if now.Current != space.Current || !slices.Equal(now.Keys, space.Keys) || len(listed) != 1 {
			t.Errorf("the source's key is offered to members for encryption: %+v", now)
		}
		if _, err := r.BindKey(ctx, user("bob"), first.URI, space.URI); err == nil {
			t.Error("a member made the source's key current")
		}
		r.refused(wire.StatusForbidden, inbound, space.Current)
		r.refused(wire.StatusForbidden, inbound, first.URI) // not without the secret
		expectRefusal(wire.StatusForbidden, alice, space.URI, in.Secret)
		expectRefusal(wire.StatusForbidden, service(keyring.Index), space.URI, in.Secret)
		expectRefusal(wire.StatusNotFound, inbound, space.URI, wire.Bearer{})
		expectRefusal(wire.StatusNotFound, inbound, r.space(alice, wire.NewResource{}).URI, in.Secret)

		roster := keyring.Roster{Keyring: r.Keyring, Actor: "identity-service"}
		must.Succeed(t, roster.SuspendAccount(ctx, "dave@"+host))
		second := release(in.Secret)
		if second.Material.Equal(first.Material) {
			t.Error("the key outlived a member")
		}
		r.refused(wire.StatusForbidden, user("dave"), second.URI)

		must.Succeed(t, roster.SuspendAccount(ctx, "bob@"+host))
		must.Get(sources.UpdateSource(ctx, alice, space.URI, wire.Source{ID: source.ID, Name: "監視"}))(t)
		expectRefusal(wire.StatusConflict, inbound, space.URI, in.Secret)
		next := wire.Source{ID: source.ID, Secret: wire.NewBearer(rand.Text())}
		must.Get(sources.UpdateSource(ctx, alice, space.URI, next))(t)
		expectRefusal(wire.StatusNotFound, inbound, space.URI, in.Secret)
		if key := release(next.Secret); key.Client != "監視" {
			t.Errorf("the key names %q", key.Client)
		}

		must.Succeed(t, sources.DeleteSource(ctx, alice, space.URI, source.ID))
		expectRefusal(wire.StatusNotFound, inbound, space.URI, next.Secret)
		r.key(alice, first.URI)
		r.whole(ctx)
	})
}

func TestEndedSourceNeedsNewSecret(t *testing.T) {
	r, ctx := start(t, storetest.SQLite.Fresh(t), nil), t.Context()
	causes := map[string]string{"d_lost": "device-wiped"}
	sources := keyring.Sources{Keyring: r.Keyring, FindEnd: func(_, device string, _ time.Time) string { return causes[device] }}
	callFrom := func(device string) wire.Caller {
		caller := user("alice")
		caller.Device = device
		return caller
	}
	space, in := r.space(user("alice"), wire.NewResource{}).URI, newSource("Alerts")
	id := must.Get(sources.CreateSource(ctx, callFrom("d_lost"), space, in))(t).ID
	renamed := must.Get(sources.UpdateSource(ctx, callFrom("d_new"), space, wire.Source{ID: id, Name: "Builds"}))(t)
	if _, _, err := sources.ReleaseSourceKey(ctx, service(keyring.Inbound), space, in.Secret); !renamed.Paused || status(t, err) != wire.StatusConflict {
		t.Errorf("after a change of the name: %+v, %v", renamed, err)
	}
	next := wire.Source{ID: id, Secret: wire.NewBearer(rand.Text())}
	must.Get(sources.UpdateSource(ctx, callFrom("d_new"), space, next))(t)
	_, _, err := sources.ReleaseSourceKey(ctx, service(keyring.Inbound), space, next.Secret)
	must.Succeed(t, err)
}

func TestSourceRefusals(t *testing.T) {
	r, ctx := start(t, storetest.SQLite.Fresh(t), nil), t.Context()
	sources, alice := keyring.Sources{Keyring: r.Keyring}, user("alice")
	space := r.space(alice, wire.NewResource{Moderated: true, AuthIDs: []string{"bob", "carol@b.example"}})
	expectRefusal := func(want int, who wire.Caller, in wire.Source) {
		t.Helper()
		if _, err := sources.CreateSource(ctx, who, space.URI, in); status(t, err) != want {
			t.Errorf("%s, %q: %v, want %d", who.User, in.Name, err, want)
		}
	}
	for _, who := range []wire.Caller{user("bob"), user("mallory"), peer("carol"), service(keyring.Inbound)} {
		expectRefusal(wire.StatusForbidden, who, newSource("a"))
	}
	for _, name := range []string{"", " ", "a\nb", "a\u202eb", strings.Repeat("語", 65)} {
		expectRefusal(wire.StatusBadRequest, alice, newSource(name))
	}
	expectRefusal(wire.StatusBadRequest, alice, wire.Source{Name: "a", Secret: wire.NewBearer("short")})

	repeating, in := alice, newSource("a")
	repeating.Request = "r1"
	first := must.Get(sources.CreateSource(ctx, repeating, space.URI, in))(t)
	if again := must.Get(sources.CreateSource(ctx, repeating, space.URI, in))(t); again.ID != first.ID {
		t.Error("a repeated request created another source")
	}
	expectRefusal(wire.StatusConflict, alice, in)
	for range 19 { // up to the limit
		must.Get(sources.CreateSource(ctx, alice, space.URI, newSource("a")))(t)
	}
	expectRefusal(wire.StatusConflict, alice, newSource("a"))

	own := r.space(user("mallory"), wire.NewResource{})
	if err := sources.DeleteSource(ctx, user("mallory"), own.URI, first.ID); status(t, err) != wire.StatusNotFound {
		t.Errorf("deleting through another resource: %v", err)
	}
	if _, err := sources.ListSources(ctx, user("mallory"), space.URI); status(t, err) != wire.StatusForbidden {
		t.Errorf("listing by a non-member: %v", err)
	}
}

func TestUserWithSourcePrefix(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r := start(t, e.Fresh(t), nil)
		for _, name := range []string{"src_control", "src_control_admin_01", "src_aaaaaaaaaaaaaaaaa"} {
			space := r.space(user(name), wire.NewResource{})
			keys := must.Get(r.ResourceKeys(t.Context(), user(name), space.URI, wire.Range{Count: 10}))(t)
			if len(keys) != 1 || keys[0].URI != space.Current {
				t.Errorf("%s gets %d keys, want the current one", name, len(keys))
			}
		}
	})
}

func TestMailSources(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r, ctx := start(t, e.Fresh(t), nil), t.Context()
		sources, alice, inbound := keyring.Sources{Keyring: r.Keyring}, user("alice"), service(keyring.Inbound)
		space, in, hook := r.space(alice, wire.NewResource{}), newSource("Inbox"), newSource("Alerts")
		in.Mail, in.Senders = true, "@example.org"
		expectStatus := func(want int, err error) {
			t.Helper()
			if status(t, err) != want {
				t.Errorf("%v, want %d", err, want)
			}
		}
		_, err := sources.CreateSource(ctx, alice, space.URI, in)
		expectStatus(wire.StatusForbidden, err)
		r.consent(keyring.Mail)
		created := must.Get(sources.CreateSource(ctx, alice, space.URI, in))(t)
		must.Get(sources.CreateSource(ctx, alice, space.URI, hook))(t)
		if got, key, err := sources.ReleaseMailKey(ctx, inbound, space.URI, in.Secret); err != nil || got.Senders != in.Senders || key.Client != "Inbox " {
			t.Errorf("%+v, %q, %v", got, key.Client, err)
		}
		_, err = sources.CreateSource(ctx, alice, space.URI, newSource("Inbox ")) // a webhook that would pass for mail
		expectStatus(wire.StatusBadRequest, err)
		r.refused(wire.StatusForbidden, inbound, space.Current)
		r.refused(wire.StatusForbidden, service(keyring.Mail), space.Current)

		_, _, err = sources.ReleaseSourceKey(ctx, inbound, space.URI, in.Secret)
		expectStatus(wire.StatusNotFound, err)
		_, _, err = sources.ReleaseMailKey(ctx, inbound, space.URI, hook.Secret)
		expectStatus(wire.StatusNotFound, err)
		_, err = sources.UpdateSource(ctx, alice, space.URI, wire.Source{ID: created.ID, Secret: in.Secret})
		expectStatus(wire.StatusNotFound, err)
		_, err = sources.UpdateSource(ctx, alice, space.URI, wire.Source{ID: created.ID, Mail: true, Senders: "ann"})
		expectStatus(wire.StatusBadRequest, err)

		must.Succeed(t, r.TakeConsent(ctx, "operator", keyring.Mail))
		_, _, err = sources.ReleaseMailKey(ctx, inbound, space.URI, in.Secret)
		expectStatus(wire.StatusForbidden, err)
	})
}
