package config

import (
	"fmt"
	"net"
	"net/netip"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
)

// maxNormalizeTrials bounds the work of normalize, each trial of which validates the configuration.
const maxNormalizeTrials = 2000

// normalize replaces a string that validation refuses with an equivalent spelling that it accepts,
// such as "info" for "INFO". A valid value is never changed, and neither is a secret.
func normalize(c *Config) {
	countByKey := func() map[string]int {
		counts := map[string]int{}
		for _, p := range c.validate() {
			counts[p.Key]++
		}
		return counts
	}
	defaults := map[string]reflect.Value{}
	for e := range entries(Default()) {
		defaults[e.key] = e.value
	}
	counts, trials := countByKey(), 0
	for e := range entries(c) {
		visitStrings(e.value, e.tag, func(v reflect.Value, tag reflect.StructTag) {
			if counts[e.key] == 0 || isSecret(tag) || trials > maxNormalizeTrials {
				return
			}
			best := v.String()
			for _, spelling := range listSpellings(best, defaults[e.key].String()) {
				trials++
				v.SetString(spelling)
				if now := countByKey(); now[e.key] < counts[e.key] {
					counts, best = now, spelling
					break
				}
			}
			v.SetString(best)
		})
	}
}

var urlParts = lazyregexp.New(`^([A-Za-z]+://[^/?#@]*)([/?#].*)?$`)

// listSpellings returns the other spellings of a value, the closest first.
func listSpellings(value, defaultValue string) []string {
	clean := strings.TrimSpace(toASCII(value))
	out := []string{clean}
	if m := urlParts().FindStringSubmatch(clean); m != nil {
		origin := strings.ToLower(m[1])
		out = append(out, origin+m[2])
		if strings.Trim(m[2], "/") == "" {
			out = append(out, origin)
			if strings.HasPrefix(origin, "https:") {
				out = append(out, strings.TrimSuffix(origin, ":443"))
			}
		}
	} else if !strings.Contains(clean, "/") {
		out = append(out, strings.ToLower(clean))
	}
	if _, err := strconv.ParseUint(clean, 10, 16); err == nil {
		// A bare port keeps the default's host, so that the admin listener stays on loopback.
		host, _, _ := net.SplitHostPort(defaultValue)
		out = append(out, net.JoinHostPort(host, clean))
	}
	if port, ok := strings.CutPrefix(clean, "*:"); ok {
		out = append(out, ":"+port)
	}
	if addr, err := netip.ParseAddr(clean); err == nil && !addr.IsUnspecified() && addr.Zone() == "" {
		out = append(out, netip.PrefixFrom(addr, addr.BitLen()).String())
	}
	if strings.EqualFold(clean, "warning") {
		out = append(out, "warn")
	}
	return slices.DeleteFunc(slices.Compact(out), func(s string) bool { return s == value || s == "" })
}

var (
	// placeholder matches the variable syntax of shells, templates and Windows.
	placeholder = lazyregexp.New(`\$\{[^}]+\}|\$\([^)]+\)|\{\{.+\}\}|(^|[/:=@])\$[A-Z_][A-Z0-9_]+($|[/:@.])|^%[A-Za-z_]{3,}%`)
	homePath    = lazyregexp.New(`(^|=)~([a-z_][a-z0-9_-]*)?/|^~$`)
)

// warnAboutValues warns about strings that are taken literally although they look like something
// else. The messages do not repeat a value, which may be a secret.
func (r *Report) warnAboutValues() {
	for e := range entries(&r.Config) {
		from, isSet := r.origins[e.key]
		if !isSet {
			continue
		}
		var messages []string
		visitStrings(e.value, e.tag, func(v reflect.Value, tag reflect.StructTag) {
			if m := describeLiteral(v.String(), e.key, tag, from); m != "" && !slices.Contains(messages, m) {
				messages = append(messages, m)
				r.Warn(Problem{Key: e.key, What: m})
			}
		})
	}
}

func describeLiteral(value, key string, tag reflect.StructTag, from origin) string {
	remedy := "write the value itself"
	if from.variable == "" {
		remedy += ", or set the environment variable " + variableName(key)
	}
	switch {
	case placeholder().MatchString(value) && isSecret(tag):
		return fmt.Sprintf("variables such as ${NAME} are not expanded, so the placeholder itself is the secret; %s, or name a file in %s_file", remedy, tag.Get("toml"))
	case placeholder().MatchString(value):
		return "variables such as $HOME and ${NAME} are not expanded; " + remedy
	case homePath().MatchString(value):
		return "~ is not expanded, and names a directory called ~ in the working directory; write an absolute path"
	case value != strings.TrimSpace(value):
		return "the value begins or ends with white space; remove it"
	case len(value) > 1 && strings.Trim(value, `"'`+curlyDoubleQuotes+curlySingleQuotes) != value && !isSecret(tag):
		return "the value contains its quotes; remove them"
	}
	for _, c := range value {
		if unicode.Is(unicode.Cf, c) || unicode.IsControl(c) || c != ' ' && unicode.IsSpace(c) || c >= '‐' && c <= '―' {
			return fmt.Sprintf("the value contains %U, an invisible or typographic character; type it again", c)
		}
	}
	return ""
}

const (
	curlyDoubleQuotes = "“”„‟″«»＂"
	curlySingleQuotes = "‘’‚‛′＇"
)

// toASCII replaces Unicode spaces, dashes and full-width forms, and removes invisible characters.
func toASCII(text string) string {
	return strings.Map(func(c rune) rune {
		switch {
		case c < utf8.RuneSelf:
			return c
		case unicode.Is(unicode.Cf, c):
			return -1
		case unicode.IsSpace(c):
			return ' '
		case c >= '‐' && c <= '―' || c == '−':
			return '-'
		case c >= '！' && c <= '～':
			return c - '！' + '!'
		}
		return c
	}, text)
}
