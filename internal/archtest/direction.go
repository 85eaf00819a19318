package archtest

import (
	"fmt"
	"slices"
	"strings"
)

// domains are the top-level directories that may hold Go packages.
var domains = map[string]bool{
	"cmd": true, "bench": true, "client": true, "web": true, "internal": true,
	"sfu": true, "turn": true, "perc": true, "signaling": true, "kms": true,
	"messaging": true, "control": true, "bpf": true, "sip": true,
}

// edges lists the other domains that a domain may import. A new edge needs its reason in
// docs/architecture.md.
var edges = map[string][]string{
	"sfu":       {"perc"},           // SRTP
	"signaling": {"sfu"},            // a session joins a conference
	"turn":      {"bpf"},            // the kernel relay
	"sip":       {"client", "perc"}, // the gateway joins meetings as a client
}

// frontends are the subpackages that may import the root package of their domain, because they
// adapt the outside world to it.
var frontends = map[string]bool{"signaling/ws": true, "signaling/whip": true, "signaling/auth": true, "client/probe": true}

// browserStack is for clients and tests only: the server does not use a PeerConnection.
const browserStack = "github.com/pion/webrtc/"

// Direction checks the import table.
func Direction(files []*File) []Finding {
	var out []Finding
	for _, f := range files {
		if top := first(f.Dir); !domains[top] {
			out = append(out, Finding{f.Path, 0, fmt.Sprintf("top-level directory %q is not a domain in the import table", top)})
			continue
		}
		for _, spec := range f.AST.Imports {
			if why := refused(f, imported(spec)); why != "" {
				out = append(out, Finding{f.Path, f.line(spec), why})
			}
		}
	}
	return out
}

// refused says why the file may not import the package, "" when it may.
func refused(f *File, pkg string) string {
	dir := withinDomain(f.Dir)
	from := first(dir)
	if strings.HasPrefix(pkg, browserStack) && from != "client" && from != "bench" && !f.Test {
		return "imports " + pkg + ": only client, bench and tests may"
	}
	target, ours := strings.CutPrefix(pkg, Module+"/")
	if !ours {
		return ""
	}
	to := first(withinDomain(target))
	switch {
	case to == "internal":
		return ""
	case from == to:
		if target == to && dir != to && !frontends[dir] {
			return fmt.Sprintf("subpackage %s imports its root package %s", f.Dir, to)
		}
		return ""
	case from == "internal":
		return fmt.Sprintf("internal package %s imports %s: internal packages may not import a domain", f.Dir, target)
	case to == "cmd":
		return fmt.Sprintf("%s imports %s: no package may import cmd", f.Dir, target)
	case to == "web" || to == "bench":
		if from == "cmd" {
			return ""
		}
		return fmt.Sprintf("%s imports %s: only cmd may", f.Dir, target)
	case from == "cmd" || from == "bench" || from == "client":
		return ""
	case to == "client" && f.Test:
		return ""
	case slices.Contains(edges[from], to):
		return ""
	case target == "signaling/wire" && slices.Contains(edges[from], "client"): // its types are in the client's API
		return ""
	}
	return fmt.Sprintf("%s imports %s: no such edge in the import table", f.Dir, target)
}

// withinDomain maps internal/DOMAIN/name to DOMAIN/name. Such a package belongs to the domain and
// follows its rules; it is placed there so that cmd can import it and other programs cannot.
func withinDomain(dir string) string {
	if rest, ok := strings.CutPrefix(dir, "internal/"); ok && domains[first(rest)] {
		return rest
	}
	return dir
}

func first(dir string) string {
	top, _, _ := strings.Cut(dir, "/")
	return top
}
