package identity

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"net/http"
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/store"
)

const (
	flowLifetime = 10 * time.Minute
	// maxAnonymousFlows bounds the flows that anyone can begin. The oldest is evicted, so a flood
	// cannot block new sign-ins.
	maxAnonymousFlows = 100_000

	causeFlowUnknown Cause = "sign-in flow is unknown, finished or expired"
	causeFlowKey     Cause = "sign-in flow belongs to another device key"
)

var (
	insertFlow = Domain.Query(`INSERT INTO id_flow (digest, number, kind, thumbprint, organisation, account, device_name, state, expires) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)`)
	selectFlow = Domain.Query(`SELECT thumbprint, organisation, account, device_name, state, expires FROM id_flow WHERE digest = ? AND kind = ? AND expires > ?`)
	updateFlow = Domain.Query(`UPDATE id_flow SET organisation = ?, account = ?, state = ? WHERE digest = ?`)
	deleteFlow = Domain.Query(`DELETE FROM id_flow WHERE digest = ?`)

	evictFlows         = Domain.Query(`DELETE FROM id_flow WHERE account = '' AND number <= ?`)
	deleteExpiredFlows = Domain.Query(`DELETE FROM id_flow WHERE expires <= ?`)
	deleteAccountFlows = Domain.Query(`DELETE FROM id_flow WHERE account = ?`)
)

// flow is a sign-in that takes several requests, which may reach different instances.
type flow struct {
	id           string // the database holds only a keyed hash of it
	kind         string // the protocol; a flow cannot be loaded as another kind
	thumbprint   string // of the only device key that may continue the flow; empty: the ID suffices
	organisation string // empty until known
	account      string // empty until known; signing the account out everywhere deletes the flow
	deviceName   string
	expires      time.Time
}

// signInFlows stores flows with their encrypted state, and finishes sign-ins.
type signInFlows struct{ service *Service }

func errFlowExpired() *problem.Problem {
	return problem.Coded(http.StatusGone, wire.CodeFlowExpired, "the sign-in has expired or is already finished", "start the sign-in again")
}

func (s signInFlows) hashID(id string) string { return s.service.secrets.digest("flow", id) }

func (s signInFlows) wrapState(f flow, state any) (string, error) {
	encoded, err := json.Marshal(state)
	return s.service.secrets.wrap("flow "+f.kind, s.hashID(f.id), encoded), err
}

// begin stores a flow with a state that marshals to JSON. Unless they are set, the ID is 128 random
// bits and the flow expires after flowLifetime.
func (s signInFlows) begin(tx *store.Tx, f flow, state any) (flow, error) {
	if f.id == "" {
		f.id = rand.Text()
	}
	if f.expires.IsZero() {
		f.expires = s.service.cfg.Now().Add(flowLifetime)
	}
	wrapped, err := s.wrapState(f, state)
	if err != nil {
		return f, err
	}
	number, err := next(tx, "flow")
	if err != nil {
		return f, err
	}
	if _, err := tx.Exec(evictFlows, number-maxAnonymousFlows); err != nil {
		return f, err
	}
	_, err = tx.Exec(insertFlow, s.hashID(f.id), number, f.kind, f.thumbprint, f.organisation, f.account, f.deviceName, wrapped, store.Micros(f.expires))
	return f, err
}

// load returns a flow and decodes its state. An unknown or expired flow, or that of another device
// key, is a refusal of the event in e. It sets the organisation and actor of e.
func (s signInFlows) load(tx *store.Tx, kind, id, thumbprint string, state any, e *entry) (flow, error) {
	f, digest := flow{id: id, kind: kind}, s.hashID(id)
	var wrapped string
	var expires int64
	err := tx.One(selectFlow, []any{digest, kind, store.Micros(s.service.cfg.Now())}, &f.thumbprint, &f.organisation, &f.account, &f.deviceName, &wrapped, &expires)
	if errors.Is(err, store.ErrNone) {
		return flow{}, refuse(*e, causeFlowUnknown, errFlowExpired())
	} else if err != nil {
		return flow{}, err
	}
	f.expires, e.Organisation, e.Actor = store.Time(expires), f.organisation, f.account
	if f.thumbprint != "" && f.thumbprint != thumbprint {
		return flow{}, refuse(*e, causeFlowKey, errFlowExpired())
	}
	encoded, err := s.service.secrets.unwrap("flow "+kind, digest, wrapped)
	if err != nil {
		return flow{}, err
	}
	return f, json.Unmarshal(encoded, state)
}

// save replaces the organisation, account and state of a flow.
func (s signInFlows) save(tx *store.Tx, f flow, state any) error {
	wrapped, err := s.wrapState(f, state)
	if err == nil {
		_, err = tx.Exec(updateFlow, f.organisation, f.account, wrapped, s.hashID(f.id))
	}
	return err
}

// take loads and deletes a flow. A transaction that returns an error restores it.
func (s signInFlows) take(tx *store.Tx, kind, id, thumbprint string, state any, e *entry) (flow, error) {
	f, err := s.load(tx, kind, id, thumbprint, state, e)
	if err == nil {
		_, err = tx.Exec(deleteFlow, s.hashID(id))
	}
	return f, err
}

// authentication says that the holder of a device key has proved ownership of an account.
type authentication struct {
	account, thumbprint, deviceName string
	// multiFactor is set if the proof included a second factor, here or at an identity provider.
	multiFactor bool
}

// finish signs the device in, or begins the second-factor step if the account needs one. It refuses
// a deleted or disabled account and writes the audit record. Every sign-in of a person ends here.
func (s signInFlows) finish(tx *store.Tx, proof authentication) (wire.SignInStep, error) {
	e := entry{Event: "session.open", Actor: proof.account}
	a, err := accountOf(tx, proof.account)
	e.Organisation = a.organisation
	switch {
	case errors.Is(err, store.ErrNone):
		return wire.SignInStep{}, refuse(e, CauseUnknown, signInFailed())
	case err != nil:
		return wire.SignInStep{}, err
	case a.state != active:
		return wire.SignInStep{}, refuse(e, CauseDisabled, signInFailed())
	}
	if !proof.multiFactor {
		if step, err := factorSignIn(s).beginStep(tx, proof); err != nil || step != nil {
			return wire.SignInStep{SecondFactor: step}, err
		}
	}
	session, err := s.service.enrol(tx, a, proof.thumbprint, proof.deviceName, e)
	if err == nil && proof.multiFactor {
		err = assurance{multiFactor: true, confirmed: store.Micros(s.service.cfg.Now())}.write(tx, session.Device.ID)
	}
	return wire.SignInStep{Session: session}, err
}
