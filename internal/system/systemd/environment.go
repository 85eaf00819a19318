package systemd

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
)

// EnvironmentFile holds the environment variables of the appliance's unit.
const EnvironmentFile = "/etc/default/sotto"

// The syntax of EnvironmentFile= in systemd.exec(5): a value is single-quoted, double-quoted or bare.
var (
	assignment   = lazyregexp.New(`(?ms)^[ \t]*(\w+)[ \t]*=[ \t]*(?:'([^']*)'|"((?:[^"\\]|\\.)*)"|((?:[^\n\\]|\\.)*))`)
	quotedEscape = lazyregexp.New("\\\\(?:\n|([\"\\\\`$]))")
	bareEscape   = lazyregexp.New(`\\(?:\n|(.))`)
)

// AddEnvironment puts the units' SOTTO_ variables before environ, whose own values therefore win, if
// configFile is that of the units and this user can read the variables.
func AddEnvironment(configFile string, environ []string) []string {
	if filepath.Clean(configFile) != ConfigFile {
		return environ
	}
	text, _ := os.ReadFile(EnvironmentFile) // it is optional
	return append(ParseEnvironment(string(text)), environ...)
}

// ParseEnvironment returns the SOTTO_ variables in the text of an environment file.
func ParseEnvironment(text string) (environ []string) {
	for _, m := range assignment().FindAllStringSubmatch(text, -1) {
		if strings.HasPrefix(m[1], "SOTTO_") {
			quoted, bare := quotedEscape().ReplaceAllString(m[3], "$1"), bareEscape().ReplaceAllString(strings.TrimSpace(m[4]), "$1")
			environ = append(environ, m[1]+"="+m[2]+quoted+bare)
		}
	}
	return environ
}
