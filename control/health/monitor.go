package health

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/control/edition"
	"github.com/sotto-edge/sotto/internal/system/cadence"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

// Interval is the pause between two runs of a check that does I/O.
const Interval = 5 * time.Second

const checkTimeout = 30 * time.Second

// A Check returns the current findings about one part. Calls are never concurrent.
type Check = func(context.Context) []Fault

// Monitor runs checks, and logs when a finding begins or ends. Its methods are safe for concurrent use.
type Monitor struct {
	log     *slog.Logger
	program edition.Edition
	added   chan struct{}

	mu          sync.Mutex
	sources     []*source
	subscribers []func(f Fault, active bool)
}

// source is a check and its results.
type source struct {
	check    Check
	interval time.Duration
	since    map[findingID]time.Time // owned by the check's goroutine
	reported []Fault                 // guarded by Monitor.mu
}

type findingID struct {
	kind    Kind
	subject string
}

func (f Fault) id() findingID { return findingID{f.Kind, f.Subject} }

// NewMonitor returns a Monitor without checks. Its findings quote the commands of program.
func NewMonitor(log *slog.Logger, program edition.Edition) *Monitor {
	return &Monitor{log: log, program: program, added: make(chan struct{}, 1)}
}

// ExposeMetrics registers a gauge for each kind.
func (m *Monitor) ExposeMetrics(metrics *obs.Metrics) {
	expose := func(label, help string, kinds []Kind, list func() []Fault) {
		for _, kind := range kinds {
			metrics.GaugeFunc("sotto_"+label, help, func() float64 {
				if slices.ContainsFunc(list(), func(f Fault) bool { return f.Kind == kind }) {
					return 1
				}
				return 0
			}, obs.Label{Name: label, Value: string(kind)})
		}
	}
	expose("fault", "1 while the node has a fault of this kind. /readyz and the log name the remedy.", faultKinds, m.Faults)
	expose("advice", "1 while advice of this kind applies to the node. /readyz?strict and the log name the remedy.", adviceKinds, m.Advice)
}

// AddCheck adds a check, before or during Run. Each has its own goroutine, so one that hangs delays no other.
func (m *Monitor) AddCheck(interval time.Duration, check Check) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.sources = append(m.sources, &source{check: check, interval: interval})
	select {
	case m.added <- struct{}{}:
	default:
	}
}

// Subscribe adds a function that is called when a finding begins or ends. It must not block, and calls
// for different checks may be concurrent.
func (m *Monitor) Subscribe(notify func(f Fault, active bool)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.subscribers = append(m.subscribers, notify)
}

// Faults returns the current findings that are not advice.
func (m *Monitor) Faults() []Fault { return m.listFindings(false) }

// Advice returns the current advice.
func (m *Monitor) Advice() []Fault { return m.listFindings(true) }

// DescribeFaults returns the lines of /readyz, and whether a fault makes the node unready.
func (m *Monitor) DescribeFaults() (lines []string, unready bool) {
	for _, fault := range m.Faults() {
		lines, unready = append(lines, fault.String()), unready || fault.Unready
	}
	return lines, unready
}

// DescribeAdvice returns the further lines of /readyz?strict.
func (m *Monitor) DescribeAdvice() (lines []string) {
	for _, advice := range m.Advice() {
		lines = append(lines, advice.String())
	}
	return lines
}

func (m *Monitor) listFindings(advice bool) (findings []Fault) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, s := range m.sources {
		findings = append(findings, s.reported...)
	}
	return slices.DeleteFunc(findings, func(f Fault) bool { return f.Kind.IsAdvice() != advice })
}

// Run runs the checks until the context ends.
func (m *Monitor) Run(ctx context.Context) error {
	var checks sync.WaitGroup
	defer checks.Wait()
	for started := 0; ; {
		m.mu.Lock()
		for _, s := range m.sources[started:] {
			checks.Go(func() {
				for m.runCheck(ctx, s); cadence.Await(ctx, s.interval); {
					m.runCheck(ctx, s)
				}
			})
		}
		started = len(m.sources)
		m.mu.Unlock()
		select {
		case <-m.added:
		case <-ctx.Done():
			return nil
		}
	}
}

func (m *Monitor) runCheck(ctx context.Context, s *source) {
	limited, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	current := MergeGroups(s.selectDue(s.check(limited), time.Now()))
	if ctx.Err() != nil { // the shutdown has caused the result
		return
	}
	for i, f := range current {
		current[i].Found, current[i].Remedy = m.program.RenameCommands(f.Found), m.program.RenameCommands(f.Remedy)
	}
	m.mu.Lock()
	previous, subscribers := s.reported, m.subscribers
	s.reported = current
	m.mu.Unlock()
	announce := func(findings []Fault, active bool) {
		for _, f := range findings {
			m.logChange(f, active)
			for _, notify := range subscribers {
				notify(f, active)
			}
		}
	}
	announce(subtract(previous, current), false)
	announce(subtract(current, previous), true)
}

// selectDue returns the findings that have outlasted their grace, oldest first.
func (s *source) selectDue(findings []Fault, now time.Time) (due []Fault) {
	since := map[findingID]time.Time{}
	for _, f := range findings {
		first, seen := s.since[f.id()]
		if !seen {
			first = now
		}
		if since[f.id()] = first; now.Sub(first) >= f.Grace {
			due = append(due, f)
		}
	}
	s.since = since
	// The oldest finding of a group stands for it, so that a later one does not clear its alert.
	slices.SortStableFunc(due, func(a, b Fault) int { return since[a.id()].Compare(since[b.id()]) })
	return due
}

func (m *Monitor) logChange(f Fault, active bool) {
	switch advice := f.Kind.IsAdvice(); {
	case f.Kind == CertificateWarning && active: // it becomes a fault unless someone acts
		m.log.Warn("advice applies", "advice", f.Kind, "subject", f.Subject, "found", f.Found, "remedy", f.Remedy)
	case advice && active:
		m.log.Info("advice applies", "advice", f.Kind, "subject", f.Subject, "found", f.Found, "remedy", f.Remedy)
	case advice:
		m.log.Info("advice no longer applies", "advice", f.Kind, "subject", f.Subject)
	case !active:
		m.log.Info("fault cleared", "fault", f.Kind, "subject", f.Subject)
	case f.Kind == ConnectorNotApproved: // every connector begins this way
		m.log.Warn("fault detected", "fault", f.Kind, "subject", f.Subject, "found", f.Found, "remedy", f.Remedy)
	default:
		m.log.Error("fault detected", "fault", f.Kind, "subject", f.Subject, "found", f.Found, "remedy", f.Remedy)
	}
}

// subtract returns the findings of a whose kind and subject are not in b.
func subtract(a, b []Fault) []Fault {
	return slices.DeleteFunc(slices.Clone(a), func(f Fault) bool {
		return slices.ContainsFunc(b, func(g Fault) bool { return f.id() == g.id() })
	})
}
