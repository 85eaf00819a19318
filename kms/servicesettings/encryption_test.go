package servicesettings

import (
	"encoding/base64"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/decision"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/seal"
	"github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

var (
	selectStored = Domain.Query(`SELECT settings FROM ks_settings`)
	editApprover = Domain.Query(`UPDATE ks_settings SET agreed = 'mallory'`)
)

func TestSettingsAreSealed(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		const host, secret = "example.org", "quorvane-4417"
		ctx, barrier := t.Context(), seal.New(time.Now)
		newKeeper := func() seal.Keeper {
			keeper, _, err := seal.NewShares(2, 2)
			must.Succeed(t, err)
			return keeper
		}
		db, keeper := must.Get(store.Open(ctx, store.Config{Database: e.Fresh(t), Domains: append(keyring.Domains(), Domain)}))(t), newKeeper()
		must.Succeed(t, barrier.Init(ctx, db, keeper), barrier.Unseal(ctx, db, keeper))
		ring := must.Get(keyring.Open(keyring.Config{Host: host, Store: db, Barrier: barrier, Hurry: time.Minute}))(t)
		t.Cleanup(func() { must.Succeed(t, ring.Close(), db.Close()) })
		must.Succeed(t, ring.AddOfficer(ctx, "", "olga", "olga"), ring.AddOfficer(ctx, "", "otto", "otto"))
		r := Registry{decision.Ledger{Host: host, Keyring: ring, Store: db}, barrier, []Schema{{Service: "chat", Type: keyring.Interop, Fields: []Field{{Name: "key", Kind: Secret}}}}}
		setSecret := func() {
			for _, officer := range []string{"olga", "otto"} {
				must.Get(r.Set(ctx, officer, Change{Service: "chat", Values: Values{"key": secret}}))(t)
			}
		}

		setSecret()
		var stored string
		must.Succeed(t, db.View(ctx, func(tx *store.Tx) error { return tx.One(selectStored, nil, &stored) }))
		if strings.Contains(string(must.Get(base64.StdEncoding.DecodeString(stored))(t)), secret) {
			t.Error("the database has the secret")
		}
		uri, _ := wire.ParseURI("kms://" + host + "/keys/" + r.locateKey("chat").ID)
		if _, err := ring.Key(ctx, wire.Caller{User: "service settings", Domain: host}, uri); !errors.Is(err, wire.Refuse(wire.StatusForbidden, "")) {
			t.Errorf("fetching the key: %v", err)
		}

		must.Succeed(t, db.Update(ctx, func(tx *store.Tx) error { _, err := tx.Exec(editApprover); return err }))
		if values := must.Get(r.ReadApproved(ctx, keyring.Interop))(t); values != nil || !must.Get(r.List(ctx))(t)[0].Damaged {
			t.Errorf("an edited row gives %v", values)
		}
		setSecret()

		must.Get(ring.RotateKEK(ctx, "olga"))(t)
		must.Get(ring.RotateRoot(ctx, "olga"))(t)
		keeper = newKeeper()
		must.Succeed(t, ring.Reshare(ctx, "olga", keeper), barrier.Unseal(ctx, db, keeper)) // Unseal discards cached keys
		if values := must.Get(r.ReadApproved(ctx, keyring.Interop))(t); values["key"] != secret {
			t.Errorf("after the rotations: %v", values)
		}
		must.Succeed(t, barrier.Seal())
		if _, err := r.ReadApproved(ctx, keyring.Interop); !errors.Is(err, seal.ErrSealed) {
			t.Errorf("while sealed: %v", err)
		}
	})
}
