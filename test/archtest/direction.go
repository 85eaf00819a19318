package archtest

import (
	"fmt"
	"slices"
	"strings"
)

// layer is a package's place in the dependency order. A package imports only its own layer and
// lower ones.
type layer int

const (
	library layer = iota + 1 // internal/SUBJECT/NAME
	domain                   // the keys of domains
	feature                  // feature/NAME
	process                  // cmd and bench
	testLab                  // test
)

// component is a library, domain, feature or program: the unit between which imports are restricted.
type component struct {
	layer layer
	name  string
}

// domains maps each domain to the other domains that it may import. A new edge needs its reason in
// docs/architecture.md.
var domains = map[string][]string{
	"sfu":       {"perc"}, // SRTP
	"signaling": {"sfu"},  // a session joins a conference
	"turn":      {"bpf"},  // the kernel relay
	"client":    {"sfu", "turn", "perc", "signaling", "kms", "control", "bpf"},
	"perc":      nil, "kms": nil, "control": nil, "bpf": nil,
}

// subjects are the directories of internal. Linker flags name version.
var subjects = []string{"auth", "format", "media", "net", "storage", "system", "telemetry", "version"}

// frontends are the subpackages that may import the root package of their domain, because they
// adapt the outside world to it.
var frontends = map[string]bool{"signaling/ws": true, "signaling/whip": true, "signaling/auth": true, "client/pcm": true}

// browserStack is for clients and tests only: the server does not use a PeerConnection.
const browserStack = "github.com/pion/webrtc/"

// Direction checks that every import follows the layers.
func Direction(files []*File) []Finding {
	var out []Finding
	for _, f := range files {
		from, ok := classify(f.Dir)
		if !ok {
			out = append(out, Finding{f.Path, 0, fmt.Sprintf("directory %q belongs to no layer", f.Dir)})
			continue
		}
		for _, spec := range f.AST.Imports {
			if why := checkImport(f, from, imported(spec)); why != "" {
				out = append(out, Finding{f.Path, f.line(spec), why})
			}
		}
	}
	return out
}

// classify returns the component of a directory.
func classify(dir string) (_ component, ok bool) {
	top, below, _ := strings.Cut(dir, "/")
	second, _, _ := strings.Cut(below, "/")
	switch top {
	case "internal":
		return component{library, second}, slices.Contains(subjects, second)
	case "feature":
		return component{feature, second}, second != ""
	case "cmd", "bench", "web":
		return component{process, top}, true
	case "test":
		return component{testLab, top}, true
	}
	_, ok = domains[top]
	return component{domain, top}, ok
}

// checkImport returns the reason why the file may not import the package, or "" if it may.
func checkImport(f *File, from component, pkg string) string {
	if strings.HasPrefix(pkg, browserStack) && !mayUseBrowserStack(f, from) {
		return "imports " + pkg + ": only clients, bench and tests may"
	}
	target, ours := strings.CutPrefix(pkg, Module+"/")
	if !ours || from.layer == testLab {
		return ""
	}
	to, _ := classify(target)
	if rule := findBrokenRule(f, from, to, target); rule != "" {
		return fmt.Sprintf("%s imports %s: %s", f.Dir, target, rule)
	}
	return ""
}

func mayUseBrowserStack(f *File, from component) bool {
	return f.Test || from.layer == testLab || from.name == "client" || from.name == "bench" ||
		f.Dir == "feature/recording/ingest" // runs in the streaming connector, which is a client
}

func findBrokenRule(f *File, from, to component, target string) string {
	unless := func(allowed bool, rule string) string {
		if allowed {
			return ""
		}
		return rule
	}
	switch {
	case to.layer == testLab:
		return unless(f.Test || from.name == "bench", "only tests and bench may import the test lab")
	case to == from:
		return unless(from.layer != domain || target != to.name || f.Dir == target || frontends[f.Dir], "a subpackage imports its root package")
	case to.layer == process:
		return unless(from == component{process, "cmd"}, "only cmd may import a program")
	case to.layer == library || from.layer == process:
		return ""
	case from.layer == library:
		return unless(to == component{domain, "perc"}, "a library may import only libraries and perc")
	case from.layer == feature:
		return unless(to.layer == domain || to.name == "cluster", "cmd connects features, except that all may import the cluster")
	case f.Dir == "turn/coturn" && target == "control/config": // it converts one to the other
		return ""
	case f.Path == "sfu/example_test.go" && target == "signaling/sdp": // it is an application, and its clients need SDP
		return ""
	case to.layer == feature:
		return "a domain may not import a feature"
	}
	return unless(slices.Contains(domains[from.name], to.name) || to.name == "client" && f.Test, "no such edge between domains")
}
