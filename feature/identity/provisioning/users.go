package provisioning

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
	"github.com/sotto-edge/sotto/feature/identity/accounts"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/devices"
	"github.com/sotto-edge/sotto/feature/identity/input"
	"github.com/sotto-edge/sotto/feature/identity/providers"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/storage/store"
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
	getProvisioned          = core.Domain.Query(selectProvisioned + `u.account = ?`)
	provisionedByEmail      = core.Domain.Query(selectProvisioned + `a.email = ? AND u.directory = ?`)
	provisionedByExternalID = core.Domain.Query(selectProvisioned + `u.external_id = ? AND u.directory = ?`)
	provisionedByUserName   = core.Domain.Query(selectProvisioned + `u.user_name = ? AND u.directory = ?`)
	listProvisioned         = core.Domain.Query(selectProvisioned + `u.directory = ?`)

	putProvisioned = core.Domain.Query(`INSERT INTO id_directory_user (account, directory, external_id, user_name, status, suspended, linkable, attributes, created, modified)
		VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?) ON CONFLICT (account) DO UPDATE SET external_id = excluded.external_id, user_name = excluded.user_name,
		status = excluded.status, suspended = excluded.suspended, linkable = excluded.linkable, attributes = excluded.attributes, modified = excluded.modified,
		emails_indexed = 0`)
	clearSuspended = core.Domain.Query(`UPDATE id_directory_user SET suspended = FALSE WHERE account = ?`)
)

// provisionedUser is an account with its record in a directory.
type provisionedUser struct {
	account                         core.Account
	directory, externalID, userName string
	status, attributes              string
	suspended, linkable             bool
	created, modified               int64
}

func scanProvisioned(row store.Row) (u provisionedUser, err error) {
	var roles string
	a := &u.account
	err = row.Scan(&a.ID, &a.Organisation, &a.Email, &a.Name, &roles, &a.State, &u.directory, &u.externalID, &u.userName,
		&u.status, &u.suspended, &u.linkable, &u.attributes, &u.created, &u.modified)
	a.Roles = core.DecodeRoles(roles)
	return u, err
}

// findListedUsers runs a query by one attribute, and omits removed users.
func findListedUsers(tx *store.Tx, query store.Query, value, directory string) ([]provisionedUser, error) {
	found, err := store.All(tx, query, []any{value, directory}, scanProvisioned)
	return slices.DeleteFunc(found, func(u provisionedUser) bool { return u.status == removedFromDirectory }), err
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
	*provisioners
	directory directoryRow // of an import without a directory, only the organisation
	auditAs   core.Entry   // organisation, actor and device
	dryRun    bool         // nothing is written
	report    wire.ProvisioningReport

	mailDomain string // the last one found to be the organisation's
}

// provisioners creates a provisioner for each run or request, and holds what they all need.
type provisioners struct {
	core     *core.Core
	sessions *devices.Sessions
	wipes    *devices.Wipes
	codes    *accounts.Codes
}

func (p *provisioners) newProvisioner(d directoryRow) *provisioner {
	return &provisioner{provisioners: p, directory: d, auditAs: core.Entry{Organisation: d.organisation, Actor: d.id}}
}

// write runs a change, unless this is a dry run.
func (p *provisioner) write(change func() error) error {
	if p.dryRun {
		return nil
	}
	return change()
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
	return p.core.Record(tx, e)
}

func (p *provisioner) noteChange(counter *int, action string, change wire.ProvisioningChange) {
	change.Action = action
	if *counter++; len(p.report.Changes) < maxReportedChanges {
		p.report.Changes = append(p.report.Changes, change)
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
	if valid, err := input.ParseName(strings.Join(strings.Fields(name), " ")); err == nil {
		return valid // with the joiners that its script needs
	}
	local, _, _ := strings.Cut(email, "@")
	if name = cleanText(name, 64); strings.ContainsFunc(name, input.IsVisible) {
		return name
	}
	return cleanText(local, 64)
}

// chooseAddress returns the first candidate that belongs to the organisation.
func (p *provisioner) chooseAddress(tx *store.Tx, candidates ...string) (string, error) {
	reason := "there is no valid email address"
	for _, candidate := range candidates {
		email, domain, err := input.ParseEmail(candidate)
		if err != nil || strings.HasSuffix(domain, ".invalid") {
			continue
		}
		if domain == p.mailDomain {
			return email, nil
		}
		o, err := core.FindOrganisationByMail(tx, domain)
		if err == nil && o.Domain == p.directory.organisation {
			p.mailDomain = domain
			return email, nil
		} else if err != nil && !errors.Is(err, store.ErrNone) {
			return "", err
		}
		reason = domain + " is not a mail domain of the organization"
	}
	return "", core.BadRequest(errors.New(reason))
}

// findByAddress returns the account with an address, or a zero row. It takes the address from an
// account that SCIM has deleted, which must not cause a conflict (RFC 7644 §3.6).
func (p *provisioner) findByAddress(tx *store.Tx, email string) (core.Account, error) {
	a, err := core.FindAccountByEmail(tx, email)
	if errors.Is(err, store.ErrNone) {
		return core.Account{}, nil
	} else if err != nil || p.directory.Type != wire.DirectorySCIM || a.State == core.Active {
		return a, err
	}
	u, err := core.QueryOne(tx, provisionedByEmail, scanProvisioned, email, p.directory.id)
	if errors.Is(err, store.ErrNone) || err == nil && u.status != removedFromDirectory {
		return a, nil
	} else if err != nil {
		return a, err
	}
	if err := p.write(func() error { return accounts.RetainName(tx, a.ID) }); err != nil {
		return a, err
	}
	renamed := a
	renamed.Email = a.ID + accounts.ReleasedMailSuffix
	return core.Account{}, p.saveAccount(tx, a, renamed)
}

// checkAdoption decides whether the directory may take over an account for the user with a link value.
func (p *provisioner) checkAdoption(tx *store.Tx, a core.Account, linkValue string) error {
	linked, err := providers.IsPasswordlessLink(tx, a.ID, p.directory.SSOProvider, linkValue)
	if err != nil {
		return err
	}
	exists := func(reason string) error {
		return problem.New(http.StatusConflict, "an account with the address "+a.Email+" exists", reason)
	}
	switch u, err := core.QueryOne(tx, getProvisioned, scanProvisioned, a.ID); {
	case err != nil && !errors.Is(err, store.ErrNone):
		return err
	case a.Organisation != p.directory.organisation:
		return exists("it belongs to another organisation")
	case err == nil && u.directory != p.directory.id:
		return exists("it belongs to another directory")
	case err == nil && u.status == removedFromDirectory:
		return exists("it belongs to a removed user: delete it, or detach it if this is the same person")
	case err == nil && u.status != core.Active:
		return exists("it belongs to a disabled user of this directory: delete that user, there or in Sotto")
	case err == nil:
		return exists("it belongs to another user of this directory")
	case accounts.OutranksAdmin(a):
		return exists("a directory does not take over the account of an officer or an operator")
	case linked: // the same user's first sign-in created it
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
	u.account.Name = chooseName(cmp.Or(in.name, before.Name), u.account.Email)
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
		if err := p.wipes.Request(tx, u.account, "", p.directory.id); err != nil {
			return was, err
		}
	}
	return u, p.saveRecord(tx, was, &u, before.ID != "")
}

func (p *provisioner) linkValue(u provisionedUser) string {
	if p.directory.LinkBy == wire.LinkByUserName {
		return u.userName
	}
	return u.externalID
}

// resolveAccount sets u.account to a new, an adopted or the current account, with its new address.
// It returns the account as stored.
func (p *provisioner) resolveAccount(tx *store.Tx, u *provisionedUser, in sourceUser) (before core.Account, err error) {
	before = u.account
	var holder core.Account
	email, err := p.chooseAddress(tx, in.addresses...)
	if err == nil && email != before.Email {
		holder, err = p.findByAddress(tx, email)
	}
	if err == nil && holder.ID != "" && before.ID != "" {
		err = problem.New(http.StatusConflict, "another account has the address "+email, "")
	}
	switch {
	case before.ID != "" && in.status != core.Active && errors.As(err, new(*problem.Problem)):
		return before, nil // a bad address must not keep a leaver signed in
	case err != nil:
		return before, err
	case holder.ID != "":
		u.account = holder
		return holder, p.checkAdoption(tx, holder, p.linkValue(*u))
	case before.ID == "":
		u.account = p.newAccount()
	}
	u.account.Email = email
	return before, nil
}

func (p *provisioner) newAccount() core.Account {
	return core.Account{ID: id.New("u_"), Organisation: p.directory.organisation, Roles: policy.Roles{policy.Member}, State: core.Active}
}

// applyStatus sets the state of u.account. A directory enables only the accounts that it disabled.
func (p *provisioner) applyStatus(tx *store.Tx, u *provisionedUser, previous string) error {
	a := &u.account
	if u.status != core.Active && a.State == core.Active {
		if last, err := accounts.IsLastAdmin(tx, *a); err != nil {
			return err
		} else if last {
			return problem.New(http.StatusConflict, "the last administrator is not disabled", "appoint another administrator")
		}
		a.State, u.suspended = core.Disabled, true
	}
	if u.status != core.Active || previous == core.Active || !u.suspended {
		return nil
	}
	if p.directory.ViaAppliance && a.State != core.Active {
		if local, err := accounts.HasPassword(tx, a.ID); err != nil {
			return err
		} else if local {
			return problem.New(http.StatusForbidden, "SCIM through the appliance does not enable an account that has a password", "an administrator can enable it")
		}
	}
	a.State, u.suspended = core.Active, false
	return nil
}

// saveRecord stores the directory's record of a user, if it has changed.
func (p *provisioner) saveRecord(tx *store.Tx, was provisionedUser, u *provisionedUser, existed bool) error {
	now, event := store.Micros(p.core.Now()), "directory.user.change"
	if was.directory == "" {
		u.directory, u.linkable, u.created, event = p.directory.id, true, now, ""
		if existed {
			event = "directory.user.adopt"
			p.noteChange(&p.report.Updated, "adopt", wire.ProvisioningChange{Subject: u.account.Email, Name: u.account.Name})
		}
	} else if u.externalID == was.externalID && u.userName == was.userName && u.status == was.status && u.attributes == was.attributes && u.suspended == was.suspended {
		return nil
	}
	u.modified = now
	err := p.exec(tx, putProvisioned, u.account.ID, u.directory, u.externalID, u.userName, u.status, u.suspended, u.linkable, u.attributes, u.created, now)
	if err == nil && (u.status == removedFromDirectory) != (was.status == removedFromDirectory) {
		err = p.write(func() error { return p.sessions.AnnounceAccount(tx, u.account.ID) })
	}
	if err != nil || event == "" {
		return err
	}
	return p.audit(tx, event, fmt.Sprintf("%s: %s, externalId %q, userName %q", u.account.ID, u.status, u.externalID, u.userName))
}

// saveAccount creates an account if was is zero, and otherwise stores its changes.
func (p *provisioner) saveAccount(tx *store.Tx, was, a core.Account) error {
	now := store.Micros(p.core.Now())
	change := wire.ProvisioningChange{Subject: a.Email, Name: a.Name}
	if was.ID == "" || !slices.Equal(was.Roles, a.Roles) {
		change.Roles = strings.Join(a.Roles.Names(), " ")
	}
	if was.ID == "" {
		p.noteChange(&p.report.Created, "create", change)
		a.Created = now
		if err := p.write(func() error { return accounts.Insert(tx, a) }); err != nil {
			return err
		}
		if a.State != core.Active {
			if err := p.write(func() error { return p.sessions.AnnounceAccount(tx, a.ID) }); err != nil {
				return err
			}
		}
		return p.audit(tx, "account.create", a.ID+": "+a.Email+" "+a.Roles.String())
	}
	rolesChanged, event := !slices.Equal(was.Roles, a.Roles), "account.change"
	if rolesChanged || a.Email != was.Email || a.State != was.State && a.State == core.Disabled {
		var err error
		if change.RevokesCode, err = p.codes.HasResetCode(tx, was.Email); err != nil {
			return err
		} else if change.RevokesCode {
			p.report.CodesRevoked++
		}
	}
	switch {
	case a.State != was.State && a.State == core.Disabled:
		event = "account.disable"
		p.noteChange(&p.report.Disabled, "disable", change)
	case a.State != was.State:
		event = "account.enable"
		p.noteChange(&p.report.Enabled, "enable", change)
	case a.Email != was.Email || a.Name != was.Name || rolesChanged:
		p.noteChange(&p.report.Updated, "update", change)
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
		{a.Name != was.Name, func() error { return p.core.PublishRename(tx, a) }},
		{true, func() error { return accounts.Update(tx, a) }},
		{a.Email != was.Email, func() error { return accounts.UpdateEmail(tx, a) }},
		{a.Email != was.Email, func() error { return p.audit(tx, "account.email", a.ID+": "+was.Email+" to "+a.Email) }},
		{rolesChanged, func() error { return p.audit(tx, "account.roles", a.ID+": "+a.Roles.String()) }},
		{a.Email != was.Email || rolesChanged, func() error { return accounts.RevokeResetCodes(tx, was.Email) }},
		{event == "account.disable", func() error { return p.sessions.SignOutAll(tx, a.ID, "") }},
		{event == "account.enable", func() error { return core.RecordActivity(tx, a.ID, now) }}, // restarts the inactivity period
		{a.State != was.State || rolesChanged, func() error { return p.sessions.AnnounceRoles(tx, a) }},
	} {
		if step.needed {
			if err := step.run(); err != nil {
				return err
			}
		}
	}
	return p.audit(tx, event, a.ID)
}
