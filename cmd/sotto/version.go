package main

import (
	"fmt"
	"regexp"
	"runtime"
	"runtime/debug"
	"strings"
)

// A release build sets these with -ldflags.
var (
	version = "0.1.0-dev" // of the next release
	commit  = ""
)

type versionCommand struct{}

// Run prints the version and the build information.
func (versionCommand) Run(env environment) error {
	info, _ := debug.ReadBuildInfo()
	line := fmt.Sprintf("sotto %s %s %s/%s %s", version, runtime.Version(), runtime.GOOS, runtime.GOARCH, findRevision(info))
	fmt.Fprintln(env.out, strings.TrimSpace(line))
	return nil
}

// describeBuild returns the version that a running process reports.
func describeBuild() string {
	info, _ := debug.ReadBuildInfo()
	return qualifyVersion(version, findRevision(info))
}

// qualifyVersion adds the revision to a development version as SemVer build metadata, because many
// builds share that version. Gossip carries 32 bytes of the result.
func qualifyVersion(version, revision string) string {
	revision, modified := strings.CutSuffix(revision, "+")
	if revision == "" || !strings.HasSuffix(version, "-dev") {
		return version
	}
	version += "+" + revision[:min(12, len(revision))]
	if modified {
		version += ".dirty"
	}
	return version
}

// expandVersionFlag turns `sotto --version` into `sotto version`. A flag of the root command would
// appear in the help of every subcommand.
func expandVersionFlag(args []string) []string {
	if len(args) == 1 && args[0] == "--version" {
		return []string{"version"}
	}
	return args
}

var pseudoVersion = regexp.MustCompile(`[-.]\d{14}-([0-9a-f]{12})$`)

// findRevision returns the commit, followed by "+" if the source was modified. `go install` records
// only the module's version, which is a tag or ends in the commit.
func findRevision(info *debug.BuildInfo) string {
	if commit != "" || info == nil {
		return commit
	}
	revision, dirty := "", ""
	for _, s := range info.Settings {
		switch {
		case s.Key == "vcs.revision":
			revision = s.Value[:min(12, len(s.Value))]
		case s.Key == "vcs.modified" && s.Value == "true":
			dirty = "+"
		}
	}
	if revision != "" || info.Main.Version == "(devel)" {
		return revision + dirty
	}
	if match := pseudoVersion.FindStringSubmatch(info.Main.Version); match != nil {
		return match[1]
	}
	return info.Main.Version
}
