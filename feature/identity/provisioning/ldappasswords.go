package provisioning

import (
	"context"
	"errors"
	"net/http"
	"strings"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/accounts"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/counters"
	"github.com/sotto-edge/sotto/feature/identity/ldapdir"
	"github.com/sotto-edge/sotto/feature/identity/optional"
	"github.com/sotto-edge/sotto/feature/identity/provenance"
	"github.com/sotto-edge/sotto/internal/auth/confirmation"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// passwordSource is the entry against which the password of an account is checked.
type passwordSource struct {
	user      provisionedUser
	directory directoryRow
	code      string // confirms the directory's settings
}

// findPasswordSource returns store.ErrNone if no directory checks the account's password.
func findPasswordSource(tx *store.Tx, account string) (s passwordSource, err error) {
	if s.user, err = core.QueryOne(tx, getProvisioned, scanProvisioned, account); err != nil {
		return s, err
	}
	if s.directory, err = core.QueryOne(tx, getDirectory, scanDirectory, s.user.directory); err != nil {
		return s, err
	}
	if !checksPasswords(s.directory.LDAP) {
		return s, store.ErrNone
	}
	s.code, _, err = provenance.ReadDirectoryCode(tx, s.directory.id)
	return s, err
}

// CheckPassword implements accounts.Directories.
func (s *Service) CheckPassword(ctx context.Context, account, typed string, e core.Entry) (accounts.Verdict, error) {
	c := s.sync.core
	source, err := core.Read(ctx, c, func(tx *store.Tx) (passwordSource, error) { return findPasswordSource(tx, account) })
	if err != nil {
		return accounts.Verdict{}, err
	}
	outcome, err := s.authenticate(ctx, source, typed)
	if ctx.Err() == nil && typed != "" && !strings.ContainsRune(typed, 0) { // those are refused without a request
		s.passwordServers.Find(source.directory.formatRevision()).Record(summarizePasswordFailure(err))
	}
	c.Counters.Update(func(all *counters.IdentityCounters) { all.DirectoryPasswords[string(outcome)]++ })
	cause := core.Cause("directory " + source.directory.Name + ": " + outcome.Describe())
	switch {
	case err != nil:
		return accounts.Verdict{}, core.Refuse(e, cause+": "+core.Cause(cleanText(err.Error(), 500)), problem.Coded(http.StatusServiceUnavailable,
			wire.CodeDirectoryUnavailable, "the organization's directory is unavailable, so the password was not checked", "try again later"))
	case outcome != ldapdir.Accepted:
		return accounts.Verdict{Cause: cause, Expired: outcome == ldapdir.PasswordExpired || outcome == ldapdir.PasswordMustChange}, nil
	}
	return accounts.Verdict{UseDirectory: func(tx *store.Tx) (none confirmation.Basis, _ error) {
		current, err := findPasswordSource(tx, account)
		if err != nil && !errors.Is(err, store.ErrNone) {
			return none, err
		}
		// The verdict of a former server must not get the confirmation of the current one.
		if err != nil || current.code != source.code || current.user.externalID != source.user.externalID {
			return none, provenance.ErrPasswordReplaced
		}
		return provenance.UseDirectoryPassword(tx, account, source.directory.id, source.user.externalID, c.Now())
	}}, nil
}

func (s *Service) authenticate(ctx context.Context, source passwordSource, typed string) (ldapdir.Outcome, error) {
	settings, err := source.directory.unwrapLDAP(s.sync.secrets)
	if err != nil {
		return ldapdir.Unavailable, err
	}
	user := ldapdir.User{ID: source.user.externalID, UserName: source.user.userName, Email: source.user.account.Email}
	return s.sync.findPool(source.directory.id).Authenticate(ctx, settings, user, typed)
}

func checksPasswords(s *wire.LDAPSettings) bool { return s != nil && optional.Get(s.PasswordSignIn) }

// changesPasswordTrust reports whether new settings send passwords to other servers than before, or let
// other entries sign in to the accounts. Either argument may be nil.
func changesPasswordTrust(was, to *wire.LDAPSettings) bool {
	switch {
	case !checksPasswords(to):
		return false
	case !checksPasswords(was), !hasSameServers(*was, *to), was.IDAttribute != to.IDAttribute:
		return true
	}
	// Unlike the server's own identifier, another attribute may be unique only among the selected entries.
	return to.IDAttribute != "" && (was.BaseDN != to.BaseDN || was.UserFilter != to.UserFilter || was.BindDN != to.BindDN)
}

// checkPasswordAuthority lets only operators choose the servers that receive passwords. Confirmation at
// the KMS does not suffice: a collected password still signs in once the genuine server is back.
func checkPasswordAuthority(c *core.Caller, d directoryRow) error {
	if c.Roles().May(policy.Organisations) {
		return nil
	}
	return core.Refuse(c.NewEntry("directory.change", d.organisation, d.id+": "+d.Name), core.CauseRight+" choose the servers that receive passwords",
		problem.Coded(http.StatusForbidden, "password_servers_restricted",
			"only an operator can turn on password sign-in, or change which servers and entries it trusts",
			"use `sotto ctl directories` on the server, or an account with the role operator"))
}
