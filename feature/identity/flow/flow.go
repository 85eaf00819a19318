// Package flow stores the state of sign-ins and authorizations that take several requests
// (id_flow).
package flow

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"net/http"
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/secrets"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	Lifetime = 10 * time.Minute
	// maxAnonymousFlows bounds the flows that anyone can begin. The oldest is evicted, so a flood
	// cannot block new sign-ins.
	maxAnonymousFlows = 100_000

	CauseUnknown  core.Cause = "sign-in flow is unknown, finished or expired"
	CauseOtherKey core.Cause = "sign-in flow belongs to another device key"
)

var (
	insertFlow = core.Domain.Query(`INSERT INTO id_flow (digest, number, kind, thumbprint, organisation, account, device_name, state, expires) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)`)
	selectFlow = core.Domain.Query(`SELECT thumbprint, organisation, account, device_name, state, expires FROM id_flow WHERE digest = ? AND kind = ? AND expires > ?`)
	updateFlow = core.Domain.Query(`UPDATE id_flow SET organisation = ?, account = ?, state = ? WHERE digest = ?`)
	deleteFlow = core.Domain.Query(`DELETE FROM id_flow WHERE digest = ?`)

	evictFlows         = core.Domain.Query(`DELETE FROM id_flow WHERE account = '' AND number <= ?`)
	deleteExpiredFlows = core.Domain.Query(`DELETE FROM id_flow WHERE expires <= ?`)
	deleteDeviceFlows  = core.Domain.Query(`DELETE FROM id_flow WHERE account = ? AND kind = ? AND thumbprint = ?`)
	deleteAccountFlows = core.Domain.Query(`DELETE FROM id_flow WHERE account = ?`)
)

// Flow is a sign-in that takes several requests, which may reach different instances.
type Flow struct {
	ID           string // the database holds only a keyed hash of it
	Kind         string // the protocol; a flow cannot be loaded as another kind
	Thumbprint   string // of the only device key that may continue the flow; empty: the ID suffices
	Organisation string // empty until known
	Account      string // empty until known; signing the account out everywhere deletes the flow
	DeviceName   string
	Expires      time.Time
}

// Store stores flows with their encrypted state.
type Store struct {
	core    *core.Core
	secrets secrets.Wrapper
}

// NewStore returns a Store.
func NewStore(core *core.Core, secrets secrets.Wrapper) *Store {
	return &Store{core: core, secrets: secrets}
}

// ErrExpired returns the problem for a flow that cannot be continued.
func ErrExpired() *problem.Problem {
	return problem.Coded(http.StatusGone, wire.CodeFlowExpired, "the sign-in has expired or is already finished", "start the sign-in again")
}

// HashID returns the keyed hash under which a flow is stored.
func (s *Store) HashID(id string) string { return s.secrets.Digest("flow", id) }

func (s *Store) wrapState(f Flow, state any) (string, error) {
	encoded, err := json.Marshal(state)
	return s.secrets.Wrap("flow "+f.Kind, s.HashID(f.ID), encoded), err
}

// Begin stores a flow with a state that marshals to JSON. Unless they are set, the ID is 128 random
// bits and the flow expires after Lifetime.
func (s *Store) Begin(tx *store.Tx, f Flow, state any) (Flow, error) {
	if f.ID == "" {
		f.ID = rand.Text()
	}
	if f.Expires.IsZero() {
		f.Expires = s.core.Now().Add(Lifetime)
	}
	wrapped, err := s.wrapState(f, state)
	if err != nil {
		return f, err
	}
	number, err := core.IncrementCounter(tx, "flow")
	if err != nil {
		return f, err
	}
	if _, err := tx.Exec(evictFlows, number-maxAnonymousFlows); err != nil {
		return f, err
	}
	_, err = tx.Exec(insertFlow, s.HashID(f.ID), number, f.Kind, f.Thumbprint, f.Organisation, f.Account, f.DeviceName, wrapped, store.Micros(f.Expires))
	return f, err
}

// Load returns a flow and decodes its state. An unknown or expired flow, or that of another device
// key, is a refusal of the event in e. It sets the organisation and actor of e.
func (s *Store) Load(tx *store.Tx, kind, id, thumbprint string, state any, e *core.Entry) (Flow, error) {
	f, digest := Flow{ID: id, Kind: kind}, s.HashID(id)
	var wrapped string
	var expires int64
	err := tx.One(selectFlow, []any{digest, kind, store.Micros(s.core.Now())}, &f.Thumbprint, &f.Organisation, &f.Account, &f.DeviceName, &wrapped, &expires)
	if errors.Is(err, store.ErrNone) {
		return Flow{}, core.Refuse(*e, CauseUnknown, ErrExpired())
	} else if err != nil {
		return Flow{}, err
	}
	f.Expires, e.Organisation, e.Actor = store.Time(expires), f.Organisation, f.Account
	if f.Thumbprint != "" && f.Thumbprint != thumbprint {
		return Flow{}, core.Refuse(*e, CauseOtherKey, ErrExpired())
	}
	encoded, err := s.secrets.Unwrap("flow "+kind, digest, wrapped)
	if err != nil {
		return Flow{}, err
	}
	return f, json.Unmarshal(encoded, state)
}

// Save replaces the organisation, account and state of a flow.
func (s *Store) Save(tx *store.Tx, f Flow, state any) error {
	wrapped, err := s.wrapState(f, state)
	if err == nil {
		_, err = tx.Exec(updateFlow, f.Organisation, f.Account, wrapped, s.HashID(f.ID))
	}
	return err
}

// Take loads and deletes a flow. A transaction that returns an error restores it.
func (s *Store) Take(tx *store.Tx, kind, id, thumbprint string, state any, e *core.Entry) (Flow, error) {
	f, err := s.Load(tx, kind, id, thumbprint, state, e)
	if err == nil {
		err = s.Delete(tx, id)
	}
	return f, err
}

// Delete deletes a flow, if it exists.
func (s *Store) Delete(tx *store.Tx, id string) error {
	_, err := tx.Exec(deleteFlow, s.HashID(id))
	return err
}

// DeleteOfDevice deletes the flows of one kind that a device key has begun for an account.
func DeleteOfDevice(tx *store.Tx, kind, account, thumbprint string) error {
	_, err := tx.Exec(deleteDeviceFlows, account, kind, thumbprint)
	return err
}

// DeleteOfAccount deletes all flows of an account.
func DeleteOfAccount(tx *store.Tx, account string) error {
	_, err := tx.Exec(deleteAccountFlows, account)
	return err
}

// DeleteExpired deletes the flows that have expired.
func DeleteExpired(tx *store.Tx, now time.Time) error {
	_, err := tx.Exec(deleteExpiredFlows, store.Micros(now))
	return err
}
