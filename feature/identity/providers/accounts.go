package providers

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
	"github.com/sotto-edge/sotto/feature/identity/accounts"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/devices"
	"github.com/sotto-edge/sotto/feature/identity/factors"
	"github.com/sotto-edge/sotto/feature/identity/flow"
	"github.com/sotto-edge/sotto/feature/identity/groups"
	"github.com/sotto-edge/sotto/feature/identity/input"
	"github.com/sotto-edge/sotto/feature/identity/provenance"
	"github.com/sotto-edge/sotto/feature/identity/signin"
	"github.com/sotto-edge/sotto/feature/identity/sso"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	causeGroupsOmitted core.Cause = "identity provider omitted the groups because there are too many"
	causeNotInGroup    core.Cause = "user is in none of the allowed groups"
	causeNoAddress     core.Cause = "no verified address in a mail domain of the identity provider"
	causeNotLinked     core.Cause = "an account has the address but is not linked to the subject"
	causeNoAccount     core.Cause = "no account is linked, and the identity provider may not create one"
	causeOtherAddress  core.Cause = "address at the identity provider is not that of the account"
	causeSSORequired   core.Cause = "single sign-on is required"
)

func errSSODenied() *problem.Problem {
	return problem.Coded(http.StatusForbidden, wire.CodeSSODenied, "you have not been given access through this identity provider", "ask an administrator")
}

// accountMapper finds, creates and updates the account of a user whom a provider has authenticated.
type accountMapper struct {
	core        *core.Core
	sessions    *devices.Sessions
	finisher    *signin.Finisher
	directories Directories

	tx       *store.Tx
	provider providerRow
	user     sso.User
	entry    core.Entry
}

// accountMatch is the account that a user signs in to. A new one has no ID yet.
type accountMatch struct {
	core.Account
	link linkKey // zero if the account is not linked yet
}

// checkAddress returns the user's address if the provider is authoritative for it, and "" otherwise.
func (m accountMapper) checkAddress() (string, error) {
	email, domain, err := input.ParseEmail(m.user.Email)
	if err != nil || !slices.Contains(m.provider.settings.MailDomains, domain) {
		return "", nil
	}
	o, err := core.FindOrganisationByMail(m.tx, domain)
	if o.Domain == m.provider.organisation {
		return email, nil
	} else if errors.Is(err, store.ErrNone) {
		err = nil
	}
	return "", err
}

func (m accountMapper) isInGroup(value string) bool { return slices.Contains(m.user.Groups, value) }

// match changes nothing.
func (m accountMapper) match() (out accountMatch, err error) {
	if err := checkAllowedGroups(m.provider.settings.AllowedGroups, m.user, m.entry); err != nil {
		return out, err
	}
	if out, err = m.findAccount(); err != nil {
		return out, err
	}
	return out, m.checkMissingGroups(out.Account)
}

// refuseAddress refuses a user who has no address for which the provider is authoritative.
func (m accountMapper) refuseAddress(response *problem.Problem) error {
	finding := *m.user.ExplainAddress()
	if failure := m.user.UserInfoFailure; failure != nil && m.user.Email == "" {
		finding.Detail, finding.Hint = finding.Detail+", and UserInfo failed: "+failure.Detail, finding.Hint+"; or "+failure.Hint
	}
	return refuseWithDetail(m.entry, causeNoAddress, &finding, response)
}

func (m accountMapper) findAccount() (out accountMatch, err error) {
	subjects := subjectRules{m.tx, m.provider}
	if err := subjects.checkUser(m.user, m.entry); err != nil {
		return out, err
	}
	switch link, err := subjects.findLink(m.user); {
	case err == nil:
		a, err := core.QueryOne(m.tx, selectLinkedAccount, core.ScanAccount, m.provider.organisation, m.provider.issuer, link.subject)
		return accountMatch{a, link}, err
	case !errors.Is(err, store.ErrNone):
		return out, err
	case m.user.UserInfoFailure != nil && m.user.LacksLinkClaim: // the user may have an account
		return out, refuseWithDetail(m.entry, causeUserInfo, m.user.UserInfoFailure, errProviderUnavailable())
	}
	notLinked := core.Refuse(m.entry, causeNotLinked, problem.Coded(http.StatusConflict, wire.CodeSSONotLinked,
		"an account with your address exists but is not linked to the identity provider", "sign in with your password and link it on the account page, or ask an administrator"))
	provisioned, err := m.directories.FindAccount(m.tx, m.provider.id, m.user.DirectoryID)
	if err != nil && !errors.Is(err, store.ErrNone) {
		return out, err
	}
	if provisioned.ID != "" {
		// An administrator controls the provider's keys, and must not gain an officer's account.
		links, err := readLinks(m.tx, provisioned.ID)
		if accounts.OutranksAdmin(provisioned) || slices.ContainsFunc(links, func(l wire.Link) bool { return l.Issuer == m.provider.issuer }) {
			err = notLinked
		}
		return accountMatch{Account: provisioned}, err
	}
	email, err := m.checkAddress()
	if err != nil {
		return out, err
	} else if email == "" {
		return out, m.refuseAddress(errSSODenied())
	}
	switch holder, err := core.FindAccountByEmail(m.tx, email); {
	case err == nil:
		finding, err := m.explainMissingLink(holder.ID)
		return out, cmp.Or[error](err, detailedRefusal{notLinked, finding})
	case !errors.Is(err, store.ErrNone):
		return out, err
	case !m.provider.settings.CreateAccounts:
		return out, core.Refuse(m.entry, causeNoAccount, errSSODenied())
	}
	out.Account = core.Account{
		Organisation: m.provider.organisation, Email: email, Roles: policy.Roles{policy.Member}, State: core.Active,
		Name: cmp.Or(fitDisplayName(m.user.Name), fitDisplayName(email[:strings.LastIndexByte(email, '@')])),
	}
	return out, nil
}

// explainMissingLink returns nil if the account with the user's address is an unlinked local one.
func (m accountMapper) explainMissingLink(account string) (*sso.Error, error) {
	links, err := readLinks(m.tx, account)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(links, func(l wire.Link) bool { return l.Issuer == m.provider.issuer }) {
		return &sso.Error{Detail: "the account is linked to another subject", Hint: "if this is the same person, run `sotto ctl sso unlink` and then `sotto ctl sso link`"}, nil
	}
	if managed, err := m.directories.IsManaged(m.tx, account); err != nil || !managed {
		return nil, err
	}
	return &sso.Error{
		Detail: fmt.Sprintf("a directory manages the account, but the directoryId %q selects none of its users", sso.Truncate(m.user.DirectoryID, 256)),
		Hint:   "give the directory --sso-provider, and set --claim directoryId=NAME to the claim with the user's externalId, or with --link-by userName the user name",
	}, nil
}

// fitDisplayName turns a name from a provider into a valid one, or into "".
func fitDisplayName(text string) string {
	name, _ := input.ParseName(sso.Truncate(strings.Join(strings.Fields(sso.Truncate(text, 256)), " "), 64))
	return name
}

func (m accountMapper) signIn(f flow.Flow) (step wire.SignInStep, err error) {
	match, err := m.match()
	if err != nil {
		return step, err
	}
	account, err := m.applyMatch(match)
	if err != nil {
		return step, err
	}
	basis, err := provenance.UseLink(m.tx, m.describeLink(account), m.core.Now())
	if err != nil {
		return step, err
	}
	return m.finisher.Finish(m.tx, factors.Authentication{
		Account: account, Thumbprint: f.Thumbprint, DeviceName: f.DeviceName, MultiFactor: m.provider.settings.TrustSecondFactor, FromProvider: true, Basis: basis,
	})
}

// applyMatch creates or updates the account with its link, roles and groups, audits the sign-in, and
// returns the account's ID.
func (m accountMapper) applyMatch(match accountMatch) (_ string, err error) {
	a := &match.Account
	if m.entry.Actor = a.ID; a.State != core.Active {
		return "", core.Refuse(m.entry, core.CauseDisabled, errSSODenied())
	}
	if a.ID == "" {
		err = m.createAccount(a)
	} else {
		err = m.updateProfile(a)
	}
	if m.entry.Actor = a.ID; err == nil && match.link == (linkKey{}) {
		_, err = addLink(m.tx, m.core, m.provider, a.ID, m.user.SubjectClaim, m.user.Subject, m.entry)
	} else if err == nil {
		err = m.migrateLink(a.ID, match.link)
	}
	if err != nil {
		return "", err
	}
	if err := m.applyRoles(*a); err != nil {
		return "", err
	}
	if err := m.applyGroups(*a); err != nil {
		return "", err
	}
	if x, found := explainMissingDetail(m.provider, m.user); found {
		if err := m.record(ssoWarning, x.appendDetail(fmt.Sprintf("%s: %s: account %s", m.provider.id, x.cause, a.ID))+remedyPrefix+x.remedy); err != nil {
			return "", err
		}
	}
	return a.ID, m.core.Record(m.tx, m.entry)
}

// record audits a change that the provider has caused.
func (m accountMapper) record(event, object string) error {
	return m.core.Record(m.tx, core.Entry{Organisation: m.provider.organisation, Event: event, Actor: m.provider.id, Object: object})
}

func (m accountMapper) createAccount(a *core.Account) error {
	now := store.Micros(m.core.Now())
	a.ID, a.Created = id.New("u_"), now
	if err := accounts.Insert(m.tx, *a); err != nil {
		return err
	}
	return m.record("account.create", a.ID)
}

// updateProfile copies the name, and the address unless another account has it. A directory that
// manages the account takes precedence.
func (m accountMapper) updateProfile(a *core.Account) error {
	if managed, err := m.directories.IsManaged(m.tx, a.ID); err != nil || managed {
		return err
	}
	email, err := m.checkAddress()
	if err != nil {
		return err
	}
	if _, err := core.FindAccountByEmail(m.tx, email); err == nil {
		email = ""
	} else if !errors.Is(err, store.ErrNone) {
		return err
	}
	name, email := cmp.Or(fitDisplayName(m.user.Name), a.Name), cmp.Or(email, a.Email)
	if name == a.Name && email == a.Email {
		return nil
	}
	if email != a.Email { // reset codes belong to an address, so none may pass between accounts
		for _, address := range []string{a.Email, email} {
			if err := accounts.RevokeResetCodes(m.tx, address); err != nil {
				return err
			}
		}
		if err := m.record("account.email", a.ID+": "+a.Email+" to "+email); err != nil {
			return err
		}
	}
	a.Name, a.Email = name, email
	if err := m.core.PublishRename(m.tx, *a); err != nil {
		return err
	}
	if err := accounts.Update(m.tx, *a); err != nil {
		return err
	}
	if err := accounts.UpdateEmail(m.tx, *a); err != nil {
		return err
	}
	return m.record("account.change", a.ID)
}

func (p providerRow) mappedRoles() (roles policy.Roles) {
	for _, mapping := range p.settings.Mappings {
		if mapping.Role != "" {
			roles = append(roles, policy.Role(mapping.Role))
		}
	}
	return roles
}

// mapRoles returns the roles of an account after the mappings. Roles that no mapping names stay, and
// the last administrator with a password remains one.
func (m accountMapper) mapRoles(a core.Account) (policy.Roles, error) {
	if m.user.GroupSource == sso.GroupsUnknown {
		return a.Roles, nil
	}
	managed := m.provider.mappedRoles()
	roles := slices.DeleteFunc(slices.Clone(a.Roles), func(r policy.Role) bool { return slices.Contains(managed, r) })
	for _, mapping := range m.provider.settings.Mappings {
		if mapping.Role != "" && m.isInGroup(mapping.Value) {
			roles = append(roles, policy.Role(mapping.Role))
		}
	}
	if slices.Contains(a.Roles, policy.Admin) && !slices.Contains(roles, policy.Admin) {
		admins, err := accounts.ListLocalAdmins(m.tx, a.Organisation)
		if err != nil {
			return nil, err
		} else if slices.Equal(admins, []string{a.ID}) {
			roles = append(roles, policy.Admin)
		}
	}
	if len(roles) == 0 {
		roles = append(roles, policy.Member)
	}
	slices.Sort(roles)
	return slices.Compact(roles), nil
}

func (m accountMapper) applyRoles(a core.Account) error {
	roles, err := m.mapRoles(a)
	if err != nil || slices.Equal(roles, a.Roles) {
		return err
	}
	a.Roles = roles
	if err := accounts.Update(m.tx, a); err != nil {
		return err
	}
	if err := accounts.RevokeResetCodes(m.tx, a.Email); err != nil { // it was issued for the old roles
		return err
	}
	if err := m.sessions.AnnounceRoles(m.tx, a); err != nil {
		return err
	}
	return m.record("account.roles", a.ID+": "+roles.String())
}

// mapGroups returns the IDs of the mapped groups that the user must and must not be in.
func (m accountMapper) mapGroups() (granted, revoked []string) {
	if m.user.GroupSource == sso.GroupsUnknown {
		return nil, nil
	}
	for _, mapping := range m.provider.settings.Mappings {
		if mapping.Group != "" && m.isInGroup(mapping.Value) && !slices.Contains(granted, mapping.Group) {
			granted = append(granted, mapping.Group)
		}
	}
	for _, mapping := range m.provider.settings.Mappings {
		if mapping.Group != "" && !slices.Contains(granted, mapping.Group) && !slices.Contains(revoked, mapping.Group) {
			revoked = append(revoked, mapping.Group)
		}
	}
	return granted, revoked
}

func (m accountMapper) applyGroups(a core.Account) error {
	granted, revoked := m.mapGroups()
	current, err := groups.ListOfAccount(m.tx, a.ID)
	if err != nil {
		return err
	}
	for _, group := range slices.Concat(granted, revoked) {
		change, event, member := groups.AddMember, "group.member.add", slices.Contains(granted, group)
		if member == slices.Contains(current, group) {
			continue
		} else if !member {
			change, event = groups.RemoveMember, "group.member.remove"
		}
		if organisation, err := groups.FindOrganisation(m.tx, group); err != nil && !errors.Is(err, store.ErrNone) {
			return err
		} else if organisation != a.Organisation { // deleted
			continue
		}
		if err := change(m.tx, group, a.ID); err != nil {
			return err
		}
		if err := m.record(event, group+": "+a.ID); err != nil {
			return err
		}
	}
	return nil
}

// linkSignedIn links the account of the device that began the flow. The addresses must agree, so
// that a stolen session cannot be turned into lasting access through the thief's own subject.
func (m accountMapper) linkSignedIn(a core.Account, d core.Device) (*wire.Link, error) {
	email, err := m.checkAddress()
	if err != nil {
		return nil, err
	}
	if email == "" {
		return nil, m.refuseAddress(problem.Coded(http.StatusConflict, wire.CodeSSOLinkRefused, "the identity provider does not confirm the email address of your account", "ask an administrator"))
	}
	if email != a.Email || a.Organisation != m.provider.organisation {
		return nil, core.Refuse(m.entry, causeOtherAddress, problem.Coded(http.StatusConflict, wire.CodeSSOLinkRefused, "the identity provider names another email address than that of your account", "sign in there with the same address, or ask an administrator"))
	}
	if err := (subjectRules{m.tx, m.provider}).checkUser(m.user, m.entry); err != nil {
		return nil, err
	}
	link, err := addLink(m.tx, m.core, m.provider, a.ID, m.user.SubjectClaim, m.user.Subject, m.entry)
	if err == nil {
		err = provenance.RecordOwnLink(m.tx, m.describeLink(a.ID), d)
	}
	return &link, err
}

// report says what a sign-in would do. invalid is the error of verifying the response.
func (m accountMapper) report(invalid error) (*wire.ProviderReport, error) {
	checks := []wire.ProviderCheck{sso.Passed("response", "subject %q, address %q, name %q, %d groups", m.user.Subject, m.user.Email, m.user.Name, len(m.user.Groups))}
	if invalid != nil {
		checks[0] = sso.Failed("response", invalid)
		m.entry.Reason, m.entry.Object = core.Cause(invalid.Error()), m.provider.id
	} else {
		account, err := m.previewAccount()
		if err != nil {
			return nil, err
		}
		checks = append(checks, account)
		if x, found := explainMissingDetail(m.provider, m.user); found {
			checks = append(checks, sso.Warning("response", x.remedy, "%s", x.appendDetail(string(x.cause))))
		}
		if sso.IsAddress(m.user.SubjectClaim, m.user.Subject) {
			checks = append(checks, warnOfAddress(m.user))
		}
	}
	report := newProviderReport(m.provider.id, checks)
	report.Claims = m.user.Claims.Abridge()
	return &report, m.core.Record(m.tx, m.entry)
}

func (m accountMapper) previewAccount() (wire.ProviderCheck, error) {
	match, err := m.match()
	if r, x := explainRefusal(err); r != nil {
		check := sso.Warning("account", x.remedy, "%s", x.appendDetail(string(x.cause)))
		if r.Entry.Reason != causeNotLinked { // which is expected of the administrator who tests
			check.Status = wire.CheckFailed
		}
		return check, nil
	} else if err != nil {
		return wire.ProviderCheck{}, err
	}
	if match.State != core.Active {
		return sso.Failed("account", fmt.Errorf("the account %s is disabled", match.Email)), nil
	}
	action := "sign in to"
	if match.ID == "" {
		action = "create"
	}
	roles, err := m.mapRoles(match.Account)
	groups, _ := m.mapGroups()
	return sso.Passed("account", "would %s the account %s, with the roles %v and the mapped groups %v", action, match.Email, roles.Names(), groups), err
}
