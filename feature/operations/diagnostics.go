package operations

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/feature/cluster/member"
	"github.com/sotto-edge/sotto/feature/cluster/proxy"
	"github.com/sotto-edge/sotto/feature/operations/preflight"
	"github.com/sotto-edge/sotto/internal/format/oneline"
)

// diagnostics implements adminops.Diagnostics.
type diagnostics struct {
	cfg        *Config
	faults     *health.Monitor
	started    time.Time
	peerHealth proxy.Procedure[struct{}, adminops.NodeHealth] // in a cluster
	doctorRuns sync.Mutex                                     // one at a time
}

func newDiagnostics(cfg *Config, faults *health.Monitor) *diagnostics {
	d := &diagnostics{cfg: cfg, faults: faults, started: time.Now().UTC().Truncate(time.Second)}
	if cfg.Routing != nil {
		d.peerHealth = proxy.NewProcedure(cfg.Routing.Proxy, "health", func(context.Context, struct{}) (adminops.NodeHealth, error) {
			return d.describeNode(), nil
		})
	}
	return d
}

// GetHealth implements adminops.Diagnostics.
func (d *diagnostics) GetHealth(ctx context.Context) adminops.Health {
	all := adminops.Health{Nodes: []adminops.NodeHealth{d.describeNode()}, Unreachable: []string{}}
	if d.cfg.Routing != nil {
		others, err := member.Gather(ctx, d.cfg.Routing, d.peerHealth, struct{}{})
		all.Nodes = append(all.Nodes, others...)
		if partial, ok := errors.AsType[*admin.PartialError](err); ok {
			all.Unreachable = partial.Unreachable
		}
	}
	return all
}

func (d *diagnostics) describeNode() adminops.NodeHealth {
	cfg := d.cfg
	stats, certificate := cfg.Meetings.Stats(), cfg.Certificate.Status()
	node := adminops.NodeHealth{
		Node: cfg.Node, Version: cfg.Version, StartedAt: d.started, Meetings: stats.Rooms, Participants: stats.Sessions,
		CertificateExpiresAt: certificate.NotAfter.UTC(), Services: []adminops.ServiceHealth{}, Alerts: []adminops.Alert{},
	}
	node.DiskFreeBytes, _ = checkDataDisks(cfg.DataDir) // the monitor has the fault
	if err := cfg.Ready(); err != nil {
		node.Reason = oneline.Format(err)
	}
	for _, state := range cfg.Services.States() {
		service := adminops.ServiceHealth{Name: state.Name, Ready: state.Why == nil, Detail: supervisor.DescribeLimitation(state.Name, d.faults.Faults())}
		if state.Why != nil {
			service.Detail = oneline.Format(state.Why)
		}
		node.Services = append(node.Services, service)
	}
	addAlert := func(kind, severity, subject, message, remedy string) {
		node.Alerts = append(node.Alerts, adminops.Alert{Kind: kind, Severity: severity, Subject: subject, Message: message, Remedy: remedy})
	}
	for _, fault := range d.faults.Faults() {
		addAlert(string(fault.Kind), "critical", fault.Subject, fault.Found, fault.Remedy)
		if fault.Unready && node.Reason == "" {
			node.Reason = fault.Found
		}
	}
	for _, advice := range d.faults.Advice() {
		addAlert(string(advice.Kind), "warning", advice.Subject, advice.Found, advice.Remedy)
	}
	node.Ready = node.Reason == ""
	return node
}

// RunDoctor implements adminops.Diagnostics.
func (d *diagnostics) RunDoctor() (findings []adminops.Finding) {
	d.doctorRuns.Lock()
	defer d.doctorRuns.Unlock()
	for _, line := range d.cfg.Examine(d.readRunningConfig()) {
		findings = append(findings, adminops.Finding{Status: string(line.Status), Check: line.Check, Found: line.Found, Remedy: line.Do})
	}
	return findings
}

// readRunningConfig returns the configuration of the start, with the reloadable keys of the last reload.
func (d *diagnostics) readRunningConfig() config.Config {
	cfg := d.cfg.Settings
	if reloaded := d.cfg.Reloaded(); reloaded != nil {
		cfg.Live, cfg.Static = reloaded.Live, cfg.WithReloaded(reloaded.Static)
	}
	return cfg
}

// GetConfig implements adminops.Diagnostics.
func (d *diagnostics) GetConfig() adminops.Configuration {
	return adminops.Configuration{File: d.cfg.ConfigFile, Document: config.FormatMasked(d.readRunningConfig())}
}

// ValidateConfig implements adminops.Diagnostics.
func (d *diagnostics) ValidateConfig(document string) adminops.ConfigValidation {
	running := d.readRunningConfig()
	report := config.Preview([]byte(document), running)
	result := adminops.ConfigValidation{Valid: len(report.Problems) == 0, Errors: convertProblems(report.Problems), Warnings: convertProblems(report.Warnings)}
	if result.Valid {
		if report.Config.Server.DataDir == "" { // it may come from the command line
			report.Config.Server.DataDir = running.Server.DataDir
		}
		result.NeedsRestart = preflight.ListRestartKeys(running.Static, report.Config.Static)
	}
	return result
}

func convertProblems(problems []config.Problem) (converted []adminops.ConfigProblem) {
	for _, p := range problems {
		converted = append(converted, adminops.ConfigProblem{Line: p.Line, Key: p.Key, Message: p.What})
	}
	return converted
}
