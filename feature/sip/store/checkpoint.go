package store

import (
	"context"
	"crypto/cipher"
	"encoding/json"
	"errors"
	"slices"
	"time"

	db "github.com/sotto-edge/sotto/internal/storage/store"
)

// ErrMoved means that another gateway has taken a call over, and writes or has written its CDR.
var ErrMoved = errors.New("sip store: the call has moved to another gateway")

// Values of Lease.State.
const (
	LeaseReady    = "ready"    // the owner can take calls over
	LeaseFull     = "full"     // it can take over only emergency calls
	LeaseBusy     = "busy"     // it can take over none
	LeaseReleased = "released" // it is stopping, and others may claim its calls at once
)

// Lease shows that the process of a gateway is alive. Each open Store is one owner.
type Lease struct {
	Owner     string
	RenewedAt time.Time // by the owner's clock
	State     string
}

// Checkpoint is what a gateway needs to resume a call. It is stored encrypted, until the CDR with the
// same ID replaces it.
type Checkpoint struct {
	ID        string
	Body      []byte // nil if the stored one could not be decrypted
	Emergency bool   // the call is claimed first, and whatever the limit
}

var (
	upsertLease = Domain.Query(`INSERT INTO sip_leases (owner, renewed_at, state) VALUES (?, ?, ?)
		ON CONFLICT (owner) DO UPDATE SET renewed_at = excluded.renewed_at, state = excluded.state`)
	selectLeases = Domain.Query(`SELECT owner, renewed_at, state FROM sip_leases WHERE owner <> ?`)
	selectLease  = Domain.Query(`SELECT renewed_at, state FROM sip_leases WHERE owner = ?`)
	deleteLease  = Domain.Query(`DELETE FROM sip_leases WHERE owner = ?`)

	upsertCheckpoint = Domain.Query(`INSERT INTO sip_checkpoints (id, owner, body, emergency) VALUES (?, ?, ?, ?)
		ON CONFLICT (id) DO UPDATE SET body = excluded.body, emergency = excluded.emergency
		WHERE sip_checkpoints.owner = excluded.owner`)
	selectCheckpoints     = Domain.Query(`SELECT id, body, emergency FROM sip_checkpoints WHERE owner = ? AND NOT emergency LIMIT ?`)
	selectEmergencyCalls  = Domain.Query(`SELECT id, body, emergency FROM sip_checkpoints WHERE owner = ? AND emergency`)
	selectCheckpoint      = Domain.Query(`SELECT id, body, emergency FROM sip_checkpoints WHERE owner = ? AND id = ?`)
	selectCheckpointIDs   = Domain.Query(`SELECT id FROM sip_checkpoints WHERE owner = ?`)
	selectCheckpointOwner = Domain.Query(`SELECT owner FROM sip_checkpoints WHERE id = ?`)
	claimCheckpoint       = Domain.Query(`UPDATE sip_checkpoints SET owner = ? WHERE id = ?`)
	deleteCheckpoint      = Domain.Query(`DELETE FROM sip_checkpoints WHERE id = ?`)
	selectCDRBody         = Domain.Query(`SELECT body FROM sip_cdrs WHERE id = ?`)
)

// Shared reports whether other gateways can use the database at the same time.
func (s *Store) Shared() bool { return s.shared }

// RenewLease renews this owner's lease and saves checkpoints. It skips calls that have a CDR or
// another owner.
func (s *Store) RenewLease(ctx context.Context, now time.Time, state string, changed []Checkpoint) error {
	return s.db.Update(ctx, func(tx *db.Tx) error {
		if _, err := tx.Exec(upsertLease, s.owner, db.Micros(now), state); err != nil {
			return err
		}
		for _, c := range changed {
			err := tx.One(selectCDRBody, []any{c.ID}, new(string))
			if errors.Is(err, db.ErrNone) {
				_, err = tx.Exec(upsertCheckpoint, c.ID, s.owner, s.aead.Seal(nil, nil, c.Body, labelCheckpoint(c.ID)), c.Emergency)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// ReadLeases returns the leases of the other owners, and the IDs of this owner's checkpoints.
// Those cost time for each call, so it reads them only on request.
func (s *Store) ReadLeases(ctx context.Context, withOwned bool) (others []Lease, owned []string, err error) {
	err = s.db.View(ctx, func(tx *db.Tx) (err error) {
		others, err = db.All(tx, selectLeases, []any{s.owner}, scanLease)
		if err != nil || !withOwned {
			return err
		}
		owned, err = db.All(tx, selectCheckpointIDs, []any{s.owner}, func(r db.Row) (id string, err error) {
			err = r.Scan(&id)
			return id, err
		})
		return err
	})
	return others, owned, err
}

func scanLease(r db.Row) (l Lease, err error) {
	var renewed int64
	err = r.Scan(&l.Owner, &renewed, &l.State)
	l.RenewedAt = db.Time(renewed)
	return l, err
}

// ClaimCheckpoints takes over all emergency calls of a lease and then up to limit others, unless the
// lease has changed since ReadLeases returned it. Each call goes to one owner, together with its other
// leg. The lease is deleted if it had fewer other calls than the limit.
func (s *Store) ClaimCheckpoints(ctx context.Context, from Lease, limit int) (claimed []Checkpoint, err error) {
	err = s.db.Update(ctx, func(tx *db.Tx) error {
		claimed = nil
		var renewed int64
		var state string
		switch err := tx.One(selectLease, []any{from.Owner}, &renewed, &state); {
		case errors.Is(err, db.ErrNone):
			return nil
		case err != nil:
			return err
		case state != from.State || state != LeaseReleased && renewed != db.Micros(from.RenewedAt):
			return nil
		}
		emergencies, err := readCheckpoints(tx, s.aead, selectEmergencyCalls, from.Owner)
		if err != nil {
			return err
		}
		others, err := readCheckpoints(tx, s.aead, selectCheckpoints, from.Owner, limit)
		if err != nil {
			return err
		}
		found, err := addPartners(tx, s.aead, from.Owner, slices.Concat(emergencies, others))
		if err != nil {
			return err
		}
		for _, c := range found {
			if _, err := tx.Exec(claimCheckpoint, s.owner, c.ID); err != nil {
				return err
			}
		}
		if claimed = found; len(others) < limit {
			_, err = tx.Exec(deleteLease, from.Owner)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return claimed, nil
}

// addPartners adds the checkpoints that the found ones name as pair.partner.
func addPartners(tx *db.Tx, aead cipher.AEAD, owner string, found []Checkpoint) ([]Checkpoint, error) {
	for _, c := range found {
		var body struct{ Pair struct{ Partner string } }
		_ = json.Unmarshal(c.Body, &body) // a damaged checkpoint has no partner
		if id := body.Pair.Partner; id != "" && !slices.ContainsFunc(found, func(o Checkpoint) bool { return o.ID == id }) {
			partner, err := readCheckpoints(tx, aead, selectCheckpoint, owner, id)
			if err != nil {
				return nil, err
			}
			found = append(found, partner...)
		}
	}
	return found, nil
}

func readCheckpoints(tx *db.Tx, aead cipher.AEAD, query db.Query, args ...any) ([]Checkpoint, error) {
	return db.All(tx, query, args, func(r db.Row) (c Checkpoint, err error) {
		var sealed []byte
		if err = r.Scan(&c.ID, &sealed, &c.Emergency); err == nil {
			c.Body, _ = aead.Open(nil, nil, sealed, labelCheckpoint(c.ID)) // one damaged row must not strand the others
		}
		return c, err
	})
}

// replaceCheckpoint deletes the checkpoint of a call whose CDR is being stored, or returns ErrMoved.
func replaceCheckpoint(tx *db.Tx, id, self string) error {
	var owner string
	switch err := tx.One(selectCheckpointOwner, []any{id}, &owner); {
	case errors.Is(err, db.ErrNone):
		return nil
	case err != nil:
		return err
	case owner != self:
		return ErrMoved
	}
	_, err := tx.Exec(deleteCheckpoint, id)
	return err
}

func labelCheckpoint(id string) []byte { return []byte("checkpoint\x00" + id) }
