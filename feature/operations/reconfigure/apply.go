package reconfigure

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/control/settings"
	"github.com/sotto-edge/sotto/feature/cluster/member"
	"github.com/sotto-edge/sotto/internal/format/oneline"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/cadence"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	pollInterval = 5 * time.Second // of the database, in a cluster and after an error
	// applyDelay lets the request that made a change finish and be audited.
	applyDelay = 250 * time.Millisecond
	// servicesTimeout bounds the wait for services that may never be ready, such as a sealed KMS.
	servicesTimeout = 15 * time.Second
	// unitRestartDelay is the time in which the systemd units notice a new appliance and stop.
	unitRestartDelay = 2 * time.Second
)

// followChanges applies each new revision, until the context ends or the process is replaced.
func (m *Manager) followChanges(ctx context.Context) {
	_, ignored := m.applied.Apply(m.cfg.Base())
	if m.applied.Revision != 0 {
		ignored = append(ignored, m.awaitServices(ctx)...)
	} else if m.cfg.Successor { // the file may have enabled a service
		m.prepareUnits(ctx)
	}
	m.recordOutcome(ctx, m.applied.Revision, ignored)
	for run.Sleep(ctx, applyDelay) {
		stored, err := m.store.load(ctx)
		if err == nil && stored.Revision != 0 && stored.Revision != m.outcome.Load().revision && m.takeTurn(ctx) {
			replaced, problems := m.applyState(ctx, stored)
			if replaced {
				return
			}
			m.recordOutcome(ctx, stored.Revision, problems)
		}
		var poll <-chan time.Time
		if m.routing != nil || err != nil {
			poll = cadence.After(pollInterval)
		}
		select {
		case <-m.wake:
		case <-poll:
		case <-ctx.Done():
		}
	}
}

// awaitServices keeps the next node from stopping its services before those of this one are back.
func (m *Manager) awaitServices(ctx context.Context) (problems []config.Problem) {
	if datadir.IsSeparated(m.cfg.DataDir) && run.Sleep(ctx, unitRestartDelay) {
		if err := settings.StartUnits(ctx); err != nil {
			problems = describeFailure(errors.New("newly enabled services were not started: " + err.Error()))
		}
	}
	ctx, cancel := context.WithTimeout(ctx, servicesTimeout)
	defer cancel()
	for ready := false; !ready && run.Sleep(ctx, applyDelay); {
		ready = true
		for _, service := range m.cfg.Services.States() {
			ready = ready && service.Why == nil
		}
	}
	return problems
}

// prepareUnits has root act on the node's copy before the next start needs its directories and specs.
func (m *Manager) prepareUnits(ctx context.Context) {
	if datadir.IsSeparated(m.cfg.DataDir) {
		_ = settings.StartUnits(ctx) // awaitServices or the health check of the service reports a failure
	}
}

func (m *Manager) takeTurn(ctx context.Context) bool {
	if m.routing == nil {
		return true
	}
	acquired, err := m.store.acquireLease(ctx, m.cfg.Node)
	return acquired && err == nil // the database monitor reports an outage
}

// applyState reports whether this process is being replaced, and otherwise what it has not applied.
func (m *Manager) applyState(ctx context.Context, state settings.State) (replaced bool, problems []config.Problem) {
	if _, err := m.cfg.Reload(); err != nil { // the next process would refuse the file
		return false, describeFailure(err)
	}
	state, _ = m.suspendUnusable(state)
	report, ignored := state.Apply(m.cfg.Base())
	obstacles := m.listObstacles(report)
	if len(obstacles) > 0 && !state.Restart {
		return false, describeFailure(errors.New(strings.Join(obstacles, "; ")))
	}
	if err := state.Write(m.cfg.DataDir); err != nil {
		return false, describeFailure(err)
	}
	m.cfg.Log.Info("applying settings from the console", "revision", state.Revision)
	if !slices.Equal(report.Config.Backup.To, m.cfg.Running.Backup.To) {
		m.prepareUnits(ctx)
	}
	switch {
	case !m.needsNewProcess(report):
		m.applied = state
		m.current.Store(&report.Config)
		if len(m.outcome.Load().problems) > 0 { // the units may not have been started
			ignored = append(ignored, m.awaitServices(ctx)...)
		}
		return false, ignored
	case len(obstacles) > 0:
		m.cfg.Stop(member.ErrRestart)
	default:
		if err := m.upgrader.ApplySettings(); err != nil {
			return false, describeFailure(err)
		}
	}
	return true, nil
}

func (m *Manager) needsNewProcess(next *config.Report) bool {
	changed := config.NeedsRestart(m.cfg.Running.Static, next.Config.Static)
	return slices.ContainsFunc(next.ListSettings(), func(s config.Setting) bool { return !s.Live && slices.Contains(changed, s.Key) })
}

// listObstacles returns the reasons why a configuration needs a restart.
func (m *Manager) listObstacles(next *config.Report) []string {
	if !m.needsNewProcess(next) {
		return nil
	}
	return m.upgrader.ListObstacles(next.Config)
}

func describeFailure(err error) []config.Problem {
	return []config.Problem{{What: oneline.Format(err)}}
}

// recordOutcome makes the node's copy describe what it runs with, and lets the next node proceed.
func (m *Manager) recordOutcome(ctx context.Context, revision int64, problems []config.Problem) {
	defer m.outcome.Store(&outcome{revision, problems})
	if revision == 0 || ctx.Err() != nil || m.upgrader.HandedOver() {
		return
	}
	onDisk, err := settings.Read(m.cfg.DataDir)
	if onDisk.Revision != m.applied.Revision {
		err = m.applied.Write(m.cfg.DataDir)
	}
	if m.routing != nil {
		err = errors.Join(err, m.store.releaseLease(ctx, m.cfg.Node))
	}
	if err != nil {
		m.cfg.Log.Warn("cannot record the state of the stored settings", "err", err)
	}
}

func formatProblem(p config.Problem) string { return strings.TrimPrefix(p.Key+": "+p.What, ": ") }

func (m *Manager) listFaults(context.Context) []health.Fault {
	o := m.outcome.Load()
	if o == nil || len(o.problems) == 0 {
		return nil
	}
	var found []string
	for _, p := range o.problems {
		found = append(found, formatProblem(p))
	}
	return []health.Fault{{
		Kind: health.SettingsNotApplied, Subject: "console settings", Found: "not applied: " + strings.Join(found, "; "),
		Remedy: "remove the cause and run `sotto ctl settings apply`, or change the setting in the console",
	}}
}

// describeNode also wakes a node that is behind, so that nobody watches it wait for its next poll.
func (m *Manager) describeNode(revision int64) adminops.NodeSettings {
	node := adminops.NodeSettings{Node: m.cfg.Node, State: adminops.SettingsApplied, Problems: []adminops.ConfigProblem{}}
	o := m.outcome.Load()
	if o == nil || revision != 0 && o.revision != revision {
		node.State = adminops.SettingsApplying
		m.requestApply()
		return node
	}
	for _, p := range o.problems {
		node.State, node.Problems = adminops.SettingsFailed, append(node.Problems, adminops.ConfigProblem{Key: p.Key, Message: p.What})
	}
	return node
}

func (m *Manager) requestApply() {
	select {
	case m.wake <- struct{}{}:
	default:
	}
}
