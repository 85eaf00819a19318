package pilot

import (
	"context"
	"path/filepath"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/kms/decision"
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
