package signin

import (
	"errors"
	"net/http"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/devices"
	"github.com/sotto-edge/sotto/feature/identity/factors"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// Finisher turns a proof of ownership of an account into a session, whatever the method of the
// proof.
type Finisher struct {
	sessions   *devices.Sessions
	challenges *factors.Challenges
}

// NewFinisher returns a Finisher.
func NewFinisher(sessions *devices.Sessions, challenges *factors.Challenges) *Finisher {
	return &Finisher{sessions: sessions, challenges: challenges}
}

func errUnmanaged() *problem.Problem {
	return problem.Coded(http.StatusForbidden, "device_unmanaged", "the organization admits only managed devices", "sign in on a device that has its enrollment token")
}

// Finish signs the device in, or begins the second-factor step if the account needs one. It refuses
// a deleted or disabled account and writes the audit record. Every sign-in of a person ends here.
func (f *Finisher) Finish(tx *store.Tx, proof factors.Authentication) (wire.SignInStep, error) {
	e := core.Entry{Event: "session.open", Actor: proof.Account}
	a, err := core.FindAccount(tx, proof.Account)
	e.Organisation = a.Organisation
	switch {
	case errors.Is(err, store.ErrNone):
		return wire.SignInStep{}, core.Refuse(e, core.CauseUnknown, errSignInFailed())
	case err != nil:
		return wire.SignInStep{}, err
	case a.State != core.Active:
		return wire.SignInStep{}, core.Refuse(e, core.CauseDisabled, errSignInFailed())
	}
	if err := core.EnforceDevicePolicy(tx, a, core.Device{Thumbprint: proof.Thumbprint}, e, errUnmanaged); err != nil {
		return wire.SignInStep{}, err
	}
	if !proof.MultiFactor {
		if step, err := f.challenges.Begin(tx, proof); err != nil || step != nil {
			return wire.SignInStep{SecondFactor: step}, err
		}
	}
	session, err := f.sessions.Open(tx, a, proof.Thumbprint, proof.DeviceName, proof.Basis, proof.MultiFactor, proof.FromProvider, e)
	return wire.SignInStep{Session: session}, err
}
