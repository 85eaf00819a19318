package issuer

import (
	"slices"
	"strings"
)

// RolePrefix marks the words in a cloud token's role that name an account role. The admin API derives
// its permissions from them.
const RolePrefix = "role:"

// ListAccountRoles returns the account roles that a cloud token's role names.
func ListAccountRoles(role string) (roles []string) {
	for word := range strings.FieldsSeq(role) {
		if name, ok := strings.CutPrefix(word, RolePrefix); ok {
			roles = append(roles, name)
		}
	}
	return roles
}

// MultiFactor is a word in the role of an administrator's cloud token if the session has proved a
// second factor (RFC 8176 §2).
const MultiFactor = "amr:mfa"

// IsMultiFactor reports whether a cloud token's role has the word MultiFactor.
func IsMultiFactor(role string) bool { return slices.Contains(strings.Fields(role), MultiFactor) }

// replaceRole keeps MultiFactor, which belongs to the session and not to the account.
func replaceRole(issued, current string) string {
	if IsMultiFactor(issued) && strings.Contains(current, RolePrefix) {
		return current + " " + MultiFactor
	}
	return current
}
