package sipmsg

import (
	"slices"
	"strings"
	"unicode"
)

// Param is a parameter of a header or URI. A quoted value keeps its quotes.
type Param struct{ Name, Value string }

// Params is an ordered list of parameters with case-insensitive names.
type Params []Param

// Lookup returns a parameter's unquoted value and whether the parameter is present.
func (p Params) Lookup(name string) (string, bool) {
	for _, param := range p {
		if strings.EqualFold(param.Name, name) {
			if text, _, ok := cutQuoted(param.Value); ok {
				return text, true
			}
			return param.Value, true
		}
	}
	return "", false
}

// Get returns a parameter's unquoted value, or "".
func (p Params) Get(name string) string {
	value, _ := p.Lookup(name)
	return value
}

// With returns a copy in which a parameter has the given value.
func (p Params) With(name, value string) Params {
	others := slices.DeleteFunc(slices.Clone(p), func(q Param) bool { return strings.EqualFold(q.Name, name) })
	return append(others, Param{name, value})
}

// String formats the parameters, each after a semicolon.
func (p Params) String() string {
	var b strings.Builder
	for _, param := range p {
		b.WriteString(";" + param.Name)
		if param.Value != "" {
			b.WriteString("=" + param.Value)
		}
	}
	return b.String()
}

// CutParams splits a header value such as "1800;refresher=uac". It omits malformed parameters.
func CutParams(value string) (string, Params) {
	first, params, _ := cutParams(value)
	return first, params
}

func cutParams(s string) (first string, params Params, valid bool) {
	parts := splitUnquoted(s, ';')
	valid = true
	for _, part := range parts[1:] {
		name, value, _ := strings.Cut(part, "=")
		name, value = trimSpace(name), trimSpace(value)
		_, rest, quoted := cutQuoted(value)
		if !IsToken(name) || !(quoted && rest == "") && strings.ContainsAny(value, "\"<>, \t") {
			valid = false
			continue
		}
		params = append(params, Param{name, value})
	}
	return parts[0], params, valid
}

// splitUnquoted splits s at each separator outside quotes and angle brackets, and trims the parts.
func splitUnquoted(s string, separator byte) []string {
	var parts []string
	var quoted, bracketed bool
	start := 0
	for i := 0; i < len(s); i++ {
		switch c := s[i]; {
		case quoted && c == '\\':
			i++
		case c == '"' && !bracketed:
			quoted = !quoted
		case quoted:
		case c == '<' || c == '>':
			bracketed = c == '<'
		case c == separator && !bracketed:
			parts = append(parts, trimSpace(s[start:i]))
			start = i + 1
		}
	}
	return append(parts, trimSpace(s[start:]))
}

// cutQuoted decodes the quoted string at the start of s.
func cutQuoted(s string) (text, rest string, ok bool) {
	if !strings.HasPrefix(s, `"`) {
		return "", "", false
	}
	var b []byte
	for i := 1; i < len(s); i++ {
		if s[i] == '"' {
			return string(b), s[i+1:], true
		}
		if s[i] == '\\' && i+1 < len(s) {
			i++
		}
		b = append(b, s[i])
	}
	return "", "", false
}

var quoteEscapes = strings.NewReplacer(`\`, `\\`, `"`, `\"`)

// Quote returns text as a quoted string without control characters.
func Quote(text string) string { return `"` + quoteEscapes.Replace(Printable(text)) + `"` }

// Printable replaces invalid UTF-8 and removes control characters.
func Printable(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return -1
		}
		return r
	}, text)
}

// IsToken reports whether s is a token (RFC 3261 §25.1).
func IsToken(s string) bool { return consistsOf(s, "-.!%*_+`'~") }

// consistsOf reports whether s is not empty and has only letters, digits and the given marks.
func consistsOf(s, marks string) bool {
	for i := range len(s) {
		if !isAlphanumeric(s[i]) && strings.IndexByte(marks, s[i]) < 0 {
			return false
		}
	}
	return s != ""
}

func isAlphanumeric(c byte) bool {
	return 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9'
}

func isVisibleASCII(s string) bool {
	return s != "" && !strings.ContainsFunc(s, func(r rune) bool { return r <= ' ' || r > '~' })
}

func trimSpace(s string) string { return strings.Trim(s, " \t") }
