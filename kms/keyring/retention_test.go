package keyring_test

import (
	"errors"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestStartWithClockAheadDestroysNoKey(t *testing.T) {
	r, ctx := start(t, storetest.SQLite.Fresh(t), nil), t.Context()
	space := r.space(user("alice"), wire.NewResource{})
	asked := r.AskDeletion(ctx, "olga", space.URI, 7)
	if _, err := r.AgreeDeletion(ctx, "otto", space.URI); errors.Join(asked, err, r.Tidy(ctx)) != nil {
		t.Fatal(asked, err)
	}
	ahead, err := keyring.Open(keyring.Config{Host: host, Store: r.store, Barrier: r.barrier, Now: func() time.Time { return r.clock.Now().AddDate(0, 0, 400) }})
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(ahead.Tidy(ctx), ahead.Close(), r.CancelDeletion(ctx, "olga", space.URI)); err != nil {
		t.Fatalf("the deletion cannot be cancelled any more: %v", err)
	}
	r.key(user("alice"), space.Current)
}

// A clock that is up to 12 hours ahead brings a deletion forward, and one that is further ahead does
// not, as docs/operate/kms.md and docs/reference/storage.md both say.
func TestClockAheadWithinTolerance(t *testing.T) {
	for offset, destroyed := range map[time.Duration]bool{11 * time.Hour: true, 13 * time.Hour: false} {
		r, ctx := start(t, storetest.SQLite.Fresh(t), nil), t.Context()
		space := r.space(user("alice"), wire.NewResource{})
		must.Succeed(t, r.AskDeletion(ctx, "olga", space.URI, 7))
		must.Get(r.AgreeDeletion(ctx, "otto", space.URI))(t)
		r.clock.advance(7*24*time.Hour - time.Hour)
		must.Succeed(t, r.Tidy(ctx))
		ahead := must.Get(keyring.Open(keyring.Config{Host: host, Store: r.store, Barrier: r.barrier, Now: func() time.Time { return r.clock.Now().Add(offset) }}))(t)
		must.Succeed(t, errors.Join(ahead.Tidy(ctx), ahead.Close()))
		if err := r.CancelDeletion(ctx, "olga", space.URI); errors.Is(err, keyring.ErrDeletion) != destroyed {
			t.Errorf("%v ahead: canceling returned %v", offset, err)
		}
	}
}
