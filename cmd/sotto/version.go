package main

import (
	"cmp"
	"fmt"
	"runtime"
	"runtime/debug"
)

// version is the next release's, unless a release build sets it with -ldflags.
var version = "0.1.0-dev"

type versionCommand struct{}

// Run prints the version and the build information.
func (versionCommand) Run(env environment) error {
	fmt.Fprintf(env.out, "sotto %s %s %s/%s%s\n", version, runtime.Version(), runtime.GOOS, runtime.GOARCH, revision())
	return nil
}

// revision returns the commit, if the build recorded it.
func revision() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return ""
	}
	commit, dirty := "", ""
	for _, s := range info.Settings {
		switch {
		case s.Key == "vcs.revision":
			commit = " " + s.Value[:min(12, len(s.Value))]
		case s.Key == "vcs.modified" && s.Value == "true":
			dirty = "+"
		}
	}
	return cmp.Or(commit, "") + dirty
}
