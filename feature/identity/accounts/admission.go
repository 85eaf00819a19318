package accounts

import (
	"errors"

	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// Admission is the permission to create an account.
type Admission struct {
	Organisation core.Organisation
	Roles        policy.Roles
	code         string // id of the invitation; empty: none was needed
}

// CheckAdmission decides whether an address may sign up with a code, which may be empty. It sets
// the organisation of e.
func (s *Codes) CheckAdmission(tx *store.Tx, email, domain, code string, e *core.Entry) (Admission, error) {
	var a Admission
	var err error
	if a.Organisation, err = core.FindOrganisationByMail(tx, domain); errors.Is(err, store.ErrNone) {
		return a, core.Refuse(*e, core.CauseCode, errCodeSpent())
	} else if err != nil {
		return a, err
	}
	e.Organisation = a.Organisation.Domain
	if claim := a.Organisation.Claim; claim != "" {
		if !s.verify(ClaimCode, claim, code) {
			return a, core.Refuse(*e, core.CauseCode, errCodeSpent())
		}
		a.Roles = policy.First()
		return a, nil
	}
	if code != "" {
		c, err := s.findValid(tx, invitationCode, email, code)
		// An invitation grants no roles in another organisation that has since acquired the mail domain.
		if errors.Is(err, store.ErrNone) || err == nil && c.Organisation != a.Organisation.Domain {
			return a, core.Refuse(*e, core.CauseCode, errCodeSpent())
		}
		a.Roles, a.code = c.roles, c.ID
		return a, err
	}
	p, err := core.ParsePolicy(a.Organisation.Policy)
	if err != nil {
		return a, err
	}
	if p.SignUp != policy.Open {
		return a, core.Refuse(*e, core.CauseCode, errCodeSpent())
	}
	a.Roles = policy.Roles{policy.Member}
	return a, nil
}

// Consume invalidates the claim code of the organisation and, if one was used, the invitations of the address.
func (a Admission) Consume(tx *store.Tx, email string) error {
	if _, err := tx.Exec(clearClaim, a.Organisation.Domain); err != nil || a.code == "" {
		return err
	}
	_, err := tx.Exec(dropCodesOfKind, email, invitationCode)
	return err
}
