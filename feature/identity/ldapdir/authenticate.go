package ldapdir

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/sotto-edge/sotto/control/identity/wire"
)

const (
	// authenticationTimeout is within the timeout of the clients.
	authenticationTimeout = 14 * time.Second
	// attemptTimeout is the time of one server while another remains to be tried.
	attemptTimeout = 4 * time.Second
)

// Outcome is the result of a password check. Its values are metric labels.
type Outcome string

// The outcomes.
const (
	Accepted           Outcome = "accepted"
	WrongPassword      Outcome = "wrong_password"
	PasswordExpired    Outcome = "password_expired"
	PasswordMustChange Outcome = "password_must_change"
	AccountDisabled    Outcome = "account_disabled"
	AccountExpired     Outcome = "account_expired"
	AccountLocked      Outcome = "account_locked"
	AccountRestricted  Outcome = "account_restricted"
	EntryNotFound      Outcome = "entry_not_found"
	Unavailable        Outcome = "unavailable"
)

// windowsErrors holds the codes that Active Directory appends to invalidCredentials.
var windowsErrors = map[string]Outcome{
	"525": EntryNotFound, "52f": AccountRestricted, "530": AccountRestricted, "531": AccountRestricted, "532": PasswordExpired,
	"533": AccountDisabled, "701": AccountExpired, "773": PasswordMustChange, "775": AccountLocked,
}

// Describe returns the outcome as a phrase.
func (o Outcome) Describe() string { return strings.ReplaceAll(string(o), "_", " ") }

func classifyBind(err error) Outcome {
	switch {
	case err == nil:
		return Accepted
	case ldap.IsErrorAnyOf(err, ldap.LDAPResultInvalidCredentials):
		_, rest, _ := strings.Cut(err.Error(), ", data ")
		code, _, _ := strings.Cut(rest, ",")
		return cmp.Or(windowsErrors[code], WrongPassword)
	case ldap.IsErrorAnyOf(err, ldap.LDAPResultConstraintViolation, ldap.LDAPResultInappropriateAuthentication,
		ldap.LDAPResultInsufficientAccessRights, ldap.LDAPResultUnwillingToPerform):
		return AccountRestricted
	}
	return Unavailable
}

// applyPasswordPolicy reads the response controls of draft-behera-ldap-password-policy and
// draft-vchu-ldap-pwd-policy. A bind with a temporary password succeeds, so that the user can change it.
func applyPasswordPolicy(bind Outcome, controls []ldap.Control) Outcome {
	if policy, ok := ldap.FindControl(controls, ldap.ControlTypeBeheraPasswordPolicy).(*ldap.ControlBeheraPasswordPolicy); ok {
		switch policy.Error {
		case ldap.BeheraPasswordExpired:
			return PasswordExpired
		case ldap.BeheraAccountLocked:
			return AccountLocked
		case ldap.BeheraChangeAfterReset:
			return PasswordMustChange
		}
	}
	switch {
	case ldap.FindControl(controls, ldap.ControlTypeVChuPasswordMustChange) == nil:
		return bind
	case bind == Accepted:
		return PasswordMustChange
	}
	return PasswordExpired
}

// Authenticate checks a password by binding as the entry with the user's ID. A server's refusal is
// final, so that one attempt counts once toward the directory's lockout. The error is an *Error, and
// comes with Unavailable.
func (p *Pool) Authenticate(ctx context.Context, settings wire.LDAPSettings, user User, password string) (outcome Outcome, err error) {
	// A bind without a password succeeds (RFC 4513 §5.1.2), and a server may end the password at a NUL.
	if password == "" || strings.ContainsRune(password, 0) {
		return WrongPassword, nil
	}
	ctx, cancel := context.WithTimeout(ctx, authenticationTimeout)
	defer cancel()
	err = p.tryServers(ctx, settings, func(server string, isLast bool) *Error {
		r, timeout := &reader{settings: settings}, attemptTimeout
		if isLast {
			timeout = authenticationTimeout
		}
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		return r.useServer(ctx, server, timeout, func(conn *ldap.Conn) (failure *Error) {
			outcome, failure = r.bindUser(conn, user, password)
			return failure
		})
	})
	if err != nil {
		return Unavailable, err
	}
	return outcome, nil
}

func (r *reader) bindUser(conn *ldap.Conn, user User, password string) (Outcome, *Error) {
	entry, failure := r.findEntry(user)
	switch {
	case failure != nil || entry == nil:
		return EntryNotFound, failure
	case hasExpired(entry, time.Now()):
		return AccountExpired, nil
	case isDisabled(entry, time.Now()):
		return AccountDisabled, nil
	}
	request := ldap.NewSimpleBindRequest(entry.DN, password, []ldap.Control{ldap.NewControlBeheraPasswordPolicy()})
	result, err := conn.SimpleBind(request)
	if err != nil && strings.Contains(err.Error(), "invalid value for Control Type") { // the library refuses a response control without a value
		request.Controls = nil
		result, err = conn.SimpleBind(request)
	}
	outcome := classifyBind(err)
	if result != nil {
		outcome = applyPasswordPolicy(outcome, result.Controls)
	}
	if outcome == Unavailable {
		return outcome, explainBind(err)
	}
	return outcome, nil
}

// findEntry searches by name, which servers index, and returns the only entry with the user's ID, or nil.
func (r *reader) findEntry(user User) (*ldap.Entry, *Error) {
	attributes, value, names := r.schema.userName, user.UserName, ""
	if value == "" {
		attributes, value = r.schema.email, user.Email
	}
	for _, attribute := range attributes {
		names += "(" + attribute + "=" + ldap.EscapeFilter(value) + ")"
	}
	result, err := r.conn.Search(&ldap.SearchRequest{
		BaseDN: r.settings.BaseDN, Scope: ldap.ScopeWholeSubtree,
		Filter:     "(&(|" + names + ")" + cmp.Or(r.settings.UserFilter, r.schema.userFilter) + ")",
		Attributes: append(r.listStatusAttributes(), r.schema.id),
	})
	if err != nil {
		return nil, r.explainSearch("users", r.settings.BaseDN, err)
	}
	found := slices.DeleteFunc(result.Entries, func(entry *ldap.Entry) bool {
		return entry.DN == "" || formatID(r.schema.id, entry.GetEqualFoldRawAttributeValue(r.schema.id)) != user.ID
	})
	if len(found) != 1 {
		return nil, nil
	}
	return found[0], nil
}
