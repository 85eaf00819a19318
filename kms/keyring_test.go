package kms_test

import (
	"context"
	"path/filepath"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/seal"
	"github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// What a server asks is what a keyring answers.
var (
	_ kms.Keys      = (*keyring.Keyring)(nil)
	_ kms.Resources = (*keyring.Keyring)(nil)
)

// audited is a journal in the audit of a keyring.
type audited struct{ ring *keyring.Keyring }

func (j audited) Opened(ctx context.Context, who wire.Caller) error {
	return j.ring.Note(ctx, who, "session.open", wire.URI{}, audit.Done, who.Suite)
}

func (j audited) Refused(ctx context.Context, who wire.Caller, cause kms.Cause) {
	_ = j.ring.Note(ctx, who, "session.open", wire.URI{}, audit.Refused, string(cause)) // refused it is anyhow
}

// TestKeyringBehindTheServer: everything real, from the client over the channel to the database. Members fetch until they are removed, a
// service once the organisation consents, and the audit has all of it, whole.
func TestKeyringBehindTheServer(t *testing.T) {
	ctx := t.Context()
	s, err := store.Open(ctx, store.Config{Database: filepath.Join(t.TempDir(), "kms.db"), Domains: keyring.Domains()})
	must.Succeed(t, err)
	defer func() { must.Succeed(t, s.Close()) }()
	keeper, shares, err := seal.NewShares(3, 5)
	must.Succeed(t, err)
	barrier := seal.New(time.Now)
	must.Succeed(t, barrier.Init(ctx, s, keeper))
	must.Succeed(t, keeper.Close())
	var g seal.Gathering
	for _, share := range shares[1:4] {
		_, _, err := g.Add(share)
		must.Succeed(t, err)
	}
	keeper, err = g.Keeper()
	must.Succeed(t, err)
	must.Succeed(t, barrier.Unseal(ctx, s, keeper))
	defer func() { must.Succeed(t, barrier.Seal()) }()
	ring, err := keyring.Open(keyring.Config{Host: domain, Store: s, Barrier: barrier, Spool: filepath.Join(t.TempDir(), "spool"), Hurry: time.Minute})
	must.Succeed(t, err)
	defer func() { must.Succeed(t, ring.Close()) }()

	l := newLab(t, kms.Config{})
	server, err := kms.New(l.cfg, kms.Parts{Keys: ring, Resources: ring, Tokens: l.issuer.Verifier(), Journal: audited{ring}, Gate: l.gate}, l.identities...)
	must.Succeed(t, err)
	l.mu.Lock()
	l.server = server
	l.mu.Unlock()
	bot := newUser(t, "u_search")
	bot.edit = func(c *token.Claims) { c.Service = string(keyring.Index) }
	a, b, search := l.client(newUser(t, "u_alice")), l.client(newUser(t, "u_bob")), l.client(bot)

	space, err := a.CreateResource(ctx, wire.NewResource{AuthIDs: []string{"u_bob"}, Count: 2, Moderated: true})
	must.Succeed(t, err)
	if len(space.Keys) != 2 || len(space.Authorizations) != 2 {
		t.Fatalf("%+v", space)
	}
	ofAlice, err := a.Key(ctx, space.Current)
	must.Succeed(t, err)
	ofBob, err := b.Key(ctx, space.Current)
	must.Succeed(t, err)
	if !ofAlice.Material.Equal(ofBob.Material) || ofAlice.Material.Expose() == nil {
		t.Error("members have different keys")
	}
	_, err = search.Key(ctx, space.Current)
	wants(t, err, wire.StatusForbidden)
	for _, officer := range []string{"olga", "otto"} {
		_, err = ring.GiveConsent(ctx, officer, keyring.Index)
		must.Succeed(t, err)
	}
	ofSearch, err := search.Key(ctx, space.Current)
	must.Succeed(t, err)
	if !ofSearch.Material.Equal(ofBob.Material) {
		t.Error("the service has another key")
	}
	var bob wire.URI
	for _, auth := range space.Authorizations {
		if auth.AuthID == "u_bob" {
			bob = auth.URI
		}
	}
	current, err := a.Deauthorize(ctx, bob)
	must.Succeed(t, err)
	if current == space.Current {
		t.Error("no new key")
	}
	for _, uri := range []wire.URI{space.Current, current} {
		_, err = b.Key(ctx, uri)
		wants(t, err, wire.StatusForbidden)
		_, err = a.Key(ctx, uri)
		must.Succeed(t, err)
	}
	reports, err := ring.Audit().VerifyAll(ctx, s)
	must.Succeed(t, err)
	for _, r := range reports {
		if len(r.Problems) > 0 {
			t.Errorf("%+v", r)
		}
	}
	counts := map[string]int{}
	must.Succeed(t, s.View(ctx, func(tx *store.Tx) error {
		rows, err := audit.Rows(tx, domain, 0, 1000)
		for _, r := range rows {
			counts[r.Event+" "+string(r.Outcome)]++
		}
		return err
	}))
	if counts["session.open done"] != 3 || counts["key.release done"] != 5 || counts["key.release refused"] != 3 {
		t.Errorf("the audit has %v", counts)
	}
}
