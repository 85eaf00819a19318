package store

import (
	"errors"
	"strings"
	"testing"
	"time"

	db "github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestReplacedKeyOpensEverything(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		ctx, now := t.Context(), time.Now()
		old := Config{Database: e.Fresh(t), Dir: t.TempDir(), Key: [32]byte{1}}
		next := old
		next.Key = [32]byte{2}
		before := must.Get(Open(ctx, old))(t)
		must.Succeed(t,
			before.PutAccount(ctx, Account{Username: "desk", Password: "classified-desk"}),
			before.Bindings.Save(ctx, map[string][]Binding{"desk": {{Contact: "sip:desk@192.0.2.1"}}}),
			before.Peers.Publish(ctx, []string{"sip:192.0.2.2"}),
			before.RenewLease(ctx, now, LeaseReady, []Checkpoint{{ID: "call", Body: []byte("join token")}}),
			before.Spool.Add(CDR{ID: "spooled", StartedAt: now}))
		if before.Shared() {
			if err := ReplaceKey(ctx, next, old.Key); !errors.Is(err, ErrInUse) {
				t.Fatalf("while a gateway runs: %v", err)
			}
		}
		must.Succeed(t, before.RenewLease(ctx, now, LeaseReleased, nil))
		if err := ReplaceKey(ctx, next, [32]byte{3}); !errors.Is(err, ErrWrongKey) {
			t.Fatalf("with a wrong previous key: %v", err)
		}
		for range 2 {
			must.Succeed(t, ReplaceKey(ctx, next, [32]byte{3}, old.Key))
		}
		if err := before.PutAccount(ctx, Account{Username: "late", Password: "classified-late"}); !errors.Is(err, ErrWrongKey) {
			t.Errorf("a change by a gateway with the old key: %v", err)
		}
		must.Succeed(t, before.Close())
		if _, err := Open(ctx, old); !errors.Is(err, ErrWrongKey) {
			t.Errorf("with the old key: %v", err)
		}

		after := must.Get(Open(ctx, next))(t)
		defer after.Close()
		if account, _ := after.Snapshot().Account("desk"); account.Password != "classified-desk" {
			t.Errorf("account: %+v", account)
		}
		if peers := must.Get(after.Peers.Read(ctx, []string{before.owner}))(t); len(peers[0].URIs) != 1 {
			t.Errorf("peers: %+v", peers)
		}
		leases, _, err := after.ReadLeases(ctx, false)
		must.Succeed(t, err)
		if calls := must.Get(after.ClaimCheckpoints(ctx, leases[0], 10))(t); len(calls) != 1 || string(calls[0].Body) != "join token" {
			t.Errorf("checkpoints: %+v", calls)
		}
		if bindings, _, err := after.Bindings.ClaimOrphans(ctx, 10); err != nil || len(bindings["desk"]) != 1 {
			t.Errorf("bindings %+v, error %v", bindings, err)
		}
		if cdr, err := after.Spool.StoreOldest(ctx); err != nil || cdr.ID != "spooled" {
			t.Errorf("spooled CDR %+v, error %v", cdr, err)
		}
	})
}

func TestKeyReplacementAuthenticatesNoModifiedRow(t *testing.T) {
	ctx, database := t.Context(), storetest.SQLite.Fresh(t)
	s := openStore(t, database)
	must.Succeed(t, s.PutTrunk(ctx, Trunk{Name: "a", Address: "sip.example.net"}), s.db.Update(ctx, func(tx *db.Tx) error {
		_, err := tx.Exec(redirectTrunks)
		return err
	}))
	next := Config{Database: database, Dir: t.TempDir(), Key: [32]byte{2}}
	if err := ReplaceKey(ctx, next, [32]byte{1}); err == nil || !strings.Contains(err.Error(), "modified outside") {
		t.Errorf("with a modified row: %v", err)
	}
	if _, err := Open(ctx, next); !errors.Is(err, ErrWrongKey) {
		t.Errorf("with the new key, after the failure: %v", err)
	}
}
