package store

import (
	"bytes"
	"errors"
	"slices"
	"testing"
	"time"

	db "github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

var selectCheckpointBody = Domain.Query(`SELECT body FROM sip_checkpoints WHERE id = ?`)

func TestCallHasOneOwnerAndOneCDR(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		ctx, database, now := t.Context(), e.Fresh(t), time.Now()
		first, second := openStore(t, database), openStore(t, database)
		secret := []byte("join token")
		calls := []Checkpoint{{ID: "a", Body: secret}, {ID: "b", Body: secret}}
		readLease := func() Lease {
			t.Helper()
			leases, _, err := second.ReadLeases(ctx, false)
			if err != nil || len(leases) != 1 {
				t.Fatalf("leases %+v, error %v", leases, err)
			}
			return leases[0]
		}
		wantOwned := func(s *Store, want ...string) {
			t.Helper()
			_, owned, err := s.ReadLeases(ctx, true)
			if slices.Sort(owned); err != nil || !slices.Equal(owned, want) {
				t.Fatalf("owned %v, error %v, want %v", owned, err, want)
			}
		}
		must.Succeed(t, first.RenewLease(ctx, now, LeaseReady, calls))
		var stored []byte
		must.Succeed(t, first.db.View(ctx, func(tx *db.Tx) error { return tx.One(selectCheckpointBody, []any{"a"}, &stored) }))
		if bytes.Contains(stored, secret) {
			t.Error("the checkpoint is stored in plaintext")
		}

		stale := readLease()
		must.Succeed(t, first.RenewLease(ctx, now.Add(time.Second), LeaseReady, nil))
		if claimed, err := second.ClaimCheckpoints(ctx, stale, 10); err != nil || len(claimed) != 0 {
			t.Fatalf("a renewed lease lost %v, error %v", claimed, err)
		}
		for range 2 {
			if claimed, err := second.ClaimCheckpoints(ctx, readLease(), 1); err != nil || len(claimed) != 1 || !bytes.Equal(claimed[0].Body, secret) {
				t.Fatalf("claimed %v, error %v", claimed, err)
			}
		}

		late, final := CDR{ID: "a", Gateway: "first", StartedAt: now}, CDR{ID: "a", Gateway: "second", StartedAt: now}
		for _, owned := range [][]string{{"a", "b"}, {"b"}} { // before and after the new owner's CDR
			must.Succeed(t, first.RenewLease(ctx, now, LeaseReady, calls))
			wantOwned(first)
			wantOwned(second, owned...)
			if err := first.AddCDR(ctx, late); !errors.Is(err, ErrMoved) {
				t.Errorf("the former owner's CDR: %v", err)
			}
			must.Succeed(t, second.AddCDR(ctx, final))
		}
		if page, _, err := first.CDRs(ctx, CDRFilter{}); err != nil || len(page) != 1 || page[0].Gateway != "second" {
			t.Errorf("CDRs %+v, error %v", page, err)
		}
	})
}

func TestEmergencyCallsAreClaimedFirstAndBeyondTheLimit(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		ctx, database := t.Context(), e.Fresh(t)
		first, second := openStore(t, database), openStore(t, database)
		save := func(calls ...Checkpoint) { must.Succeed(t, first.RenewLease(ctx, time.Now(), LeaseReleased, calls)) }
		claim := func(limit int) (ids []string) {
			for _, c := range must.Get(second.ClaimCheckpoints(ctx, Lease{Owner: first.owner, State: LeaseReleased}, limit))(t) {
				ids = append(ids, c.ID)
			}
			return ids
		}
		save(Checkpoint{ID: "a"}, Checkpoint{ID: "b"}, Checkpoint{ID: "caller"}, Checkpoint{ID: "psap"})
		save(Checkpoint{ID: "psap", Body: []byte(`{"pair":{"partner":"caller"}}`), Emergency: true})
		if got := claim(0); !slices.Equal(got, []string{"psap", "caller"}) {
			t.Errorf("without capacity: claimed %v", got)
		}
		save(Checkpoint{ID: "z", Emergency: true})
		if got := claim(1); len(got) != 2 || got[0] != "z" {
			t.Errorf("with capacity for one call: claimed %v", got)
		}
		if got := claim(2); len(got) != 1 {
			t.Errorf("the remaining call: claimed %v", got)
		}
	})
}
