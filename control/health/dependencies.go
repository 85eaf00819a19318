package health

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

// WatchDependencies adds the check that reports each failing outside service, and exposes their metrics.
func (m *Monitor) WatchDependencies(set *dependency.Set, metrics *obs.Metrics) {
	var last atomic.Pointer[[]dependency.Status]
	last.Store(new([]dependency.Status))
	m.AddCheck(Interval, func(ctx context.Context) (findings []Fault) {
		statuses := set.List(ctx)
		last.Store(&statuses)
		for _, s := range statuses {
			if s.Failing {
				findings = append(findings, describeFailure(s))
			}
		}
		return findings
	})
	metrics.GaugesFunc("sotto_dependency_last_success_timestamp_seconds",
		"Last successful use of an outside service, in seconds since 1970, or 0 if none is known.", "dependency", func() map[string]float64 {
			values := map[string]float64{}
			for _, s := range *last.Load() {
				values[s.Name] = float64(max(0, s.LastSuccess.Unix()))
			}
			return values
		})
}

// describeFailure accepts a status from another process, which may be of a later release.
func describeFailure(s dependency.Status) Fault {
	f := Fault{Kind: Kind(s.Finding), Subject: fmt.Sprintf("%.100s", strings.ReplaceAll(s.Name, ": ", " ")), Found: s.Error, Remedy: s.Remedy}
	if !f.Kind.IsAdvice() && !slices.Contains(faultKinds, f.Kind) {
		f.Kind = DependencyFailing
	}
	if !s.LastSuccess.IsZero() {
		f.Found += " (last success " + s.LastSuccess.UTC().Format(time.RFC3339) + ")"
	}
	return f
}
