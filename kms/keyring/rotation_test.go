package keyring_test

import (
	"errors"
	"testing"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/seal"
	"github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// failCommitsAfter makes SQLite refuse the COMMIT of each transaction with the given change, by
// violating a deferred constraint. The store reports that as it reports a full disk.
func (r *rig) failCommitsAfter(change string) {
	r.Helper()
	for _, statement := range []string{
		`CREATE TABLE fault (id TEXT PRIMARY KEY, parent TEXT REFERENCES fault (id) DEFERRABLE INITIALLY DEFERRED)`,
		`CREATE TRIGGER fail_commit AFTER ` + change + ` BEGIN INSERT INTO fault (parent) VALUES ('missing'); END`,
	} {
		must.Succeed(r.T, r.store.Update(r.Context(), func(tx *store.Tx) error {
			_, err := tx.Exec(store.NewDomain("fault", nil).Query(statement))
			return err
		}))
	}
}

func TestUncommittedRotationIsNeitherReportedNorAudited(t *testing.T) {
	for _, test := range []struct {
		event, change string
		rotate        func(r *rig) error
	}{
		{"kek.rotate", "INSERT ON seal_kek", func(r *rig) error {
			_, err := r.RotateKEK(r.Context(), "olga")
			return err
		}},
		{"root.rotate", "INSERT ON seal_root", func(r *rig) error {
			_, err := r.RotateRoot(r.Context(), "olga")
			return err
		}},
		{"root.reshare", "UPDATE ON seal_root", func(r *rig) error {
			keeper, _, err := seal.NewShares(2, 3)
			must.Succeed(r.T, err)
			return r.Reshare(r.Context(), "olga", keeper)
		}},
	} {
		t.Run(test.event, func(t *testing.T) {
			r := start(t, storetest.SQLite.Fresh(t), nil)
			must.Succeed(t, test.rotate(r))
			r.failCommitsAfter(test.change)
			if err := test.rotate(r); !errors.Is(err, store.ErrUnknown) {
				t.Errorf("got %v, want an unknown outcome", err)
			}
			if n := r.count(test.event, audit.Done, ""); n != 1 {
				t.Errorf("%d audit records of one committed rotation", n)
			}
			r.whole(t.Context())
		})
	}
}

func TestRotateAllResources(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r := start(t, e.Fresh(t), nil)
		spaces := make([]wire.Resource, 102) // more than a page
		for i := range spaces {
			spaces[i] = r.space(user("alice"), wire.NewResource{})
		}
		disabled := spaces[0].URI
		must.Succeed(t, r.AskDeletion(t.Context(), "olga", disabled, 7))
		must.Get(r.AgreeDeletion(t.Context(), "otto", disabled))(t)
		if n := must.Get(r.RotateAllResources(t.Context(), "olga"))(t); n != len(spaces) {
			t.Errorf("%d of %d resources were rotated", n, len(spaces))
		}
		must.Succeed(t, r.CancelDeletion(t.Context(), "olga", disabled))
		for _, space := range spaces {
			current := must.Get(r.Metadata(t.Context(), "olga", space.URI))(t).Current
			if r.key(user("alice"), current).Material.Equal(r.key(user("alice"), space.Current).Material) {
				t.Errorf("%s has its old key", space.URI)
			}
		}
		r.whole(t.Context())
	})
}
