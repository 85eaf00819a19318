package issuer

import "strings"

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
