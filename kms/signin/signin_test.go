package signin

import (
	"errors"
	"log/slog"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/confirmation"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/ops"
	"github.com/sotto-edge/sotto/kms/seal"
	"github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestMain(m *testing.M) { storetest.Main(m) }

func TestConfirmationsAcrossNodes(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		ctx, barrier := t.Context(), seal.New(time.Now)
		cfg := Config{Host: "example.org", Store: storetest.Open(t, e.Fresh(t), keyring.Domains()...), Log: slog.Default()}
		keeper, _, err := seal.NewShares(2, 2)
		must.Succeed(t, err, barrier.Init(ctx, cfg.Store, keeper))
		if sealed, _ := barrier.Sealed(); sealed {
			must.Succeed(t, barrier.Unseal(ctx, cfg.Store, keeper))
		}
		ring := must.Get(keyring.Open(keyring.Config{Host: cfg.Host, Store: cfg.Store, Barrier: barrier}))(t)
		t.Cleanup(func() { must.Succeed(t, ring.Close(), barrier.Seal()) })
		must.Succeed(t, ring.AddOfficer(ctx, "", "olga", "1"), ring.AddOfficer(ctx, "", "otto", "2"), ring.AddOfficer(ctx, "olga", "oren", "3"))
		cfg.Keyring = ring
		node, other := New(cfg), New(cfg)

		provider, link := confirmation.NewSharedCode(), confirmation.NewCode()
		signIn := func(want error) (code string) {
			t.Helper()
			b := confirmation.Basis{
				Code: confirmation.NewCode(), Link: link,
				Changes:  []confirmation.Change{confirmation.NewChange(confirmation.Link, time.Now(), link)},
				Provider: []confirmation.Change{confirmation.NewChange(confirmation.Provider, time.Now(), provider)},
			}
			if err := node.CheckSignIn(ctx, wire.Caller{User: "u_1"}, b.Encode()); !errors.Is(err, want) {
				t.Fatalf("got %v, want %v", err, want)
			}
			return b.Code
		}
		confirm := func(officer, account, code string) bool {
			return must.Get(other.Confirm(ctx, officer, ops.Confirmation{Account: account, Code: code}))(t).Confirmed
		}
		unconfirmed := wire.Refuse(wire.StatusUnconfirmed, "")
		for range maxWaitingPerAccount + 3 {
			signIn(unconfirmed)
		}
		if n := len(must.Get(other.ListWaiting(ctx))(t)); n != maxWaitingPerAccount {
			t.Errorf("%d sign-ins of one account are listed", n)
		}
		confirm("olga", "u_1", signIn(unconfirmed)) // not its link, because the provider is unconfirmed

		confirm("oren", "", provider)
		if _, err := other.Confirm(ctx, "olga", ops.Confirmation{Code: provider}); !errors.Is(err, keyring.ErrSame) {
			t.Errorf("an officer seconds her appointee: %v", err)
		}
		must.Succeed(t, ring.RemoveOfficer(ctx, "otto", "oren"))
		if confirm("otto", "", provider) || !confirm("olga", "", provider) {
			t.Error("want a confirmation by exactly two current officers")
		}
		confirm("olga", "u_1", signIn(unconfirmed))
		signIn(nil)
		if waiting := must.Get(other.ListWaiting(ctx))(t); len(waiting) > 0 {
			t.Errorf("still listed: %v", waiting)
		}
	})
}
