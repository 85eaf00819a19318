package core

import (
	"errors"
	"fmt"
	"strings"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// The columns that the scan functions read.
const (
	OrganisationColumns = `domain, name, created, claim, policy`
	AccountColumns      = `id, organisation, email, name, roles, state, created, last_active`
)

var (
	getOrganisation  = Domain.Query(`SELECT ` + OrganisationColumns + ` FROM id_organisation WHERE domain = ?`)
	allOrganisations = Domain.Query(`SELECT ` + OrganisationColumns + ` FROM id_organisation ORDER BY domain`)
	getMail          = Domain.Query(`SELECT organisation FROM id_mail WHERE domain = ?`)

	getAccount    = Domain.Query(`SELECT ` + AccountColumns + ` FROM id_account WHERE id = ?`)
	accountByMail = Domain.Query(`SELECT ` + AccountColumns + ` FROM id_account WHERE email = ?`)
	getBotOwner   = Domain.Query(`SELECT owner FROM id_bot WHERE account = ?`)
	seenAccount   = Domain.Query(`UPDATE id_account SET seen = ? WHERE id = ?`)
	setLastActive = Domain.Query(`UPDATE id_account SET seen = ?, last_active = ? WHERE id = ?`)
)

// Organisation is a row of id_organisation. Claim is the ID of the code for its first account, and
// empty once that exists.
type Organisation struct {
	Domain, Name, Claim, Policy string
	Created                     int64
}

func scanOrganisation(r store.Row) (o Organisation, err error) {
	err = r.Scan(&o.Domain, &o.Name, &o.Created, &o.Claim, &o.Policy)
	return o, err
}

// ParsePolicy decodes the stored policy of an organisation.
func ParsePolicy(text string) (policy.Policy, error) {
	p := policy.Default()
	if err := DecodeJSON(text, &p); err != nil {
		return p, fmt.Errorf("identity: decode stored policy: %w", err)
	}
	return p, nil
}

// FindOrganisation returns the organisation with a domain, or store.ErrNone.
func FindOrganisation(tx *store.Tx, domain string) (Organisation, error) {
	return QueryOne(tx, getOrganisation, scanOrganisation, domain)
}

// ListOrganisations returns all organisations, ordered by domain.
func ListOrganisations(tx *store.Tx) ([]Organisation, error) {
	return store.All(tx, allOrganisations, nil, scanOrganisation)
}

// FindMailDomainOwner returns the organisation that lists exactly this mail domain, or store.ErrNone.
func FindMailDomainOwner(tx *store.Tx, domain string) (string, error) {
	return QueryOne(tx, getMail, ScanText, domain)
}

// AnyDomain is the mail domain that matches every domain without an organisation.
const AnyDomain = "*"

// FindOrganisationByMail returns the organisation that a mail domain belongs to, or store.ErrNone.
func FindOrganisationByMail(tx *store.Tx, domain string) (Organisation, error) {
	for _, d := range []string{domain, AnyDomain} {
		if owner, err := FindMailDomainOwner(tx, d); err == nil {
			return FindOrganisation(tx, owner)
		} else if !errors.Is(err, store.ErrNone) {
			return Organisation{}, err
		}
	}
	return Organisation{}, store.ErrNone
}

const (
	// BotPrefix starts the ID of a bot. Other services recognize a bot by it.
	BotPrefix = "b_"
	// BotMailSuffix follows the organisation in the address of a bot (RFC 2606 §2).
	BotMailSuffix = ".bot.invalid"
	// ApplicationMailSuffix follows the organisation in the address of an application's user (RFC 2606 §2).
	ApplicationMailSuffix = ".app.invalid"
)

// States of an account.
const (
	Active   = "active"
	Disabled = "disabled"
)

// Account is a row of id_account. Times are in microseconds.
type Account struct {
	ID, Organisation, Email, Name, State string
	Roles                                policy.Roles
	Created                              int64
	LastActive                           int64 // when tokens were last issued; 0: never
}

// ScanAccount reads AccountColumns.
func ScanAccount(r store.Row) (a Account, err error) {
	var roles string
	err = r.Scan(&a.ID, &a.Organisation, &a.Email, &a.Name, &roles, &a.State, &a.Created, &a.LastActive)
	a.Roles = DecodeRoles(roles)
	return a, err
}

// DecodeRoles decodes stored roles. A role that this release does not know has no rights.
func DecodeRoles(text string) (out policy.Roles) {
	for _, name := range strings.Fields(text) {
		out = append(out, policy.Role(name))
	}
	return out
}

// FindAccount returns the account with an ID, or store.ErrNone.
func FindAccount(tx *store.Tx, id string) (Account, error) {
	return QueryOne(tx, getAccount, ScanAccount, id)
}

// ToPerson returns the account as its owner sees it.
func (a Account) ToPerson() wire.Person {
	return wire.Person{ID: a.ID, Name: a.Name, Email: a.Email, Roles: a.Roles.Names()}
}

// ToUser returns the account as administrators see it.
func (a Account) ToUser() wire.User {
	return wire.User{Person: a.ToPerson(), State: a.State, Created: store.Time(a.Created), Seen: DecodeTime(a.LastActive)}
}

// IsBot reports whether an account ID is that of a bot.
func IsBot(account string) bool { return strings.HasPrefix(account, BotPrefix) }

// FindAccountByEmail returns the account with a normalized address, or store.ErrNone.
func FindAccountByEmail(tx *store.Tx, email string) (Account, error) {
	return QueryOne(tx, accountByMail, ScanAccount, email)
}

// ResolvePrincipal returns the account whose groups and features apply to an account: itself, or the
// owner of a bot, who could otherwise evade the rules through it.
func ResolvePrincipal(tx *store.Tx, account string) (string, error) {
	if !IsBot(account) {
		return account, nil
	}
	return QueryOne(tx, getBotOwner, ScanText, account)
}

// RecordActivity restarts the period of inactivity after which an account is disabled.
func RecordActivity(tx *store.Tx, account string, now int64) error {
	_, err := tx.Exec(seenAccount, now, account)
	return err
}

// RecordTokenIssue stores when an account was last active, and restarts its period of inactivity.
func RecordTokenIssue(tx *store.Tx, account string, now int64) error {
	_, err := tx.Exec(setLastActive, now, now, account)
	return err
}
