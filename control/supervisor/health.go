package supervisor

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/run"
)

var errNotStarted = errors.New("not started")

// IsWaiting reports whether a readiness error has health.WaitingPrefix.
func IsWaiting(readiness error) bool {
	return readiness != nil && strings.HasPrefix(readiness.Error(), health.WaitingPrefix)
}

// readState returns the state of the service, and whether it should be running.
func (m *member) readState() (run.ChildState, bool) {
	if child := m.child.Load(); child != nil {
		return child.State(), true
	}
	return run.ChildState{Name: m.Name, Why: errNotStarted}, m.demanded.Load()
}

// States returns the state of each enabled service. Like Demand, it starts those that have been
// enabled meanwhile.
func (s *Set) States() (states []run.ChildState) {
	for _, m := range s.members {
		if m.EnableFile != "" {
			s.Demand(m.Name)
		}
		if state, expected := m.readState(); expected {
			states = append(states, state)
		}
	}
	return states
}

// StatusLines returns States as the lines of /readyz. The line of a running service names its fault.
func (s *Set) StatusLines(faults []health.Fault) (lines []string) {
	for _, state := range s.States() {
		line := state.Name + ": " + describeReadiness(state)
		if limit := DescribeLimitation(state.Name, faults); state.Why == nil && limit != "" {
			line += ", but " + limit
		}
		lines = append(lines, line)
	}
	return lines
}

// DescribeLimitation returns why a service cannot do its work although it runs, or "".
func DescribeLimitation(service string, faults []health.Fault) string {
	for _, f := range faults {
		if f.Subject == service && (f.Kind == health.ConnectorNotApproved || f.Kind == health.DLPWithoutProvider) {
			return f.Found
		}
	}
	return ""
}

func describeReadiness(state run.ChildState) string {
	if state.Why == nil {
		return "ready"
	}
	return "not ready: " + strings.ReplaceAll(state.Why.Error(), "\n", "; ")
}

// ListFaults returns the services that keep crashing or stay not ready. One goroutine must call it
// periodically, because the calls measure how long a service has been not ready.
func (s *Set) ListFaults(now time.Time) (faults []health.Fault) {
	for _, m := range s.members {
		if m.EnableFile != "" && !m.demanded.Load() { // the command that enabled it may not have reached the admin port
			s.Demand(m.Name)
		}
		state, expected := m.readState()
		if !expected {
			continue
		}
		logHint := "see the log lines with process=" + m.Name
		if datadir.IsSeparated(s.cfg.DataDir) {
			state, logHint = addUnitCrashes(state, s.cfg.DataDir), "see `journalctl -u sotto@"+m.Name+"`"
		}
		if state.Why == nil {
			m.unreadySince = time.Time{}
		} else if m.unreadySince.IsZero() {
			m.unreadySince = now
		}
		switch loss := describeLoss(m.Name, state.Why); {
		case loss != nil:
			faults = append(faults, *loss)
		case state.InCrashLoop(now):
			faults = append(faults, health.Fault{
				Kind: health.CrashLoop, Subject: m.Name, Found: fmt.Sprintf("exited %d times in a row: %s", state.Crashes.Count, state.Crashes.Cause),
				Remedy: "correct that error, and the service restarts automatically; " + logHint,
			})
		case state.Why != nil && now.Sub(m.unreadySince) >= health.StartupGrace:
			faults = append(faults, health.Fault{
				Kind: health.ServiceNotReady, Subject: m.Name, Found: describeReadiness(state), Remedy: m.suggestRemedy(state.Why, logHint),
			})
		}
	}
	return faults
}

func (d Descriptor) suggestRemedy(readiness error, logHint string) string {
	switch {
	case IsWaiting(readiness):
		return "follow that instruction, and the service starts automatically"
	case d.Remedy != "":
		return d.Remedy + "; otherwise " + logHint
	case d.Data != nil && d.Data.Database != "":
		return "check that the PostgreSQL of " + d.Name + ".database is reachable; " + logHint
	}
	return logHint
}
