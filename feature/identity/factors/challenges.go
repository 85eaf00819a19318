package factors

import (
	"context"
	"errors"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/accounts"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/flow"
	"github.com/sotto-edge/sotto/feature/identity/input"
	"github.com/sotto-edge/sotto/feature/identity/passkey"
	"github.com/sotto-edge/sotto/feature/identity/provenance"
	"github.com/sotto-edge/sotto/internal/auth/confirmation"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	// factorFlow has an account if the first factor is proved, and none in a passwordless sign-in.
	factorFlow = "factor"

	causeEnrolledMeanwhile core.Cause = "account has enrolled a factor since the sign-in began"
)

// Authentication says that the holder of a device key has proved ownership of an account.
type Authentication struct {
	Account, Thumbprint, DeviceName string
	// MultiFactor is set if the proof included a second factor, here or at an identity provider.
	MultiFactor bool
	// FromProvider is set if the first factor was a single sign-on.
	FromProvider bool
	// Basis is that of the first factor, from package provenance.
	Basis confirmation.Basis
}

// Challenges runs the steps of a sign-in that verify or enroll a second factor, or use a passkey
// alone.
type Challenges struct {
	core             *core.Core
	flows            *flow.Store
	store            *Store
	checkLocalSignIn func(*store.Tx, core.Account, core.Entry) error
}

// NewChallenges returns the second-factor steps. checkLocalSignIn may refuse a passwordless sign-in.
func NewChallenges(core *core.Core, flows *flow.Store, store *Store, checkLocalSignIn func(*store.Tx, core.Account, core.Entry) error) *Challenges {
	return &Challenges{core: core, flows: flows, store: store, checkLocalSignIn: checkLocalSignIn}
}

// RunStep runs a transaction, which commits on success and on a countedRefusal.
func RunStep[T any](ctx context.Context, s *core.Core, step func(*store.Tx) (T, error)) (out T, err error) {
	var counted countedRefusal
	// A client that disconnects must not escape the count.
	err = s.Update(context.WithoutCancel(ctx), func(tx *store.Tx) (err error) {
		counted = countedRefusal{}
		if out, err = step(tx); errors.As(err, &counted) {
			return nil
		}
		return err
	})
	if err == nil && counted.Refusal != nil {
		err = counted.Refusal
	}
	return out, s.ReportError(ctx, err)
}

// Begin begins the second-factor step. It returns nil if the account needs none.
func (f *Challenges) Begin(tx *store.Tx, proof Authentication) (*wire.SecondFactorStep, error) {
	set, err := f.store.load(tx, proof.Account)
	if err != nil {
		return nil, err
	}
	step := &wire.SecondFactorStep{Enroll: len(set.rows) == 0}
	for _, kind := range []string{wire.MethodTOTP, wire.MethodPasskey} {
		if _, enrolled := set.findKind(kind); enrolled || step.Enroll {
			step.Methods = append(step.Methods, kind)
		}
	}
	if !step.Enroll {
		step.Methods = append(step.Methods, wire.MethodRecovery)
	} else if err := f.store.grace.checkSignIn(tx, set.account); err != nil {
		return nil, err
	} else if required, err := set.isRequired(); err != nil || !required {
		return nil, err
	}
	begun, err := f.flows.Begin(tx, flow.Flow{
		Kind: factorFlow, Thumbprint: proof.Thumbprint, Organisation: set.account.Organisation, Account: proof.Account, DeviceName: proof.DeviceName,
	}, factorState{Enroll: step.Enroll, Basis: proof.Basis, FromProvider: proof.FromProvider})
	if err != nil {
		return nil, err
	}
	step.Flow = begun.ID
	// Without a following session.open, this record shows that the password is known to someone else.
	return step, f.core.Record(tx, core.Entry{Organisation: set.account.Organisation, Event: "factor.challenge", Actor: proof.Account, Object: proof.DeviceName})
}

// loadFlowFactors returns the factors of a flow's account. The permission to enroll ends when the
// account has a factor.
func (f *Challenges) loadFlowFactors(tx *store.Tx, current flow.Flow, state factorState, e core.Entry) (factorSet, error) {
	set, err := f.store.load(tx, current.Account)
	switch {
	case errors.Is(err, store.ErrNone):
		return set, core.Refuse(e, core.CauseUnknown, flow.ErrExpired())
	case err == nil && state.Enroll && len(set.rows) > 0:
		return set, core.Refuse(e, causeEnrolledMeanwhile, flow.ErrExpired())
	}
	return set, err
}

// updateFlow lets change modify the state of a second-factor step.
func (f *Challenges) updateFlow(tx *store.Tx, thumbprint, id string, change func(factorSet, *factorState) error) error {
	e, state := core.Entry{Event: "factor.verify"}, factorState{}
	current, err := f.flows.Load(tx, factorFlow, id, thumbprint, &state, &e)
	if err != nil {
		return err
	}
	set, err := f.loadFlowFactors(tx, current, state, e)
	if err != nil {
		return err
	}
	if err := change(set, &state); err != nil {
		return err
	}
	return f.flows.Save(tx, current, state)
}

// OfferTOTP returns the TOTP key that the account of a flow can enroll.
func (f *Challenges) OfferTOTP(tx *store.Tx, thumbprint, id string) (out wire.TOTPEnrollment, err error) {
	err = f.updateFlow(tx, thumbprint, id, func(set factorSet, state *factorState) (err error) {
		if !state.Enroll {
			return core.BadRequest(errors.New("the account has a second factor; sign in with it to add another"))
		}
		out, err = enrollment{set, state}.offerTOTP()
		return err
	})
	out.Flow = id
	return out, err
}

// OfferPasskey returns the WebAuthn options with which the account of a flow enrolls or uses a
// passkey.
func (f *Challenges) OfferPasskey(tx *store.Tx, thumbprint string, in wire.PasskeyRequest) (out wire.PasskeyOptions, err error) {
	err = f.updateFlow(tx, thumbprint, in.Flow, func(set factorSet, state *factorState) (err error) {
		if state.Enroll {
			out, err = enrollment{set, state}.offerPasskey(in.Origin)
			return err
		}
		user := set.passkeyUser()
		state.Ceremony, out.Get, err = passkey.BeginAssertion(in.Origin, &user)
		return explainPasskeyError(err)
	})
	out.Flow = in.Flow
	return out, err
}

// BeginPasswordless begins a sign-in with a passkey alone.
func (f *Challenges) BeginPasswordless(tx *store.Tx, thumbprint string, in wire.PasskeyRequest) (out wire.PasskeyOptions, err error) {
	name, err := input.ParseDeviceName(in.DeviceName)
	if err != nil {
		return out, core.BadRequest(err)
	}
	var state factorState
	if state.Ceremony, out.Get, err = passkey.BeginAssertion(in.Origin, nil); err != nil {
		return out, explainPasskeyError(err)
	}
	begun, err := f.flows.Begin(tx, flow.Flow{Kind: factorFlow, Thumbprint: thumbprint, DeviceName: name}, state)
	out.Flow = begun.ID
	return out, err
}

func checkFactorResponse(in wire.FactorResponse) error {
	if (in.Code == "") == (len(in.Credential) == 0) {
		return core.BadRequest(errors.New("send either code or credential"))
	}
	return nil
}

// Complete verifies or enrolls a factor, and ends the flow. It returns recovery codes if this is
// the account's first factor. After a refusal the flow stays open.
func (f *Challenges) Complete(tx *store.Tx, thumbprint string, in wire.FactorResponse) (out Authentication, recoveryCodes []string, err error) {
	if err := checkFactorResponse(in); err != nil {
		return out, nil, err
	}
	e, state := core.Entry{Event: "factor.verify"}, factorState{}
	current, err := f.flows.Load(tx, factorFlow, in.Flow, thumbprint, &state, &e)
	if err != nil {
		return out, nil, err
	}
	if current.Account == "" {
		if current.Account, err = f.findPasskeyOwner(tx, in.Credential, &state, &e); err != nil {
			return out, nil, err
		}
	}
	set, err := f.loadFlowFactors(tx, current, state, e)
	if err != nil {
		return out, nil, err
	}

	if state.Enroll {
		recoveryCodes, err = enrollment{set, &state}.complete(in, e)
	} else {
		err = f.verify(set, state, in, e)
	}
	if err != nil {
		return out, nil, err
	}
	if err := f.flows.Delete(tx, in.Flow); err != nil {
		return out, nil, err
	}
	return Authentication{Account: current.Account, Thumbprint: thumbprint, DeviceName: current.DeviceName, MultiFactor: true, Basis: state.Basis, FromProvider: state.FromProvider}, recoveryCodes, nil
}

func (f *Challenges) verify(set factorSet, state factorState, in wire.FactorResponse, e core.Entry) (err error) {
	if in.Code != "" {
		e.Object, err = set.verifyCode(in.Code, e)
	} else {
		e.Object, err = wire.MethodPasskey, set.verifyPasskey(state.Ceremony, in.Credential, e)
	}
	if err != nil {
		return err
	}
	return f.core.Record(set.tx, e)
}

// findPasskeyOwner returns the account that an unverified assertion names. A passkey stands in for
// the password only, so it does not bypass the identity provider of an account that has none.
func (f *Challenges) findPasskeyOwner(tx *store.Tx, response []byte, state *factorState, e *core.Entry) (string, error) {
	credentialID, err := passkey.ReadCredentialID(response)
	if err != nil {
		return "", refusePasskey(*e, err)
	}
	account, err := core.QueryOne(tx, selectFactorOwner, core.ScanText, derivePasskeyID(credentialID))
	if errors.Is(err, store.ErrNone) {
		return "", refusePasskey(*e, errors.New("the credential is not registered"))
	} else if err != nil {
		return "", err
	}
	if state.Basis, err = provenance.UsePasskey(tx, derivePasskeyID(credentialID)); err != nil {
		return "", err
	}
	a, err := core.FindAccount(tx, account)
	if err != nil {
		return "", err
	}
	e.Organisation, e.Actor = a.Organisation, a.ID
	if err := f.checkLocalSignIn(tx, a, *e); err != nil {
		return "", err
	}
	if local, err := accounts.AcceptsPassword(tx, a); err != nil || local {
		return account, err
	}
	return "", refusePasskey(*e, errors.New("the account has no local sign-in"))
}
