package devices

import (
	"errors"
	"fmt"

	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/issuance"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// EndCredential ends a durable credential and the sessions that depend on it. The caller writes the
// audit record.
func (s *Sessions) EndCredential(tx *store.Tx, c issuance.Credential, cause grant.Cause) error {
	if err := issuance.End(tx, c, cause); err != nil {
		return err
	}
	if c.Ended = cause; c.Kind == grant.BotKey && c.IsRevoked() { // its holder may have added approvals and webhooks
		return s.SignOutAll(tx, c.ID, "")
	}
	open, err := issuance.ListSessions(tx, c.Kind, c.ID)
	for _, d := range open {
		if err == nil {
			err = s.SignOut(tx, d)
		}
	}
	return err
}

// reviewCredentials ends the credentials that an account could not issue now.
func (s *Sessions) reviewCredentials(tx *store.Tx, account string) error {
	a, err := core.FindAccount(tx, account)
	if err != nil && !errors.Is(err, store.ErrNone) {
		return err
	}
	active, cause := a.State == core.Active, grant.RoleLost
	if !active {
		cause = grant.AccountEnded
		if err := issuance.DeleteCodesFor(tx, account); err != nil {
			return err
		}
	}
	if !active || !a.Roles.May(policy.Accounts) { // in one statement, because an import issues a code for each user
		if _, err := issuance.DeleteCodesBy(tx, account); err != nil {
			return err
		}
	}
	return s.endCredentials(tx, account, cause, func(c issuance.Credential) bool { return c.Ended == "" && (!active || !c.IsAllowedFor(a)) })
}

// endCredentials ends the matching credentials of an issuer, and audits each.
func (s *Sessions) endCredentials(tx *store.Tx, account string, cause grant.Cause, matches func(issuance.Credential) bool) error {
	issued, err := issuance.ListDurable(tx, account)
	if err != nil {
		return err
	}
	for _, c := range issued {
		if !matches(c) {
			continue
		}
		if err := s.EndCredential(tx, c, cause); err != nil {
			return err
		}
		object := fmt.Sprintf("%s: %s of %s, %s", c.ID, c.Kind, account, string(cause))
		if err := s.core.Record(tx, core.Entry{Organisation: c.Organisation, Event: "grant.end", Actor: "policy", Object: object}); err != nil {
			return err
		}
	}
	return nil
}
