package accounts

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const causeOtherDomain core.Cause = "address is not in a mail domain of the organization"

// Admission is the permission to create an account.
type Admission struct {
	Organisation core.Organisation
	Roles        policy.Roles
	code         string // id of the invitation; empty: none was needed
}

// CheckAdmission decides whether an address may sign up with a code, which may be empty. It sets
// the organisation of e.
func (s *Codes) CheckAdmission(tx *store.Tx, email, domain, code string, e *core.Entry) (Admission, error) {
	a, err := s.findAdmission(tx, email, domain, code, e)
	if _, refused := errors.AsType[*core.Refusal](err); refused && code != "" {
		return a, cmp.Or(s.checkClaimDomain(tx, domain, code, *e), err)
	}
	return a, err
}

// checkClaimDomain refuses a valid claim code with its own cause. Only its holder learns the mail domains.
func (s *Codes) checkClaimDomain(tx *store.Tx, domain, code string, e core.Entry) error {
	all, err := core.ListOrganisations(tx)
	i := slices.IndexFunc(all, func(o core.Organisation) bool { return s.verify(ClaimCode, o.Claim, code) })
	if err != nil || i < 0 {
		return err
	}
	e.Organisation = all[i].Domain
	domains, err := store.All(tx, mailOf, []any{e.Organisation}, core.ScanText)
	if err != nil {
		return err
	}
	return core.Refuse(e, causeOtherDomain, problem.Coded(http.StatusBadRequest, wire.CodeDomain,
		fmt.Sprintf("the code is for an address at %s, not at %s", strings.Join(domains, " or "), domain), "enter an address in that domain"))
}

func (s *Codes) findAdmission(tx *store.Tx, email, domain, code string, e *core.Entry) (a Admission, err error) {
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
