// Package health tracks the faults of a running appliance, each with its remedy.
//
// Create a [Monitor] and run it. It is the one source of what /readyz, the log, the metrics and
// `sotto doctor` report, so that they agree.
package health

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/obs"
)

// Kind classifies a fault. It is the label of the metric sotto_fault.
type Kind string

// The kinds of faults.
const (
	CrashLoop           Kind = "crash_loop"
	ServiceNotReady     Kind = "service_not_ready"
	DatabaseUnavailable Kind = "database_unavailable"
	DatabaseLost        Kind = "database_lost"
	DiskFull            Kind = "disk_full"
	CertificateInvalid  Kind = "certificate_invalid"
	Overloaded          Kind = "overloaded"
)

var kinds = []Kind{CrashLoop, ServiceNotReady, DatabaseUnavailable, DatabaseLost, DiskFull, CertificateInvalid, Overloaded}

const (
	checkInterval = time.Second
	linePrefix    = "fault "
	remedyMark    = "; remedy: "
)

// Fault is a condition that needs the operator.
type Fault struct {
	Kind    Kind
	Subject string // a service, "database", "disk", "media" or "certificate"
	Found   string
	Remedy  string
	// Unready means that clients are better served by any other node.
	Unready bool
}

// String returns the fault's line in /readyz.
func (f Fault) String() string {
	return linePrefix + string(f.Kind) + ": " + f.Subject + ": " + strings.ReplaceAll(f.Found, "\n", "; ") + remedyMark + f.Remedy
}

// ParseFaults returns the faults in a body of /readyz, without Unready.
func ParseFaults(body string) (faults []Fault) {
	for line := range strings.Lines(body) {
		line, isFault := strings.CutPrefix(strings.TrimSpace(line), linePrefix)
		parts := strings.SplitN(line, ": ", 3)
		if !isFault || len(parts) < 3 {
			continue
		}
		if i := strings.LastIndex(parts[2], remedyMark); i >= 0 {
			faults = append(faults, Fault{Kind: Kind(parts[0]), Subject: parts[1], Found: parts[2][:i], Remedy: parts[2][i+len(remedyMark):]})
		}
	}
	return faults
}

// Monitor checks for faults every second and logs when one begins or ends. Its methods are safe for
// concurrent use.
type Monitor struct {
	check  func(now time.Time) []Fault
	log    *slog.Logger
	faults atomic.Pointer[[]Fault]
}

// NewMonitor returns a Monitor and registers its metric. Only Run calls check.
func NewMonitor(check func(now time.Time) []Fault, log *slog.Logger, metrics *obs.Metrics) *Monitor {
	m := &Monitor{check: check, log: log}
	m.faults.Store(new([]Fault))
	for _, kind := range kinds {
		metrics.GaugeFunc("sotto_fault", "1 while the node has a fault of this kind. /readyz and the log name the remedy.", func() float64 {
			if slices.ContainsFunc(m.Faults(), func(f Fault) bool { return f.Kind == kind }) {
				return 1
			}
			return 0
		}, obs.Label{Name: "fault", Value: string(kind)})
	}
	return m
}

// Faults returns the result of the last check. The caller must not modify it.
func (m *Monitor) Faults() []Fault { return *m.faults.Load() }

// Run checks until the context ends.
func (m *Monitor) Run(ctx context.Context) error {
	tick := time.NewTicker(checkInterval)
	defer tick.Stop()
	for {
		previous, current := m.Faults(), m.check(time.Now())
		for _, f := range subtract(previous, current) {
			m.log.Info("fault cleared", "fault", f.Kind, "subject", f.Subject)
		}
		for _, f := range subtract(current, previous) {
			m.log.Error("fault detected", "fault", f.Kind, "subject", f.Subject, "found", f.Found, "remedy", f.Remedy)
		}
		m.faults.Store(&current)
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil
		}
	}
}

// subtract returns the faults of a whose kind and subject are not in b.
func subtract(a, b []Fault) []Fault {
	return slices.DeleteFunc(slices.Clone(a), func(f Fault) bool {
		return slices.ContainsFunc(b, func(g Fault) bool { return f.Kind == g.Kind && f.Subject == g.Subject })
	})
}
