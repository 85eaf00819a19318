package servicesettings

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/decision"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/seal"
	"github.com/sotto-edge/sotto/kms/wire"
)

const maxReasonBytes = 1000 // below the audit log's limit

//go:embed migrations/*.sql
var migrations embed.FS

// Domain is the table of this package. It needs those of the keyring.
var Domain = store.NewDomain("kms_settings", migrations)

var (
	// The request of an officer who has since been removed does not count.
	selectEntries = Domain.Query(`SELECT id, settings, asked, agreed FROM ks_settings s WHERE org = ? AND service = ?
		AND (agreed <> '' OR EXISTS (SELECT 1 FROM kr_officer o WHERE o.org = s.org AND o.name = s.asked AND o.removed = 0))`)
	deleteEntries = Domain.Query(`DELETE FROM ks_settings WHERE org = ? AND service = ?`)
	insertEntry   = Domain.Query(`INSERT INTO ks_settings (org, id, service, settings, asked, agreed) VALUES (?, ?, ?, ?, ?, ?)`)

	errNoRequest = wire.Refuse(wire.StatusBadRequest, "not_found: no such request; it may have been replaced")
)

// Entry is a version of a service's settings. It cannot be edited, so its ID stands for its values.
type Entry struct {
	ID     string `json:"id"`
	Values Values `json:"values"`
	Asked  string `json:"asked"`
	Agreed string `json:"agreed"`
}

// State has the settings of a service that are in effect, and those that await a second officer.
type State struct {
	Schema
	Active  *Entry `json:"active,omitempty"`
	Pending *Entry `json:"pending,omitempty"`
	Damaged bool   `json:"damaged,omitempty"` // the stored settings cannot be decrypted
	Version string `json:"version"`
}

// deriveVersion identifies both entries.
func (s *State) deriveVersion() string {
	var active, pending string
	if s.Active != nil {
		active = s.Active.ID
	}
	if s.Pending != nil {
		pending = s.Pending.ID
	}
	return active + "/" + pending
}

// Change is the input of SetCommand. Settings that it omits keep their approved values.
type Change struct {
	Service string `json:"service"`
	Values  Values `json:"values"`
	Version string `json:"version,omitempty"` // if set, the state must still have it
}

// Selection is the input of ApproveCommand and RemoveCommand.
type Selection struct {
	Service string `json:"service"`
	ID      string `json:"id,omitempty"` // of the pending entry
}

// Registry holds the settings of one organization. The states that it returns have no secrets.
type Registry struct {
	decision.Ledger
	Barrier *seal.Barrier
	Schemas []Schema
}

// List returns the state of each service.
func (r Registry) List(ctx context.Context) ([]State, error) {
	states := make([]State, len(r.Schemas))
	return states, r.Store.View(ctx, func(tx *store.Tx) (err error) {
		for i, schema := range r.Schemas {
			if states[i], err = r.readState(tx, schema); err != nil {
				return err
			}
			states[i].prepareResponse()
		}
		return nil
	})
}

// ReadApproved answers Fetch.
func (r Registry) ReadApproved(ctx context.Context, kind keyring.Service) (values Values, err error) {
	i := slices.IndexFunc(r.Schemas, func(s Schema) bool { return s.Type == kind })
	if i < 0 {
		return nil, nil
	}
	err = r.Store.View(ctx, func(tx *store.Tx) error {
		state, err := r.readState(tx, r.Schemas[i])
		if state.Active != nil {
			values = state.Active.Values
		} else if defaults, invalid := state.applyChanges(nil, nil); invalid == nil && !state.Damaged {
			values = defaults
		}
		return err
	})
	return values, err
}

// Set requests a change, or approves the pending one if that has the same result.
func (r Registry) Set(ctx context.Context, officer string, change Change) (State, error) {
	return r.editState(ctx, change.Service, func(tx *store.Tx, s *State) (audit.Entry, error) {
		if change.Version != "" && change.Version != s.deriveVersion() {
			return audit.Entry{}, wire.Refuse(wire.StatusConflict, "precondition_failed: the settings have changed since they were read")
		}
		var current Values
		if s.Active != nil {
			current = s.Active.Values
		}
		values, err := s.applyChanges(current, change.Values)
		switch {
		case err != nil:
			return audit.Entry{}, wire.Refuse(wire.StatusBadRequest, fmt.Sprintf("bad_settings: %.240v", err))
		case s.Active != nil && maps.Equal(values, current):
			return audit.Entry{}, nil
		case s.Pending != nil && maps.Equal(values, s.Pending.Values):
			return r.approvePending(tx, s, officer)
		}
		s.Pending = &Entry{ID: id.Secret(), Values: values, Asked: officer}
		single, err := r.HasSingleAdministrator(tx)
		if single {
			return s.activatePending(officer), err
		}
		return s.describeChange("settings.ask", officer, values), err
	})
}

// Approve adds the second officer's approval.
func (r Registry) Approve(ctx context.Context, officer string, in Selection) (State, error) {
	return r.editState(ctx, in.Service, func(tx *store.Tx, s *State) (audit.Entry, error) {
		if s.Pending == nil || s.Pending.ID != in.ID {
			return audit.Entry{}, errNoRequest
		}
		return r.approvePending(tx, s, officer)
	})
}

// Remove discards the pending entry with the ID, or without an ID all settings of the service.
func (r Registry) Remove(ctx context.Context, actor string, in Selection) (State, error) {
	return r.editState(ctx, in.Service, func(_ *store.Tx, s *State) (audit.Entry, error) {
		record := audit.Entry{Event: "settings.reject", Outcome: audit.Done, Actor: actor, Object: s.Service}
		if in.ID == "" {
			s.Active, record.Event = nil, "settings.remove"
		} else if s.Pending == nil || s.Pending.ID != in.ID {
			return record, errNoRequest
		}
		s.Pending = nil
		return record, nil
	})
}

func (r Registry) approvePending(tx *store.Tx, s *State, officer string) (audit.Entry, error) {
	if err := r.CheckIndependence(tx, s.Pending.Asked, officer); err != nil {
		return audit.Entry{}, err
	}
	return s.activatePending(officer), nil
}

func (r Registry) editState(ctx context.Context, service string, edit func(*store.Tx, *State) (audit.Entry, error)) (state State, err error) {
	i := slices.IndexFunc(r.Schemas, func(s Schema) bool { return s.Service == service })
	if i < 0 {
		return state, wire.Refuse(wire.StatusBadRequest, "not_found: no service of this name has settings; see `sotto kms settings list`")
	}
	err = r.Update(ctx, func(tx *store.Tx) (record audit.Entry, err error) {
		if state, err = r.readState(tx, r.Schemas[i]); err != nil {
			return record, err
		}
		if record, err = edit(tx, &state); err != nil {
			return record, err
		}
		state.Damaged = false
		return record, r.writeState(tx, state)
	})
	state.prepareResponse()
	return state, err
}

// readState treats damaged settings as missing, so that officers can enter them again.
func (r Registry) readState(tx *store.Tx, schema Schema) (State, error) {
	type storedEntry struct {
		Entry
		ciphertext string
	}
	state := State{Schema: schema}
	rows, err := store.All(tx, selectEntries, []any{r.Host, schema.Service}, func(row store.Row) (e storedEntry, err error) {
		err = row.Scan(&e.ID, &e.ciphertext, &e.Asked, &e.Agreed)
		return e, err
	})
	if err != nil || len(rows) == 0 {
		return state, err
	}
	aead, err := r.loadKey(tx, schema.Service)
	for _, e := range rows {
		if err == nil {
			err = e.decryptValues(aead, e.ciphertext)
		}
		if e.Agreed == "" {
			state.Pending = &e.Entry
		} else {
			state.Active = &e.Entry
		}
	}
	if errors.Is(err, seal.ErrDamaged) {
		return State{Schema: schema, Damaged: true}, nil
	}
	return state, err
}

func (r Registry) writeState(tx *store.Tx, s State) error {
	if _, err := tx.Exec(deleteEntries, r.Host, s.Service); err != nil {
		return err
	}
	aead, err := r.replaceKey(tx, s.Service)
	if err != nil {
		return err
	}
	for _, e := range s.listEntries() {
		settings, err := e.encryptValues(aead)
		if err != nil {
			return err
		}
		if _, err := tx.Exec(insertEntry, r.Host, e.ID, s.Service, settings, e.Asked, e.Agreed); err != nil {
			return err
		}
	}
	return nil
}

func (s *State) listEntries() []*Entry {
	return slices.DeleteFunc([]*Entry{s.Active, s.Pending}, func(e *Entry) bool { return e == nil })
}

func (s *State) prepareResponse() {
	s.Version = s.deriveVersion()
	for _, e := range s.listEntries() {
		e.Values = s.maskSecrets(e.Values)
	}
}

func (s *State) activatePending(officer string) audit.Entry {
	s.Active, s.Pending = s.Pending, nil
	s.Active.Agreed = officer
	return s.describeChange("settings.set", officer, s.Active.Values)
}

func (s *State) describeChange(event, actor string, values Values) audit.Entry {
	reason := strings.Join(s.formatValues(values), " ")
	return audit.Entry{Event: event, Outcome: audit.Done, Actor: actor, Object: s.Service, Reason: reason[:min(len(reason), maxReasonBytes)]}
}
