package core

import (
	"context"
	"errors"

	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// Cause is the reason for a refusal. It is audited, and not disclosed to an unauthenticated client.
type Cause string

// The causes of refusals. Their texts are stored in the audit log.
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

// The outcomes of an audit record.
const (
	outcomeDone    = "done"
	outcomeRefused = "refused"
)

// Entry is a record of the audit log.
type Entry struct {
	Organisation string // empty: the first organisation
	Event        string
	Reason       Cause // empty unless the event was refused
	Actor        string
	Device       string
	Object       string
}

var addAudit = Domain.Query(`INSERT INTO id_audit (number, organisation, at, event, outcome, reason, actor, device, object) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)`)

// Record writes an audit record in the transaction of the change that it describes.
func (s *Core) Record(tx *store.Tx, e Entry) error {
	outcome := outcomeDone
	if e.Reason != "" {
		outcome = outcomeRefused
	}
	if e.Organisation == "" {
		e.Organisation = s.Name
	}
	number, err := IncrementCounter(tx, "audit")
	if err != nil {
		return err
	}
	_, err = tx.Exec(addAudit, number, e.Organisation, store.Micros(s.Now()), e.Event, outcome, string(e.Reason), e.Actor, e.Device, e.Object)
	return err
}

// Refusal is an error that is audited before the client receives Problem.
type Refusal struct {
	Problem *problem.Problem
	Entry   Entry
}

func (r *Refusal) Error() string { return r.Problem.Detail + ": " + string(r.Entry.Reason) }

// Refuse returns the refusal of the event in e.
func Refuse(e Entry, cause Cause, response *problem.Problem) *Refusal {
	e.Reason = cause
	return &Refusal{response, e}
}

// ReportError returns the error for the client. It first audits a refusal, within a rate limit, and
// logs an unexpected error. Do not call it inside a transaction.
func (s *Core) ReportError(ctx context.Context, err error) error {
	var r *Refusal
	var found *problem.Problem
	switch {
	case err == nil:
		return nil
	case errors.As(err, &r):
		note, ok := s.refusals.Admit(r.Entry.Actor)
		if !ok {
			return r.Problem
		}
		r.Entry.Reason += Cause(note)
		if err := s.Update(ctx, func(tx *store.Tx) error { return s.Record(tx, r.Entry) }); err != nil {
			return s.ReportError(ctx, err)
		}
		return r.Problem
	case errors.As(err, &found):
		return found
	case errors.Is(err, store.ErrReused):
		return problem.New(409, "the Idempotency-Key was used for another request", "")
	case ctx.Err() != nil:
		return problem.New(503, "the request was cancelled or timed out", "")
	}
	s.Log.Error("identity: request failed", "err", err)
	return Unavailable()
}
