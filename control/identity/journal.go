package identity

import (
	"context"
	"errors"

	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/store"
)

// Cause is why something was refused: for the audit, never for a stranger.
type Cause string

// The causes of refusals that strangers are told alike.
const (
	CauseProof     Cause = "no proof of a key"
	CauseSignature Cause = "proof is not signed with its key"
	CauseTarget    Cause = "proof is for another request"
	CauseReplayed  Cause = "proof was seen before"
	CauseBody      Cause = "proof is for another body"
	CauseOpenWay   Cause = "secret on an open way"
	CauseHash      Cause = "proof is for another token"
	CauseToken     Cause = "token is not one, or not signed here"
	CauseExpired   Cause = "token has expired"
	CauseAudience  Cause = "token is for another audience"
	CauseKey       Cause = "token is of another key"
	CauseSignedOut Cause = "device was signed out"
	CauseDisabled  Cause = "account is disabled"
	CauseUnknown   Cause = "no such account"
	CausePassword  Cause = "wrong password"
	CauseLocked    Cause = "locked after too many tries"
	CauseSpent     Cause = "refresh token was spent: somebody has a copy"
	CauseRefresh   Cause = "refresh token is not one"
	CauseEnded     Cause = "session has lasted long enough"
	CauseIdle      Cause = "device was not used for too long"
	CauseCode      Cause = "code is not known, was used, or is too old"
	CauseRight     Cause = "without the right to"
)

// Outcomes of what is recorded.
const (
	done    = "done"
	refused = "refused"
)

// entry is what is recorded.
type entry struct {
	Organisation string // empty: of none that is known, so of the service's own
	Event        string
	Reason       Cause // of a refusal; empty: it was done
	Actor        string
	Device       string
	Object       string
}

// record writes a row in the transaction of what it is about.
func (s *Service) record(tx *store.Tx, e entry) error {
	outcome := done
	if e.Reason != "" {
		outcome = refused
	}
	if e.Organisation == "" {
		e.Organisation = s.cfg.Name
	}
	number, err := next(tx, "audit")
	if err != nil {
		return err
	}
	_, err = tx.Exec(addAudit, number, e.Organisation, store.Micros(s.cfg.Now()), e.Event, outcome, string(e.Reason), e.Actor, e.Device, e.Object)
	return err
}

// refusal is what somebody is told, and what is recorded.
type refusal struct {
	told  *problem.Problem
	entry entry
}

func (r *refusal) Error() string { return r.told.Detail + ": " + string(r.entry.Reason) }

func refuse(e entry, why Cause, told *problem.Problem) *refusal {
	e.Reason = why
	return &refusal{told, e}
}

// answer makes of an error what its sender hears. A refusal is recorded first.
func (s *Service) answer(ctx context.Context, err error) error {
	var r *refusal
	var told *problem.Problem
	switch {
	case err == nil:
		return nil
	case errors.As(err, &r):
		note, ok := s.refusals.Admit()
		if !ok {
			return r.told
		}
		r.entry.Reason += Cause(note)
		if err := s.update(ctx, func(tx *store.Tx) error { return s.record(tx, r.entry) }); err != nil {
			return s.answer(ctx, err)
		}
		return r.told
	case errors.As(err, &told):
		return told
	case errors.Is(err, store.ErrReused):
		return problem.New(409, "the Idempotency-Key was used for another request", "")
	case ctx.Err() != nil:
		return problem.New(503, "the request was cancelled or timed out", "")
	}
	s.cfg.Log.Error("identity: request failed", "err", err)
	return busy()
}
