package pilot

import (
	"context"
	"crypto/x509"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/kms/channel"
	"github.com/sotto-edge/sotto/kms/decision"
	"github.com/sotto-edge/sotto/kms/jointicket"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/seal"
	"github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func openLedger(t *testing.T) (decision.Ledger, *seal.Barrier) {
	s, barrier := storetest.Open(t, filepath.Join(t.TempDir(), "kms.db"), keyring.Domains()...), seal.New(time.Now)
	keeper := must.Get(seal.NewFile(filepath.Join(t.TempDir(), "key"), t.TempDir()))(t)
	must.Succeed(t, barrier.Init(t.Context(), s, keeper))
	must.Succeed(t, barrier.Unseal(t.Context(), s, keeper))
	ring := must.Get(keyring.Open(keyring.Config{Host: "example.org", Store: s, Barrier: barrier}))(t)
	t.Cleanup(func() { _, _ = ring.Close(), barrier.Seal() })
	return decision.Ledger{Host: "example.org", Keyring: ring, Store: s}, barrier
}

func TestPrimaryRecoversOnlyWhatTheSecondaryLacks(t *testing.T) {
	own, barrier := openLedger(t)
	other, _ := openLedger(t)
	primary := &Primary{Ledger: own, Barrier: barrier, Forward: func(ctx context.Context, c wire.Caller, r wire.Request) (*wire.Response, error) {
		return &wire.Response{}, Secondary{other}.RouteRequest(ctx, c, &r, nil, func() error { return other.Keyring.Memberships.CheckLost(ctx, c, r.Object) })
	}}
	alice := wire.Caller{User: "u_alice", Domain: own.Host}
	held := must.Get(other.Keyring.CreateResource(t.Context(), alice, wire.NewResource{}))(t).URI
	for uri, want := range map[wire.URI]bool{held: false, {Host: own.Host, Kind: wire.Resources, ID: wire.NewID()}: true} {
		local := false
		err := primary.RouteRequest(t.Context(), alice, &wire.Request{Op: wire.OpCheckLost, Object: uri}, &wire.Response{}, func() error { local = true; return nil })
		if local != want {
			t.Errorf("answered locally: %t, want %t (%v)", local, want, err)
		}
	}
}

func newRoleIssuer(t *testing.T) (func(jointicket.Roles) ([]byte, error), channel.Trust) {
	chain, signer, err := channel.SelfSigned("example.org", time.Now().Add(-time.Hour), time.Now().Add(time.Hour))
	must.Succeed(t, err)
	trust := channel.Trust{Domain: "example.org", Roots: x509.NewCertPool()}
	trust.Roots.AddCert(must.Get(x509.ParseCertificate(chain[0]))(t))
	return func(roles jointicket.Roles) ([]byte, error) { return jointicket.IssueRoles(roles, chain, signer) }, trust
}

func TestPrimarySignsTheRolesOfTheSecondary(t *testing.T) {
	own, barrier := openLedger(t)
	other, _ := openLedger(t)
	issueOwn, trust := newRoleIssuer(t)
	issueOther, _ := newRoleIssuer(t)
	primary := &Primary{Ledger: own, Barrier: barrier, IssueRoles: issueOwn, Forward: func(ctx context.Context, c wire.Caller, r wire.Request) (*wire.Response, error) {
		ticket, err := keyring.Roles{Keyring: other.Keyring, IssueTicket: issueOther}.CertifyRoles(ctx, c, r.Object, r.Challenge)
		return &wire.Response{Ticket: ticket}, err
	}}
	user := func(id string) wire.Caller { return wire.Caller{User: id, Domain: own.Host} }
	uri := must.Get(other.Keyring.CreateResource(t.Context(), user("u_alice"), wire.NewResource{AuthIDs: []string{"u_bob"}}))(t).URI
	certify := func(id string) ([]byte, error) {
		var out wire.Response
		request := &wire.Request{Op: wire.OpCertifyRoles, Object: uri, Challenge: "challenge"}
		err := primary.RouteRequest(t.Context(), user(id), request, &out, func() error { return errForbidden })
		return out.Ticket, err
	}
	got := must.Get(jointicket.VerifyRoles(uri.String(), "challenge", must.Get(certify("u_bob"))(t), trust, time.Now()))(t)
	if !slices.Equal(got, []jointicket.Moderator{{Account: "u_alice@example.org"}}) {
		t.Errorf("moderators: %v", got)
	}
	if ticket, err := certify("u_carol"); err == nil || ticket != nil {
		t.Errorf("an outsider gets a ticket: %v", err)
	}
}
