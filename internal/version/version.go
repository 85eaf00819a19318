// Package version names and orders the builds of Sotto.
//
// A version is the number in the file VERSION, followed by the commit's UTC time and hash as SemVer
// build metadata: 0.3.0+20260102030405.0123456. Unlike in SemVer, that time takes part in the order.
package version

import (
	"cmp"
	_ "embed" // for VERSION
	"regexp"
	"runtime/debug"
	"strings"
	"time"

	"golang.org/x/mod/semver"
)

//go:embed VERSION
var sourceNumber string

// `make dist` sets these with -ldflags.
var number, commit, commitTime string

// Number returns the version without its build metadata.
func Number() string { return cmp.Or(number, strings.TrimSpace(sourceNumber)) }

// String returns the version of this build. Without VCS information, it is the number alone.
func String() string {
	info, _ := debug.ReadBuildInfo()
	return formatVersion(Number(), info)
}

// Revision returns the commit, followed by "+" if the source was modified.
func Revision() string {
	info, _ := debug.ReadBuildInfo()
	revision, _ := findCommit(info)
	return revision
}

// formatVersion abbreviates the hash, because gossip carries 32 bytes of a version.
func formatVersion(number string, info *debug.BuildInfo) string {
	revision, timestamp := findCommit(info)
	if timestamp == "" {
		return number
	}
	text := number + "+" + timestamp + "." + revision[:min(7, len(revision))]
	if strings.HasSuffix(revision, "+") {
		text += ".mod"
	}
	return text
}

// findCommit also reads the module's version, which is all that `go install` records.
func findCommit(info *debug.BuildInfo) (revision, timestamp string) {
	if commit != "" || info == nil {
		return commit, commitTime
	}
	modified := ""
	for _, s := range info.Settings {
		switch {
		case s.Key == "vcs.revision":
			revision = s.Value[:min(12, len(s.Value))]
		case s.Key == "vcs.modified" && s.Value == "true":
			modified = "+"
		case s.Key == "vcs.time":
			if t, err := time.Parse(time.RFC3339, s.Value); err == nil {
				timestamp = t.UTC().Format("20060102150405")
			}
		}
	}
	if revision != "" || info.Main.Version == "(devel)" {
		return revision + modified, timestamp
	}
	if match := regexp.MustCompile(`[-.](\d{14})-([0-9a-f]{12})$`).FindStringSubmatch(info.Main.Version); match != nil {
		return match[2], match[1]
	}
	return info.Main.Version, ""
}

// IsValid reports whether text is a complete semantic version of at most 64 bytes.
func IsValid(text string) bool {
	v := "v" + text
	return len(text) <= 64 && semver.Canonical(v)+semver.Build(v) == v
}

// OldestSupported is the oldest version that may work with this one as a node, a service or a federated
// installation, or hand over to it in an upgrade in place.
const OldestSupported = "1.3.0"

// IsSupported reports whether a version is OldestSupported or later.
func IsSupported(text string) bool { return Compare(text, OldestSupported) >= 0 }

// Compare orders versions by their numbers, and then by the times of their commits. An invalid
// version is older than every valid one.
func Compare(a, b string) int {
	numberA, buildA, _ := strings.Cut(a, "+")
	numberB, buildB, _ := strings.Cut(b, "+")
	return cmp.Or(semver.Compare("v"+numberA, "v"+numberB), cmp.Compare(findTimestamp(buildA), findTimestamp(buildB)))
}

func findTimestamp(build string) string {
	if timestamp, _, _ := strings.Cut(build, "."); len(timestamp) == 14 {
		return timestamp
	}
	return ""
}
