package access

import (
	"context"
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/control/adminaccess/tokentable"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// Names in the shared state.
const (
	currentSeedName = "access/seed" // the fingerprint of the seed in use
	// replacedSeedPrefix precedes the fingerprint of an earlier seed. The value is the revision that
	// revoked its grants.
	replacedSeedPrefix = "access/replaced-seed/"
)

var (
	revokeAll      = Domain.Query(markRevoked + `TRUE`)
	resumeRevision = Domain.Query(`UPDATE access_grant SET revoked = 0, revision = ? WHERE revision = ? AND kind <> 'admin-token'`)
)

// AdoptSeed records the appliance's seed. If it replaces another, every stored grant is revoked and the
// named admin tokens are deleted. isNew means that this start has generated the seed, which reveals a
// replacement in a database without a record, such as one from an earlier release.
//
// A node may start without its data directory by mistake, so the return of an earlier seed resumes its
// grants, other than admin tokens. The database must have sharedstate.Domain. It is a step of the start: see
// [store.Store.RunStep].
func (s *Grants) AdoptSeed(ctx context.Context, seed token.Seed, isNew bool) error {
	return s.cfg.Database.RunStep(ctx, func(ctx context.Context, db *store.Store) error { return s.recordSeed(ctx, db, seed, isNew) })
}

func (s *Grants) recordSeed(ctx context.Context, db *store.Store, seed token.Seed, isNew bool) error {
	fingerprint := fmt.Sprintf("%x", seed.Derive("seed fingerprint").Key())
	var revoked, resumed int64
	err := db.Update(ctx, func(tx *store.Tx) error {
		var previous string
		revoked, resumed = 0, 0
		found, err := sharedstate.Get(tx, currentSeedName, time.Now(), &previous)
		if err != nil || previous == fingerprint {
			return err
		}
		if found || isNew {
			if revoked, err = revokeSeed(tx, previous); err != nil {
				return err
			}
			if resumed, err = resumeSeed(tx, fingerprint); err != nil {
				return err
			}
		}
		return sharedstate.Put(tx, currentSeedName, fingerprint, time.Time{})
	})
	if err != nil {
		return fmt.Errorf("access: record the seed's fingerprint: %w", err)
	}
	if revoked+resumed > 0 {
		s.cfg.Log.Warn("the seed has changed, so the tokens and API keys of the previous one are revoked", "revoked", revoked, "resumed", resumed)
	}
	return s.refreshCache(ctx, db, true)
}

// revokeSeed revokes all grants, and returns their number. The fingerprint is empty if it is unknown.
func revokeSeed(tx *store.Tx, fingerprint string) (int64, error) {
	var revision int64
	if err := tx.One(incrementRevision, nil, &revision); err != nil {
		return 0, err
	}
	if fingerprint != "" {
		if err := sharedstate.Put(tx, replacedSeedPrefix+fingerprint, revision, time.Time{}); err != nil {
			return 0, err
		}
	}
	if err := tokentable.DeleteAll(tx); err != nil {
		return 0, err
	}
	return tx.Exec(revokeAll, store.Micros(time.Now()), revision)
}

// resumeSeed resumes the grants that revokeSeed has revoked for a fingerprint, and returns their number.
func resumeSeed(tx *store.Tx, fingerprint string) (int64, error) {
	var revokedAt, revision int64
	if found, err := sharedstate.Get(tx, replacedSeedPrefix+fingerprint, time.Now(), &revokedAt); err != nil || !found {
		return 0, err
	}
	if err := tx.One(incrementRevision, nil, &revision); err != nil {
		return 0, err
	}
	return tx.Exec(resumeRevision, revision, revokedAt)
}
