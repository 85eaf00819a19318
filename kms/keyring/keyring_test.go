package keyring_test

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/connectorcert"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestQueries(t *testing.T) { storetest.Check(t, keyring.Domains()...) }

// A resource with its key and members in one request; members fetch, others do not, whatever URL they know (rows K1, K10, F1, F5).
func TestMembersFetch(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r := start(t, e.Fresh(t), nil)
		space := r.space(user("alice"), wire.NewResource{AuthIDs: []string{"bob", "carol@b.example"}})
		if len(space.Keys) != 1 || space.Current != space.Keys[0] || len(space.Authorizations) != 3 {
			t.Fatalf("%+v", space)
		}
		key := r.key(user("alice"), space.Current)
		if len(key.Material.Expose()) != 32 || key.Resource != space.URI || key.Bound.IsZero() {
			t.Errorf("%+v", key)
		}
		for _, who := range []wire.Caller{user("bob"), user("bob@a.example"), peer("carol"), peer("carol@b.example")} {
			if got := r.key(who, space.Current); !got.Material.Equal(key.Material) {
				t.Errorf("%+v: another key", who)
			}
		}
		mallory := user("carol")
		mallory.Domain = "b.example" // without the KMS of that domain
		other := peer("carol")
		other.Domain = "a.example" // a KMS for a user who is not of its domain
		for _, who := range []wire.Caller{user("mallory"), user("carol"), peer("bob"), peer("alice@a.example"), mallory, other, {}, service(keyring.Index)} {
			r.refused(wire.StatusForbidden, who, space.Current)
		}
		r.refused(wire.StatusForbidden, user("alice"), wire.NewURI(host, wire.Keys))
		r.refused(wire.StatusForbidden, user("alice"), wire.URI{Host: "b.example", Kind: wire.Keys, ID: space.Current.ID})
		if _, err := r.Resource(t.Context(), user("mallory"), space.URI, wire.URI{}); status(t, err) != wire.StatusForbidden {
			t.Errorf("the members: %v", err)
		}
		if _, err := r.ResourceKeys(t.Context(), user("mallory"), space.URI, wire.Range{Count: 10}); status(t, err) != wire.StatusForbidden {
			t.Errorf("all keys: %v", err)
		}
		// Each of it is in the audit, with the cause that the stranger was not told.
		if n, m := r.count("key.release", audit.Done, space.Current.String()), r.count("key.release", audit.Refused, space.Current.String()); n != 5 || m != 8 {
			t.Errorf("%d releases and %d refusals in the audit, want 5 and 8", n, m)
		}
		r.whole(t.Context())
	})
}

// Who is added sees what was before; who is removed fetches nothing, of before or after, and there is a new key at once (rows R2, R3, R4, R5).
func TestComingAndGoing(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r := start(t, e.Fresh(t), nil)
		space := r.space(user("alice"), wire.NewResource{AuthIDs: []string{"bob"}})
		first := r.key(user("alice"), space.Current)
		auths, err := r.Authorize(t.Context(), user("bob"), space.URI, []string{"carol", "dave"}, wire.Participant)
		if err != nil || len(auths) != 2 {
			t.Fatalf("%+v, %v", auths, err)
		}
		if got := r.key(user("carol"), space.Current); !got.Material.Equal(first.Material) {
			t.Error("who was added sees another key")
		}
		gone, current, err := r.Deauthorize(t.Context(), user("bob"), auths[0].URI)
		if err != nil || gone.AuthID != "carol" || current == space.Current {
			t.Fatalf("%+v, %v, %v", gone, current, err)
		}
		r.refused(wire.StatusForbidden, user("carol"), space.Current)
		r.refused(wire.StatusForbidden, user("carol"), current)
		second := r.key(user("dave"), current)
		if second.Material.Equal(first.Material) {
			t.Error("the new key is the old one")
		}
		if got := r.key(user("dave"), space.Current); !got.Material.Equal(first.Material) {
			t.Error("old content is lost for who stays")
		}
		now, err := r.Resource(t.Context(), user("dave"), space.URI, wire.URI{})
		if err != nil || now.Current != current || len(now.Keys) != 2 || len(now.Authorizations) != 3 {
			t.Errorf("%+v, %v", now, err)
		}
		keys, err := r.ResourceKeys(t.Context(), user("dave"), space.URI, wire.Range{Count: 10})
		if err != nil || len(keys) != 2 || !keys[0].Material.Equal(second.Material) || !keys[1].Material.Equal(first.Material) {
			t.Errorf("%d keys, %v", len(keys), err)
		}
		if _, err := r.ResourceKeys(t.Context(), user("carol"), space.URI, wire.Range{Count: 10}); status(t, err) != wire.StatusForbidden {
			t.Errorf("all keys: %v", err)
		}
		if _, _, err := r.Deauthorize(t.Context(), user("bob"), auths[0].URI); status(t, err) != wire.StatusForbidden {
			t.Errorf("removed twice: %v", err)
		}
		r.whole(t.Context())
	})
}

// Each user of a resource is named to who asks on from the last one that he has heard of, however many there are.
func TestManyMembers(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r := start(t, e.Fresh(t), nil)
		space := r.space(user("alice"), wire.NewResource{})
		want := map[string]bool{"alice": true}
		for part := range 3 {
			var ids []string
			for i := range 400 {
				ids = append(ids, fmt.Sprintf("u%d-%d", part, i))
				want[ids[i]] = true
			}
			if _, err := r.Authorize(t.Context(), user("alice"), space.URI, ids, wire.Participant); err != nil {
				t.Fatal(err)
			}
		}
		var last wire.URI
		for {
			now, err := r.Resource(t.Context(), user("alice"), space.URI, last)
			if err != nil {
				t.Fatal(err)
			}
			if len(now.Authorizations) == 0 {
				break
			}
			for _, a := range now.Authorizations {
				if !want[a.AuthID] {
					t.Fatalf("%s is named twice, or not a user", a.AuthID)
				}
				delete(want, a.AuthID)
				last = a.URI
			}
		}
		if len(want) > 0 {
			t.Errorf("%d users are left out", len(want))
		}
	})
}

// Where a resource is moderated, moderators decide who is in; there is always one.
func TestModerators(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r := start(t, e.Fresh(t), nil)
		space := r.space(user("alice"), wire.NewResource{AuthIDs: []string{"bob", "carol"}, Moderated: true})
		auth := map[string]wire.URI{}
		for _, a := range space.Authorizations {
			auth[a.AuthID] = a.URI
		}
		if _, err := r.Authorize(t.Context(), user("bob"), space.URI, []string{"dave"}, wire.Participant); status(t, err) != wire.StatusForbidden {
			t.Errorf("a participant lets somebody in: %v", err)
		}
		if _, _, err := r.Deauthorize(t.Context(), user("bob"), auth["carol"]); status(t, err) != wire.StatusForbidden {
			t.Errorf("a participant removes somebody: %v", err)
		}
		if _, _, err := r.Deauthorize(t.Context(), user("carol"), auth["carol"]); err != nil {
			t.Errorf("a participant leaves: %v", err)
		}
		if _, _, err := r.Deauthorize(t.Context(), user("alice"), auth["alice"]); err != nil {
			t.Errorf("the moderator leaves: %v", err)
		}
		if _, err := r.Authorize(t.Context(), user("bob"), space.URI, []string{"dave"}, wire.Moderator); err != nil {
			t.Errorf("nobody moderates: %v", err)
		}
		open := r.space(user("alice"), wire.NewResource{AuthIDs: []string{"bob"}})
		if _, err := r.Authorize(t.Context(), user("bob"), open.URI, []string{"bob"}, wire.Moderator); status(t, err) != wire.StatusForbidden {
			t.Errorf("a participant makes himself a moderator: %v", err)
		}
	})
}

// A key is its creator's until he binds it, once; then it is the resource's, and the current one.
func TestBinding(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r := start(t, e.Fresh(t), nil)
		keys, err := r.CreateKeys(t.Context(), user("alice"), 3, wire.URI{})
		if err != nil || len(keys) != 3 || keys[0].Material.Equal(keys[1].Material) {
			t.Fatalf("%d keys, %v", len(keys), err)
		}
		if got := r.key(user("alice"), keys[0].URI); !got.Material.Equal(keys[0].Material) {
			t.Error("another key")
		}
		for _, who := range []wire.Caller{user("bob"), peer("alice@a.example"), peer("alice"), service(keyring.API)} {
			r.refused(wire.StatusForbidden, who, keys[0].URI)
		}
		space := r.space(user("alice"), wire.NewResource{AuthIDs: []string{"bob"}, KeyURIs: []wire.URI{keys[0].URI}, Count: 1})
		if len(space.Keys) != 2 || space.Current == keys[0].URI {
			t.Errorf("%+v", space)
		}
		if _, err := r.BindKey(t.Context(), user("bob"), keys[1].URI, space.URI); status(t, err) != wire.StatusForbidden {
			t.Errorf("another's key: %v", err)
		}
		bound, err := r.BindKey(t.Context(), user("alice"), keys[1].URI, space.URI)
		if err != nil || !bound.Material.Equal(keys[1].Material) || bound.Resource != space.URI {
			t.Errorf("%+v, %v", bound, err)
		}
		if _, err := r.BindKey(t.Context(), user("alice"), keys[1].URI, space.URI); status(t, err) != wire.StatusConflict {
			t.Errorf("bound twice: %v", err)
		}
		if got := r.key(user("bob"), keys[1].URI); !got.Material.Equal(keys[1].Material) {
			t.Error("a member has another key")
		}
		other := r.space(user("mallory"), wire.NewResource{})
		if _, err := r.BindKey(t.Context(), user("alice"), keys[2].URI, other.URI); status(t, err) != wire.StatusForbidden {
			t.Errorf("to a resource of others: %v", err)
		}
		// All or nothing.
		before := len(r.rows())
		if _, err := r.CreateResource(t.Context(), user("alice"), wire.NewResource{KeyURIs: []wire.URI{keys[2].URI, keys[1].URI}}); status(t, err) != wire.StatusConflict {
			t.Errorf("a resource with a key that is bound: %v", err)
		}
		if rows := r.rows()[before:]; len(rows) != 1 || rows[0].Outcome != audit.Refused {
			t.Errorf("the audit has %v", rows)
		}
		made, err := r.CreateKeys(t.Context(), user("bob"), 2, space.URI) // for files, the last one for what comes
		if err != nil || len(made) != 2 {
			t.Fatal(err)
		}
		if now, err := r.Resource(t.Context(), user("bob"), space.URI, wire.URI{}); err != nil || now.Current != made[1].URI || len(now.Keys) != 5 {
			t.Errorf("%+v, %v", now, err)
		}
		r.whole(t.Context())
	})
}

// A request that comes again is not done twice, and its id is good for no other one (row K1).
func TestRequestsComeAgain(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r := start(t, e.Fresh(t), nil)
		alice := user("alice")
		one := r.space(with(alice, "1"), wire.NewResource{AuthIDs: []string{"bob"}})
		if again := r.space(with(alice, "1"), wire.NewResource{AuthIDs: []string{"bob"}}); again.URI != one.URI {
			t.Error("two resources for one request")
		}
		if other := r.space(with(user("carol"), "1"), wire.NewResource{}); other.URI == one.URI {
			t.Error("a request id of another user")
		}
		if _, err := r.CreateResource(t.Context(), with(alice, "1"), wire.NewResource{}); status(t, err) != wire.StatusConflict {
			t.Errorf("another request under the same id: %v", err)
		}
		if _, err := r.CreateKeys(t.Context(), with(alice, "1"), 1, wire.URI{}); status(t, err) != wire.StatusConflict {
			t.Errorf("another kind of request under the same id: %v", err)
		}
		keys, err := r.CreateKeys(t.Context(), with(alice, "2"), 2, one.URI)
		if err != nil {
			t.Fatal(err)
		}
		again, err := r.CreateKeys(t.Context(), with(alice, "2"), 2, one.URI)
		if err != nil || again[0].URI != keys[0].URI || !again[1].Material.Equal(keys[1].Material) {
			t.Errorf("%v", err)
		}
		auths, err := r.Authorize(t.Context(), with(alice, "3"), one.URI, []string{"dave"}, wire.Participant)
		if err != nil {
			t.Fatal(err)
		}
		_, first, err := r.Deauthorize(t.Context(), with(alice, "4"), auths[0].URI)
		if err != nil {
			t.Fatal(err)
		}
		gone, second, err := r.Deauthorize(t.Context(), with(alice, "4"), auths[0].URI)
		if err != nil || first != second || gone.AuthID != "dave" {
			t.Errorf("removed again: %+v, %v, %v", gone, second, err)
		}
		// Whoever was removed meanwhile gets no keys by repeating a request.
		bob := r.space(user("alice"), wire.NewResource{AuthIDs: []string{"bob"}})
		if _, err := r.CreateKeys(t.Context(), with(user("bob"), "5"), 1, bob.URI); err != nil {
			t.Fatal(err)
		}
		for _, a := range bob.Authorizations {
			if a.AuthID == "bob" {
				if _, _, err := r.Deauthorize(t.Context(), alice, a.URI); err != nil {
					t.Fatal(err)
				}
			}
		}
		if _, err := r.CreateKeys(t.Context(), with(user("bob"), "5"), 1, bob.URI); status(t, err) != wire.StatusForbidden {
			t.Errorf("repeated after the removal: %v", err)
		}
		r.clock.advance(72 * time.Hour)
		if err := r.Tidy(t.Context()); err != nil {
			t.Fatal(err)
		}
		r.whole(t.Context())
	})
}

// Each type of plaintext service gets keys if the organisation that owns the space consents to that type, and until it does so no more; each
// release says which (rows P2, P3, P6).
func TestConsent(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r := start(t, e.Fresh(t), nil)
		space := r.space(user("alice"), wire.NewResource{})
		for _, kind := range keyring.Services() {
			if kind == keyring.Mail || kind == keyring.XMPP || kind == keyring.Summarizer || connectorcert.IsType(string(kind)) {
				continue // these get no key of an ordinary space, and have tests of their own
			}
			r.refused(wire.StatusForbidden, service(kind), space.Current)
			r.consent(kind)
			r.key(service(kind), space.Current)
			for _, other := range keyring.Services() {
				if other != kind {
					r.refused(wire.StatusForbidden, service(other), space.Current)
				}
			}
			if all, _, err := r.Consents(t.Context()); err != nil || len(all) != 1 || all[0] != kind {
				t.Errorf("%v, %v", all, err)
			}
			foreign := peer("svc")
			foreign.Service = string(kind)
			r.refused(wire.StatusForbidden, foreign, space.Current)
			if _, err := r.CreateKeys(t.Context(), service(kind), 1, space.URI); status(t, err) != wire.StatusForbidden {
				t.Errorf("%s makes keys: %v", kind, err)
			}
			if err := r.TakeConsent(t.Context(), "operator", kind); err != nil {
				t.Fatal(err)
			}
			r.refused(wire.StatusForbidden, service(kind), space.Current)
			n := 0
			for _, row := range r.rows() {
				if row.Event == "key.release" && row.Service == string(kind) && row.Outcome == audit.Done {
					n++
				}
			}
			if n != 1 {
				t.Errorf("%s: %d releases in the audit", kind, n)
			}
		}
		if _, err := r.GiveConsent(t.Context(), "olga", "everything"); !errors.Is(err, keyring.ErrService) {
			t.Errorf("a type that is none: %v", err)
		}
		r.refused(wire.StatusForbidden, service("everything"), space.Current)
		r.whole(t.Context())
	})
}

func TestRecorderOnlyCreatesEscrowKeys(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r := start(t, e.Fresh(t), nil)
		recorder, space := service(keyring.Recorder), r.space(user("alice"), wire.NewResource{})
		refusedCreation := func(who wire.Caller, count int, resource wire.URI) {
			t.Helper()
			if _, err := r.CreateKeys(t.Context(), who, count, resource); status(t, err) != wire.StatusForbidden {
				t.Errorf("%s creates %d keys for %v: %v", who.Service, count, resource, err)
			}
		}
		refusedCreation(recorder, 1, wire.URI{})
		r.consent(keyring.Recorder)
		keys, err := r.CreateKeys(t.Context(), recorder, 1, wire.URI{})
		if err != nil {
			t.Fatal(err)
		}
		escrow := keys[0]
		refusedCreation(recorder, 2, wire.URI{})
		refusedCreation(recorder, 1, space.URI)
		refusedCreation(recorder, 1, escrow.Resource)
		r.refused(wire.StatusForbidden, recorder, space.Current)
		for _, who := range []wire.Caller{recorder, user("alice"), service(keyring.Discovery)} {
			r.refused(wire.StatusForbidden, who, escrow.URI)
		}
		r.consent(keyring.Discovery)
		refusedCreation(service(keyring.Discovery), 1, wire.URI{})
		r.key(service(keyring.Discovery), escrow.URI)
		if !slices.ContainsFunc(r.rows(), func(row audit.Row) bool {
			return row.Event == "escrow.create" && row.Outcome == audit.Done && row.Object == escrow.URI.String()
		}) {
			t.Error("the audit log lacks the creation")
		}
		r.whole(t.Context())
	})
}

// One officer, with whomever he has named, lets no service see anything: neither a type nor a single one. What he has asked for is gone when he is,
// and the second one agrees to the key that he knows (rows P3, C16, AD5).
func TestServicesTakeTwoOfficers(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r := start(t, e.Fresh(t), nil)
		ctx := t.Context()
		space := r.space(user("alice"), wire.NewResource{})
		for _, o := range [][2]string{{"", "olga"}, {"", "otto"}, {"olga", "puppet"}, {"otto", "oscar"}} {
			if err := r.AddOfficer(ctx, o[0], o[1], "credential of "+o[1]); err != nil {
				t.Fatalf("%s: %v", o[1], err)
			}
		}
		ask := func(officer string, public byte) keyring.Account {
			t.Helper()
			a := keyring.Account{Name: "search", Type: keyring.Index, Key: bytes.Repeat([]byte{public}, 32), Officer: officer}
			if given, err := r.GiveConsent(ctx, officer, keyring.Index); given || err != nil {
				t.Errorf("%s asks: %v, %v", officer, given, err)
			}
			if err := r.AddAccount(ctx, a); err != nil {
				t.Errorf("%s asks: %v", officer, err)
			}
			return a
		}
		in := func() bool {
			t.Helper()
			all, err := r.Accounts(ctx)
			if err != nil {
				t.Fatal(err)
			}
			return len(all) == 1 && all[0].Agreed != ""
		}
		a := ask("puppet", 1)
		for _, name := range []string{"puppet", "olga"} {
			if given, err := r.GiveConsent(ctx, name, keyring.Index); given || !errors.Is(err, keyring.ErrSame) {
				t.Errorf("%s consents with olga's: %v, %v", name, given, err)
			}
			if err := r.AgreeAccount(ctx, name, a.Name, a.Key); !errors.Is(err, keyring.ErrSame) {
				t.Errorf("%s agrees with olga's: %v", name, err)
			}
		}
		r.refused(wire.StatusForbidden, service(keyring.Index), space.Current)
		if err := r.RemoveOfficer(ctx, "otto", "puppet"); err != nil {
			t.Fatal(err)
		}
		if err := r.AgreeAccount(ctx, "otto", a.Name, a.Key); !errors.Is(err, keyring.ErrNobody) {
			t.Errorf("a service of one who was removed: %v", err)
		}
		b := ask("otto", 2) // who would be the second one, were the first still there
		if err := r.AgreeAccount(ctx, "olga", b.Name, a.Key); !errors.Is(err, keyring.ErrKey) || in() {
			t.Errorf("another key in its place: %v", err)
		}
		if _, asked, err := r.Consents(ctx); err != nil || asked[keyring.Index] != "otto" {
			t.Errorf("who asks: %v, %v", asked, err)
		}
		if err := r.AgreeAccount(ctx, "olga", b.Name, b.Key); err != nil || !in() {
			t.Errorf("two persons: %v", err)
		}
		if given, err := r.GiveConsent(ctx, "olga", keyring.Index); !given || err != nil {
			t.Errorf("two persons: %v, %v", given, err)
		}
		if err := r.RemoveOfficer(ctx, "olga", "otto"); err != nil { // what both have decided stays
			t.Fatal(err)
		}
		r.key(service(keyring.Index), space.Current)
		if !in() {
			t.Error("the service went with who had asked for it")
		}
		r.whole(ctx)
	})
}

// One officer does not become two, by whomever he names, has named or removes (rows C16, AD5).
func TestOneOfficerIsNotTwo(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r := start(t, e.Fresh(t), nil)
		ctx := t.Context()
		space := r.space(user("alice"), wire.NewResource{})
		for _, o := range [][2]string{{"", "olga"}, {"olga", "carol"}, {"", "otto"}, {"carol", "dora"}} {
			if err := r.AddOfficer(ctx, o[0], o[1], "credential of "+o[1]); err != nil {
				t.Fatalf("%s: %v", o[1], err)
			}
		}
		if err := r.AddOfficer(ctx, "", "oscar", "credential of oscar"); !errors.Is(err, keyring.ErrOfficer) {
			t.Errorf("who runs the KMS names a third one: %v", err)
		}
		if err := r.AskDeletion(ctx, "carol", space.URI, 7); err != nil {
			t.Fatal(err)
		}
		if err := r.RemoveOfficer(ctx, "olga", "carol"); err != nil {
			t.Fatal(err)
		}
		if _, err := r.Officer(ctx, "credential of carol"); !errors.Is(err, keyring.ErrOfficer) {
			t.Errorf("one who was removed decides: %v", err)
		}
		if err := r.RemoveOfficer(ctx, "olga", "carol"); !errors.Is(err, keyring.ErrNobody) {
			t.Errorf("removed twice: %v", err)
		}
		if err := r.AddOfficer(ctx, "otto", "carol", "another"); !errors.Is(err, keyring.ErrName) {
			t.Errorf("a name comes back with another past: %v", err)
		}
		if _, err := r.AgreeDeletion(ctx, "otto", space.URI); !errors.Is(err, keyring.ErrDeletion) {
			t.Errorf("the request of a removed officer was approved: %v", err)
		}
		if err := r.AskDeletion(ctx, "dora", space.URI, 7); err != nil {
			t.Fatal(err)
		}
		for _, name := range []string{"olga", "dora"} {
			if _, err := r.AgreeDeletion(ctx, name, space.URI); !errors.Is(err, keyring.ErrSame) {
				t.Errorf("%s agrees with whom olga had named: %v", name, err)
			}
		}
		if all, err := r.Officers(ctx); err != nil || len(all) != 3 {
			t.Errorf("officers %+v, %v", all, err)
		}
		if _, err := r.AgreeDeletion(ctx, "otto", space.URI); err != nil {
			t.Error(err)
		}
	})
}

// A credential that was stolen can be ended, whosever it is. Who has done that has no second person made in his place at once, though he runs the
// KMS, too; after a month there can be one again (row C16).
func TestOfficerIsReplaced(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r := start(t, e.Fresh(t), nil)
		ctx := t.Context()
		space := r.space(user("alice"), wire.NewResource{})
		add := func(by, name string, want error) {
			t.Helper()
			if err := r.AddOfficer(ctx, by, name, "credential of "+name); !errors.Is(err, want) {
				t.Errorf("%q names %s: %v, want %v", by, name, err, want)
			}
		}
		remove := func(by, name string, want error) {
			t.Helper()
			if err := r.RemoveOfficer(ctx, by, name); !errors.Is(err, want) {
				t.Errorf("%s removes %s: %v, want %v", by, name, err, want)
			}
		}
		add("", "olga", nil)
		add("", "otto", nil)
		remove("olga", "otto", keyring.ErrStay)
		add("olga", "carol", nil)
		remove("olga", "otto", nil)
		if _, err := r.Officer(ctx, "credential of otto"); !errors.Is(err, keyring.ErrOfficer) {
			t.Errorf("what was stolen is good for: %v", err)
		}
		r.clock.advance(29 * 24 * time.Hour)
		add("", "oscar", keyring.ErrAlone)
		add("olga", "dora", nil)
		remove("olga", "dora", nil) // which is nobody else's loss, and begins no new month
		r.clock.advance(25 * time.Hour)
		add("", "oscar", nil)
		add("", "oliver", keyring.ErrOfficer)
		if err := r.AskDeletion(ctx, "olga", space.URI, 7); err != nil {
			t.Fatal(err)
		}
		if _, err := r.AgreeDeletion(ctx, "carol", space.URI); !errors.Is(err, keyring.ErrSame) {
			t.Errorf("carol agrees with olga: %v", err)
		}
		if _, err := r.AgreeDeletion(ctx, "oscar", space.URI); err != nil {
			t.Error(err)
		}
	})
}

// Keys are disabled for days before they are gone, two persons want it, and until then it can be taken back (row C16).
func TestDeletionWaits(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r := start(t, e.Fresh(t), nil)
		space := r.space(user("alice"), wire.NewResource{})
		kept := r.space(user("alice"), wire.NewResource{})
		key := r.key(user("alice"), space.Current)
		ctx := t.Context()
		for _, days := range []int{0, 6, 31} {
			if err := r.AskDeletion(ctx, "olga", space.URI, days); !errors.Is(err, keyring.ErrDays) {
				t.Errorf("%d days: %v", days, err)
			}
		}
		if _, err := r.AgreeDeletion(ctx, "otto", space.URI); !errors.Is(err, keyring.ErrDeletion) {
			t.Errorf("to what nobody asked for: %v", err)
		}
		if err := r.AskDeletion(ctx, "olga", space.URI, 7); err != nil {
			t.Fatal(err)
		}
		r.key(user("alice"), space.Current)
		if _, err := r.AgreeDeletion(ctx, "olga", space.URI); !errors.Is(err, keyring.ErrSame) {
			t.Errorf("the same person: %v", err)
		}
		agree := func() {
			t.Helper()
			d, err := r.AgreeDeletion(ctx, "otto", space.URI)
			if err != nil || !d.Due.Equal(r.clock.Now().AddDate(0, 0, 7)) {
				t.Fatalf("%+v, %v", d, err)
			}
			r.refused(wire.StatusForbidden, user("alice"), space.Current)
			if _, err := r.CreateKeys(ctx, user("alice"), 1, space.URI); status(t, err) != wire.StatusForbidden {
				t.Errorf("a key for what is to be deleted: %v", err)
			}
		}
		agree()
		if err := r.CancelDeletion(ctx, "olga", space.URI); err != nil {
			t.Fatal(err)
		}
		if got := r.key(user("alice"), space.Current); !got.Material.Equal(key.Material) {
			t.Error("another key after it was taken back")
		}
		if err := r.AskDeletion(ctx, "olga", space.URI, 7); err != nil {
			t.Fatal(err)
		}
		agree()
		r.clock.advance(7*24*time.Hour - time.Second)
		if err := r.Tidy(ctx); err != nil {
			t.Fatal(err)
		}
		if n := r.count("key.destroy", audit.Done, ""); n != 0 {
			t.Error("destroyed before its time")
		}
		r.clock.advance(-3 * 24 * time.Hour) // set back: it waits longer
		if err := r.Tidy(ctx); err != nil {
			t.Fatal(err)
		}
		if err := r.Ready(); err == nil || !strings.Contains(err.Error(), "clock") {
			t.Errorf("a clock that was set back: %v", err)
		}
		r.clock.advance(3*24*time.Hour + time.Second)
		if err := r.Ready(); err != nil {
			t.Errorf("the clock is right again: %v", err)
		}
		if err := r.Tidy(ctx); err != nil {
			t.Fatal(err)
		}
		if n := r.count("key.destroy", audit.Done, space.URI.String()); n != 1 {
			t.Errorf("destroyed %d times", n)
		}
		r.refused(wire.StatusForbidden, user("alice"), space.Current)
		if err := r.CancelDeletion(ctx, "olga", space.URI); !errors.Is(err, keyring.ErrDeletion) {
			t.Errorf("taken back too late: %v", err)
		}
		r.key(user("alice"), kept.Current)
		if _, err := r.RotateKEK(ctx, "olga"); err != nil { // what is destroyed is in nobody's way
			t.Error(err)
		}
		r.whole(ctx)
	})
}

// What a disk does to a row.
var (
	wrapped = keyring.Domain.Query(`SELECT wrapped FROM kr_key WHERE id = ?`)
	damage  = keyring.Domain.Query(`UPDATE kr_key SET wrapped = ? WHERE id = ?`)
)

// One row that is damaged is in nobody's way: all other keys are wrapped anew, and the KMS starts (row C16). Put back, its key is read
// as before, and the next change has it, too.
func TestRotationPassesOverDamage(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r := start(t, e.Fresh(t), nil)
		ctx := t.Context()
		space := r.space(user("alice"), wire.NewResource{Count: 3})
		lost := space.Keys[1]
		before := r.key(user("alice"), lost)
		var whole []byte
		set := func(bytes []byte) {
			t.Helper()
			if err := r.store.Update(ctx, func(tx *store.Tx) error { _, err := tx.Exec(damage, bytes, lost.ID.String()); return err }); err != nil {
				t.Fatal(err)
			}
		}
		if err := r.store.View(ctx, func(tx *store.Tx) error { return tx.One(wrapped, []any{lost.ID.String()}, &whole) }); err != nil {
			t.Fatal(err)
		}
		set([]byte("not what was written"))
		if n, err := r.RotateKEK(ctx, "olga"); err != nil || n != (keyring.Rewrapped{Keys: 2, Damaged: 1}) {
			t.Fatalf("%+v, %v", n, err)
		}
		if err := r.Resume(ctx); err != nil {
			t.Errorf("at the next start: %v", err)
		}
		r.key(user("alice"), space.Keys[0])
		set(whole)
		if got := r.key(user("alice"), lost); !got.Material.Equal(before.Material) {
			t.Error("another key after its row was put back")
		}
		if n, err := r.RotateKEK(ctx, "olga"); err != nil || n != (keyring.Rewrapped{Keys: 3}) {
			t.Errorf("after that: %+v, %v", n, err)
		}
	})
}

// Sealed, nothing is released; keys that are remembered neither.
func TestSealed(t *testing.T) {
	r := start(t, storetest.SQLite.Fresh(t), nil)
	space := r.space(user("alice"), wire.NewResource{})
	r.key(user("alice"), space.Current)
	if err := r.barrier.Seal(); err != nil {
		t.Fatal(err)
	}
	r.refused(wire.StatusUnavailable, user("alice"), space.Current)
	if _, err := r.CreateResource(t.Context(), user("alice"), wire.NewResource{}); status(t, err) != wire.StatusUnavailable {
		t.Error(err)
	}
	if err := r.Ready(); err == nil || !strings.Contains(err.Error(), "sealed") {
		t.Errorf("readiness: %v", err)
	}
}

// Writes that wait together share a commit, and one that is refused, or is none, takes nobody along: each is answered for itself, and the
// audit is whole.
func TestWritesTogether(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r := start(t, e.Fresh(t), nil)
		spaces := make([]wire.URI, 4)
		for i := range spaces {
			spaces[i] = r.space(user("alice"), wire.NewResource{}).URI
		}
		const writers, writes = 24, 4
		long := user("alice")
		long.Client = strings.Repeat("x", 2000) // no row of the audit has room for it
		before := r.store.Stats().Commits
		var all sync.WaitGroup
		for i := range writers {
			all.Go(func() {
				who, want := user("alice"), 0
				switch i % 4 {
				case 2:
					who, want = user("mallory"), wire.StatusForbidden
				case 3:
					who, want = long, wire.StatusBadRequest
				}
				for range writes {
					keys, err := r.CreateKeys(t.Context(), who, 1, spaces[i%len(spaces)])
					if got := status(t, err); got != want || len(keys) == 1 != (want == 0) {
						t.Errorf("writer %d: %d keys, %v", i, len(keys), err)
					}
				}
			})
		}
		all.Wait()
		if n := r.store.Stats().Commits - before; n > writers*writes/2 {
			t.Errorf("%d commits for %d writes", n, writers*writes)
		}
		if done, refused := r.count("key.create", audit.Done, ""), r.count("key.create", audit.Refused, ""); done != writers*writes/2 || refused != writers*writes/4 {
			t.Errorf("the audit has %d done and %d refused", done, refused)
		}
		r.whole(t.Context())
	})
}
