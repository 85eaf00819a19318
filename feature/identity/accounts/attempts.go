package accounts

import (
	"context"
	"errors"
	"net/http"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/password"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// Attempt is a password that a user has typed.
type Attempt struct {
	Account  core.Account // zero for an unknown address
	Password string
	// KnownKey says that the device key has been signed in to the account before.
	KnownKey bool
	// Subject names the lockout that counts the attempt.
	Subject string
	// A refusal is audited as Entry, and answered with Wrong.
	Entry core.Entry
	Wrong *problem.Problem
}

// Authenticate checks a local or directory password, and counts the attempt. It returns an error, which
// the caller reports, unless the password is accepted.
func (s *Passwords) Authenticate(ctx context.Context, in Attempt) (Verdict, error) {
	verdict, err := s.checkAttempt(ctx, in)
	if errors.Is(err, password.ErrBusy) {
		return verdict, errHashersBusy()
	} else if err != nil {
		return verdict, err
	}
	// An expired password counts as a failure, because a server may report it for any guess.
	switch allowed, err := s.lockouts.Record(ctx, in.Subject, verdict.Cause == ""); {
	case err != nil:
		return verdict, err
	case !allowed:
		return verdict, core.Refuse(in.Entry, core.CauseLocked, in.Wrong)
	case verdict.Expired:
		return verdict, core.Refuse(in.Entry, verdict.Cause, problem.Coded(http.StatusForbidden, wire.CodePasswordExpired,
			"the password has expired or must be changed", "change it in the organization's directory"))
	case verdict.Cause != "":
		return verdict, core.Refuse(in.Entry, verdict.Cause, in.Wrong)
	}
	return verdict, nil
}

// checkAttempt computes a hash for every account, which also limits the rate of binds.
func (s *Passwords) checkAttempt(ctx context.Context, in Attempt) (Verdict, error) {
	sources, err := core.Read(ctx, s.core, func(tx *store.Tx) (PasswordSources, error) { return ReadPasswordSources(tx, in.Account) })
	if err != nil {
		return Verdict{}, err
	}
	switch matches, err := s.verifyLocal(ctx, in.Account.ID, in.Password, in.KnownKey); {
	case err != nil:
		return Verdict{}, err
	case in.Account.ID == "":
		return Verdict{Cause: core.CauseUnknown}, nil
	case matches && sources.Local:
		return Verdict{}, nil
	case !sources.Directory:
		return Verdict{Cause: core.CausePassword}, nil
	}
	// During a lockout, guesses must not reach the directory, where they would lock the user out too.
	if allowed, err := s.lockouts.Check(ctx, in.Subject); err != nil || !allowed {
		return Verdict{Cause: core.CauseLocked}, err
	}
	// The check outlives its request, so that a client that disconnects does not escape the count.
	verdict, err := s.directories.CheckPassword(context.WithoutCancel(ctx), in.Account.ID, in.Password, in.Entry)
	if err != nil && sources.Local { // an outage must not allow unlimited guesses of the local password
		_, countErr := s.lockouts.Record(ctx, in.Subject, false)
		err = errors.Join(err, countErr)
	}
	return verdict, err
}
