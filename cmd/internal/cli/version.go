package cli

import (
	"fmt"
	"runtime"
	"strings"

	"github.com/sotto-edge/sotto/internal/version"
)

// VersionCommand is `version`.
type VersionCommand struct{}

// Run prints the version and the build information.
func (VersionCommand) Run(env Environment) error {
	line := fmt.Sprintf("%s %s %s %s/%s %s", env.Edition, version.String(), runtime.Version(), runtime.GOOS, runtime.GOARCH, version.Revision())
	fmt.Fprintln(env.Out, strings.TrimSpace(line))
	return nil
}

// expandAliases accepts `sotto help COMMAND` and `sotto --version`. A flag of the root command would
// appear in the help of every subcommand.
func expandAliases(args []string) []string {
	if len(args) > 0 && args[0] == "help" {
		return append([]string{"--help"}, args[1:]...)
	}
	if len(args) == 1 && args[0] == "--version" {
		return []string{"version"}
	}
	return args
}
