package sipmsg

import "strings"

// ParseDigest returns the parameters of a Digest challenge or of its credentials, with their names in
// lower case (RFC 7235 §2.1). It omits malformed parameters, and reports false for another scheme.
func ParseDigest(value string) (params Params, ok bool) {
	i := strings.IndexAny(value, " \t")
	if i < 0 || !strings.EqualFold(value[:i], "Digest") {
		return nil, false
	}
	for _, part := range splitUnquoted(value[i:], ',') {
		name, value, found := strings.Cut(part, "=")
		name, value = strings.ToLower(trimSpace(name)), trimSpace(value)
		_, rest, quoted := cutQuoted(value)
		if found && IsToken(name) && (quoted && rest == "" || !strings.ContainsAny(value, "\"<, \t")) {
			params = append(params, Param{name, value})
		}
	}
	return params, true
}
