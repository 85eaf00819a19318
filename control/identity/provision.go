package identity

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/id"
	"github.com/sotto-edge/sotto/internal/store"
)

// removedFromDirectory is the status, besides active and disabled, of a user that a directory no
// longer lists. The account stays, disabled, because messages and keys refer to its ID.
const removedFromDirectory = "removed"

const (
	maxReportedChanges  = 100
	maxReportedProblems = 50

	selectProvisioned = `SELECT a.id, a.organisation, a.email, a.name, a.roles, a.state, u.directory, u.external_id, u.user_name,
		u.status, u.suspended, u.linkable, u.attributes, u.created, u.modified FROM id_directory_user u JOIN id_account a ON a.id = u.account WHERE `
)

var (
	getProvisioned          = Domain.Query(selectProvisioned + `u.account = ?`)
	provisionedByEmail      = Domain.Query(selectProvisioned + `a.email = ? AND u.directory = ?`)
	provisionedByExternalID = Domain.Query(selectProvisioned + `u.external_id = ? AND u.directory = ?`)
	provisionedByUserName   = Domain.Query(selectProvisioned + `u.user_name = ? AND u.directory = ?`)
	listProvisioned         = Domain.Query(selectProvisioned + `u.directory = ?`)

	putProvisioned = Domain.Query(`INSERT INTO id_directory_user (account, directory, external_id, user_name, status, suspended, linkable, attributes, created, modified)
		VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?) ON CONFLICT (account) DO UPDATE SET external_id = excluded.external_id, user_name = excluded.user_name,
		status = excluded.status, suspended = excluded.suspended, linkable = excluded.linkable, attributes = excluded.attributes, modified = excluded.modified`)
	countPasswordlessLinks = Domain.Query(`SELECT count(*) FROM id_link l JOIN id_provider p ON p.issuer = l.issuer AND p.organisation = l.organisation
		WHERE l.account = ? AND p.id = ? AND l.subject = ? AND NOT EXISTS (SELECT 1 FROM id_password WHERE account = l.account)`)
	clearSuspended  = Domain.Query(`UPDATE id_directory_user SET suspended = FALSE WHERE account = ?`)
	setAccountEmail = Domain.Query(`UPDATE id_account SET email = ? WHERE id = ?`)
)

// provisionedUser is an account with its record in a directory.
type provisionedUser struct {
	account                         accountRow
	directory, externalID, userName string
	status, attributes              string
	suspended, linkable             bool
	created, modified               int64
}

func scanProvisioned(row store.Row) (u provisionedUser, err error) {
	var roles string
	a := &u.account
	err = row.Scan(&a.id, &a.organisation, &a.email, &a.name, &roles, &a.state, &u.directory, &u.externalID, &u.userName,
		&u.status, &u.suspended, &u.linkable, &u.attributes, &u.created, &u.modified)
	a.roles = keptRoles(roles)
	return u, err
}

// findListedUsers runs a query by one attribute, and omits removed users.
func findListedUsers(tx *store.Tx, query store.Query, value, directory string) ([]provisionedUser, error) {
	found, err := store.All(tx, query, []any{value, directory}, scanProvisioned)
	return slices.DeleteFunc(found, func(u provisionedUser) bool { return u.status == removedFromDirectory }), err
}

// findProvisionedAccount returns the account to which a first sign-in through a provider may be
// linked, given the value of the provider's claim. It returns store.ErrNone unless exactly one matches.
func findProvisionedAccount(tx *store.Tx, provider, value string) (accountRow, error) {
	if provider == "" || value == "" || !isStorable(value) {
		return accountRow{}, store.ErrNone
	}
	all, err := store.All(tx, directoriesOfProvider, []any{provider}, scanDirectory)
	if err != nil {
		return accountRow{}, err
	}
	var matches []provisionedUser
	for _, d := range all {
		query, key := provisionedByExternalID, value
		if d.LinkBy == wire.LinkByUserName {
			query, key = provisionedByUserName, strings.ToLower(value)
		}
		found, err := findListedUsers(tx, query, key, d.id)
		if err != nil {
			return accountRow{}, err
		}
		matches = append(matches, found...)
	}
	if len(matches) != 1 || !matches[0].linkable {
		return accountRow{}, store.ErrNone
	}
	return accountOf(tx, matches[0].account.id)
}

// outranksAdmin reports whether an account has a role that administrators cannot grant. They
// configure directories, and so must not gain such an account through one.
func outranksAdmin(a accountRow) bool {
	return policy.Roles{policy.Admin}.MayGive(a.roles, nil) != ""
}

// sourceUser is a user as a directory describes it.
type sourceUser struct {
	externalID, userName, name string
	addresses                  []string // the first one in a mail domain of the organisation is used
	status, attributes         string
}

// provisioner applies the users and groups of one source, and counts the changes. Its methods return
// a *problem.Problem, before any write, for an entry that cannot be applied.
type provisioner struct {
	service   *Service
	directory directoryRow // of an import without a directory, only the organisation
	auditAs   entry        // organisation, actor and device
	dryRun    bool         // nothing is written
	report    wire.ProvisioningReport

	mailDomain string // the last one found to be the organisation's
}

func newProvisioner(s *Service, d directoryRow) *provisioner {
	return &provisioner{service: s, directory: d, auditAs: entry{Organisation: d.organisation, Actor: d.id}}
}

func (p *provisioner) exec(tx *store.Tx, query store.Query, args ...any) (err error) {
	if !p.dryRun {
		_, err = tx.Exec(query, args...)
	}
	return err
}

func (p *provisioner) audit(tx *store.Tx, event, object string) error {
	if p.dryRun {
		return nil
	}
	e := p.auditAs
	e.Event, e.Object = event, object
	return p.service.record(tx, e)
}

func (p *provisioner) noteChange(counter *int, action, subject string) {
	if *counter++; len(p.report.Changes) < maxReportedChanges {
		p.report.Changes = append(p.report.Changes, wire.ProvisioningChange{Action: action, Subject: subject})
	}
}

// noteProblem reports a *problem.Problem and returns nil. It returns any other error.
func (p *provisioner) noteProblem(row int, subject string, err error) error {
	var found *problem.Problem
	if !errors.As(err, &found) {
		return err
	}
	if p.report.ProblemCount++; len(p.report.Problems) < maxReportedProblems {
		p.report.Problems = append(p.report.Problems, wire.ProvisioningProblem{
			Row: row, Subject: cleanText(subject, 160), Message: cleanText(strings.TrimSuffix(found.Detail+"; "+found.Hint, "; "), 300),
		})
	}
	return nil
}

// cleanText returns at most limit printable characters of text, with single spaces.
func cleanText(text string, limit int) string {
	text = strings.Map(func(r rune) rune {
		if unicode.IsSpace(r) || unicode.IsPrint(r) {
			return r
		}
		return -1
	}, text)
	return strings.TrimSpace(fmt.Sprintf("%.*s", limit, strings.Join(strings.Fields(norm.NFC.String(text)), " ")))
}

// chooseName returns a valid account name: the given one, shortened, or the address's local part.
func chooseName(name, email string) string {
	local, _, _ := strings.Cut(email, "@")
	return cmp.Or(cleanText(name, 64), cleanText(local, 64))
}

// chooseAddress returns the first candidate that belongs to the organisation.
func (p *provisioner) chooseAddress(tx *store.Tx, candidates ...string) (string, error) {
	reason := "there is no valid email address"
	for _, candidate := range candidates {
		email, domain, err := address(candidate)
		if err != nil || strings.HasSuffix(domain, ".invalid") {
			continue
		}
		if domain == p.mailDomain {
			return email, nil
		}
		o, err := organisationByMail(tx, domain)
		if err == nil && o.domain == p.directory.organisation {
			p.mailDomain = domain
			return email, nil
		} else if err != nil && !errors.Is(err, store.ErrNone) {
			return "", err
		}
		reason = domain + " is not a mail domain of the organisation"
	}
	return "", bad(errors.New(reason))
}

// findByAddress returns the account with an address, or a zero row. It takes the address from an
// account that SCIM has deleted, which must not cause a conflict (RFC 7644 §3.6).
func (p *provisioner) findByAddress(tx *store.Tx, email string) (accountRow, error) {
	a, err := one(tx, accountByMail, scanAccount, email)
	if errors.Is(err, store.ErrNone) {
		return accountRow{}, nil
	} else if err != nil || p.directory.Type != wire.DirectorySCIM || a.state == active {
		return a, err
	}
	u, err := one(tx, provisionedByEmail, scanProvisioned, email, p.directory.id)
	if errors.Is(err, store.ErrNone) || err == nil && u.status != removedFromDirectory {
		return a, nil
	} else if err != nil {
		return a, err
	}
	renamed := a
	renamed.email = a.id + "@removed.invalid"
	return accountRow{}, p.saveAccount(tx, a, renamed)
}

// checkAdoption decides whether the directory may take over an account for the user with a link value.
func (p *provisioner) checkAdoption(tx *store.Tx, a accountRow, linkValue string) error {
	var links int
	if err := tx.One(countPasswordlessLinks, []any{a.id, p.directory.SSOProvider, linkValue}, &links); err != nil {
		return err
	}
	exists := func(reason string) error {
		return problem.New(http.StatusConflict, "an account with the address "+a.email+" exists", reason)
	}
	switch u, err := one(tx, getProvisioned, scanProvisioned, a.id); {
	case err != nil && !errors.Is(err, store.ErrNone):
		return err
	case a.organisation != p.directory.organisation:
		return exists("it belongs to another organisation")
	case err == nil && u.directory != p.directory.id:
		return exists("it belongs to another directory")
	case err == nil && u.status == removedFromDirectory:
		return exists("it belongs to a removed user: delete it, or detach it if this is the same person")
	case err == nil:
		return exists("it belongs to another user of this directory")
	case outranksAdmin(a):
		return exists("a directory does not take over the account of an officer or an operator")
	case links > 0: // the same user's first sign-in created it
	case p.directory.ViaAppliance:
		return exists("SCIM through the appliance does not take over accounts")
	case !p.directory.AdoptExisting:
		return exists("turn on adoptExisting to let the directory take it over")
	}
	return nil
}

// putUser makes an account agree with the directory. was is zero for a user that is new to it.
func (p *provisioner) putUser(tx *store.Tx, was provisionedUser, in sourceUser) (provisionedUser, error) {
	u := was
	u.externalID, u.userName, u.status, u.attributes = in.externalID, strings.ToLower(in.userName), in.status, in.attributes
	before, err := p.resolveAccount(tx, &u, in)
	if err != nil {
		return was, err
	}
	u.account.name = chooseName(cmp.Or(in.name, before.name), u.account.email)
	if err := p.applyStatus(tx, &u, was.status); err != nil {
		return was, err
	}
	// The appliance must not be able to point another person's first sign-in at an account.
	if p.directory.ViaAppliance && was.directory != "" && p.linkValue(u) != p.linkValue(was) {
		u.linkable = false
	}
	if err := p.saveAccount(tx, before, u.account); err != nil {
		return was, err
	}
	if u.status == removedFromDirectory && was.status != u.status && !p.dryRun {
		if err := requestWipes(tx, p.service, u.account, "", p.directory.id); err != nil {
			return was, err
		}
	}
	return u, p.saveRecord(tx, was, &u, before.id != "")
}

func (p *provisioner) linkValue(u provisionedUser) string {
	if p.directory.LinkBy == wire.LinkByUserName {
		return u.userName
	}
	return u.externalID
}

// resolveAccount sets u.account to a new, an adopted or the current account, with its new address.
// It returns the account as stored.
func (p *provisioner) resolveAccount(tx *store.Tx, u *provisionedUser, in sourceUser) (before accountRow, err error) {
	before = u.account
	var holder accountRow
	email, err := p.chooseAddress(tx, in.addresses...)
	if err == nil && email != before.email {
		holder, err = p.findByAddress(tx, email)
	}
	if err == nil && holder.id != "" && before.id != "" {
		err = problem.New(http.StatusConflict, "another account has the address "+email, "")
	}
	switch {
	case before.id != "" && in.status != active && errors.As(err, new(*problem.Problem)):
		return before, nil // a bad address must not keep a leaver signed in
	case err != nil:
		return before, err
	case holder.id != "":
		u.account = holder
		return holder, p.checkAdoption(tx, holder, p.linkValue(*u))
	case before.id == "":
		u.account = p.newAccount()
	}
	u.account.email = email
	return before, nil
}

func (p *provisioner) newAccount() accountRow {
	return accountRow{id: id.New("u_"), organisation: p.directory.organisation, roles: policy.Roles{policy.Member}, state: active}
}

// applyStatus sets the state of u.account. A directory enables only the accounts that it disabled.
func (p *provisioner) applyStatus(tx *store.Tx, u *provisionedUser, previous string) error {
	a := &u.account
	if u.status != active && a.state == active {
		var admins int64
		if slices.Contains(a.roles, policy.Admin) {
			if err := tx.One(activeAdmins, []any{a.organisation}, &admins); err != nil {
				return err
			} else if admins < 2 {
				return problem.New(http.StatusConflict, "the last administrator is not disabled", "appoint another administrator")
			}
		}
		a.state, u.suspended = disabled, true
	}
	if u.status != active || previous == active || !u.suspended {
		return nil
	}
	if p.directory.ViaAppliance && a.state != active {
		if _, err := one(tx, getPassword, scanText, a.id); err == nil {
			return problem.New(http.StatusForbidden, "SCIM through the appliance does not enable an account that has a password", "an administrator can enable it")
		} else if !errors.Is(err, store.ErrNone) {
			return err
		}
	}
	a.state, u.suspended = active, false
	return nil
}

// saveRecord stores the directory's record of a user, if it has changed.
func (p *provisioner) saveRecord(tx *store.Tx, was provisionedUser, u *provisionedUser, existed bool) error {
	now, event := store.Micros(p.service.cfg.Now()), "directory.user.change"
	if was.directory == "" {
		u.directory, u.linkable, u.created, event = p.directory.id, true, now, ""
		if existed {
			event = "directory.user.adopt"
			p.noteChange(&p.report.Updated, "adopt", u.account.email)
		}
	} else if u.externalID == was.externalID && u.userName == was.userName && u.status == was.status && u.attributes == was.attributes && u.suspended == was.suspended {
		return nil
	}
	u.modified = now
	err := p.exec(tx, putProvisioned, u.account.id, u.directory, u.externalID, u.userName, u.status, u.suspended, u.linkable, u.attributes, u.created, now)
	if err != nil || event == "" {
		return err
	}
	return p.audit(tx, event, fmt.Sprintf("%s: %s, externalId %q, userName %q", u.account.id, u.status, u.externalID, u.userName))
}

// saveAccount creates an account if was is zero, and otherwise stores its changes.
func (p *provisioner) saveAccount(tx *store.Tx, was, a accountRow) error {
	now := store.Micros(p.service.cfg.Now())
	if was.id == "" {
		p.noteChange(&p.report.Created, "create", a.email)
		if err := p.exec(tx, addAccount, a.id, a.organisation, a.email, a.name, keepRoles(a.roles), a.state, now, now); err != nil {
			return err
		}
		return p.audit(tx, "account.create", a.id+": "+a.email+" "+a.roles.String())
	}
	rolesChanged, event := !slices.Equal(was.roles, a.roles), "account.change"
	switch {
	case a.state != was.state && a.state == disabled:
		event = "account.disable"
		p.noteChange(&p.report.Disabled, "disable", a.email)
	case a.state != was.state:
		event = "account.enable"
		p.noteChange(&p.report.Enabled, "enable", a.email)
	case a.email != was.email || a.name != was.name || rolesChanged:
		p.noteChange(&p.report.Updated, "update", a.email)
	default:
		return nil
	}
	if p.dryRun {
		return nil
	}
	for _, step := range []struct {
		needed bool
		run    func() error
	}{
		{true, func() error { return p.exec(tx, setAccount, a.name, keepRoles(a.roles), a.state, a.id) }},
		{a.email != was.email, func() error { return p.exec(tx, setAccountEmail, a.email, a.id) }},
		{a.email != was.email, func() error { return p.audit(tx, "account.email", a.id+": "+was.email+" to "+a.email) }},
		{rolesChanged, func() error { return p.audit(tx, "account.roles", a.id+": "+a.roles.String()) }},
		{a.email != was.email || rolesChanged, func() error { return p.exec(tx, spendKind, was.email, resetCode) }},
		{event == "account.disable", func() error { return p.service.signOutAll(tx, a.id, "") }},
		{event == "account.enable", func() error { return p.exec(tx, seenAccount, now, a.id) }}, // restarts the inactivity period
		{a.state != was.state || rolesChanged, func() error { return announceRoles(tx, p.service, a) }},
	} {
		if step.needed {
			if err := step.run(); err != nil {
				return err
			}
		}
	}
	return p.audit(tx, event, a.id)
}
