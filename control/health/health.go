// Package health tracks the findings about a running appliance: faults and advice, each with its remedy.
//
// Create a [Monitor], add checks and run it. It is the one source of what /readyz, the log, the
// metrics, the console and `sotto doctor` report, so that they agree.
package health

import (
	"slices"
	"strings"
	"time"
)

// StartupGrace is how long a service may be unavailable before that is a fault.
const StartupGrace = 15 * time.Second

// WaitingPrefix begins the readiness error of a service that cannot start until the operator has acted.
const WaitingPrefix = "waiting for the operator: "

// DatabaseRemedy is the remedy for an unavailable database if the cause is not known.
const DatabaseRemedy = "check that PostgreSQL runs, has a primary and accepts connections from this host; no restart is needed"

// RelayDraining is the line of /readyz while TURN is draining.
const RelayDraining = "turn: draining"

const remedyMark = "; remedy: "

// Fault is a condition that needs the operator. Its Kind says whether it is only advice.
type Fault struct {
	Kind    Kind
	Subject string // a service, or a part such as "database" or "disk"
	Found   string
	Remedy  string
	// Unready means that clients are better served by any other node.
	Unready bool
	// Grace is how long a check must keep returning the finding before the Monitor reports it.
	Grace time.Duration
	// Group names a shared cause. The Monitor reports a check's findings of one kind and group as one.
	Group string
}

// String returns the finding's line in /readyz.
func (f Fault) String() string {
	class := "fault "
	if f.Kind.IsAdvice() {
		class = "advice "
	}
	return strings.ReplaceAll(class+string(f.Kind)+": "+f.Subject+": "+f.Found+remedyMark+f.Remedy, "\n", "; ")
}

// ParseFaults returns the findings in a body of /readyz, without Unready, Grace and Group.
func ParseFaults(body string) (faults []Fault) {
	for line := range strings.Lines(body) {
		class, line, _ := strings.Cut(strings.TrimSpace(line), " ")
		parts := strings.SplitN(line, ": ", 3)
		if class != "fault" && class != "advice" || len(parts) < 3 {
			continue
		}
		if i := strings.LastIndex(parts[2], remedyMark); i >= 0 {
			faults = append(faults, Fault{Kind: Kind(parts[0]), Subject: parts[1], Found: parts[2][:i], Remedy: parts[2][i+len(remedyMark):]})
		}
	}
	return faults
}

// MergeGroups keeps the first finding of each kind and group, and adds the other subjects to its text.
func MergeGroups(findings []Fault) (merged []Fault) {
	others := map[int][]string{}
	for _, f := range findings {
		if i := slices.IndexFunc(merged, func(m Fault) bool { return f.Group != "" && m.Group == f.Group && m.Kind == f.Kind }); i >= 0 {
			others[i] = append(others[i], f.Subject)
		} else {
			merged = append(merged, f)
		}
	}
	for i, subjects := range others {
		merged[i].Found += FormatAffected(subjects)
	}
	return merged
}

// FormatAffected returns the suffix with which a finding names further subjects.
func FormatAffected(subjects []string) string {
	return " (also affected: " + strings.Join(subjects, ", ") + ")"
}
