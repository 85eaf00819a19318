package ldapdir

import (
	"errors"
	"net"
	"strings"

	"github.com/go-ldap/ldap/v3"
)

const disconnectionHint = "the connection was lost: check the server's log, and that this is an LDAP port"

// describe returns the text of an error, which may come from the server, in a form fit for storage.
func describe(err error) string {
	text := err.Error()
	return strings.Join(strings.Fields(strings.ReplaceAll(strings.ToValidUTF8(text[:min(len(text), 400)], ""), "\x00", "")), " ")
}

func explainDial(err error) *Error {
	hint := "check the port (389 for ldap://, 636 for ldaps://) and the firewalls between the identity service and the server"
	if errors.As(err, new(*net.DNSError)) {
		hint = "check the host name, and that the identity service's machine can resolve it"
	}
	return &Error{"connect", describe(err), hint}
}

// isRequestTimeout matches text, because the LDAP library has no error value for it.
func isRequestTimeout(failure *Error) bool {
	return strings.Contains(failure.Detail, "ldap: connection timed out")
}

func isDisconnection(failure *Error) bool {
	return failure.Hint == disconnectionHint && !isRequestTimeout(failure)
}

// isNetworkError reports whether a request got no result from the server.
func isNetworkError(err error) bool {
	return err != nil && (!errors.As(err, new(*ldap.Error)) || ldap.IsErrorAnyOf(err, ldap.ErrorNetwork))
}

func explainBind(err error) *Error {
	out := &Error{Step: "bind", Detail: describe(err)}
	switch {
	case ldap.IsErrorAnyOf(err, ldap.LDAPResultStrongAuthRequired, ldap.LDAPResultConfidentialityRequired):
		out.Hint = "the server requires TLS: turn plaintext off"
	case isNetworkError(err):
		out.Hint = disconnectionHint
	case ldap.IsErrorAnyOf(err, ldap.LDAPResultInvalidDNSyntax):
		out.Hint = "the bind DN must be a whole DN, such as cn=sotto,dc=example,dc=org"
	case ldap.IsErrorAnyOf(err, ldap.LDAPResultInvalidCredentials):
		out.Hint = "the bind DN or the password is wrong"
		if outcome := classifyBind(err); outcome != WrongPassword {
			out.Hint = "the directory refuses the bind user: " + outcome.Describe()
		}
	}
	return out
}

func (r *reader) explainSearch(step, base string, err error) *Error {
	out := &Error{Step: step, Detail: "search " + base + ": " + describe(err)}
	switch {
	case isNetworkError(err):
		out.Hint = disconnectionHint
	case ldap.IsErrorAnyOf(err, ldap.LDAPResultNoSuchObject, ldap.LDAPResultReferral):
		out.Hint = "the base DN does not exist on this server, or the bind user cannot read it"
		if len(r.suffixes) > 0 {
			out.Hint += "; the server holds " + strings.Join(r.suffixes[:min(len(r.suffixes), 5)], " and ")
		}
	case ldap.IsErrorAnyOf(err, ldap.LDAPResultSizeLimitExceeded, ldap.LDAPResultAdminLimitExceeded, ldap.LDAPResultTimeLimitExceeded):
		out.Hint = `raise the server's limits for the bind user; in OpenLDAP: limits dn.exact="BIND DN" size.prtotal=unlimited`
	case ldap.IsErrorAnyOf(err, ldap.LDAPResultInsufficientAccessRights, ldap.LDAPResultOperationsError, ldap.LDAPResultUnwillingToPerform):
		out.Hint = "bind as a user that may read the directory"
	case ldap.IsErrorAnyOf(err, ldap.LDAPResultStrongAuthRequired, ldap.LDAPResultConfidentialityRequired):
		out.Hint = "the server requires TLS: turn plaintext off"
	}
	return out
}
