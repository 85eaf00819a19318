// Package maillink is the appliance's side of mail. It passes meeting invitations and health findings
// to the identity service, and exposes that service's mail counters and failures. Start with [Open].
package maillink

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"path/filepath"
	"reflect"
	"slices"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/control/component"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/feature/identity/mail/alerts"
	"github.com/sotto-edge/sotto/internal/net/rpc"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

const (
	checkInterval  = 5 * time.Second
	reportInterval = time.Minute // while nothing changes
	callTimeout    = 3 * time.Second
	// cacheFile keeps the route of alerts for a start without the identity service.
	cacheFile = "mail-route.json"
)

// Config configures a Link.
type Config struct {
	Settings      config.Config
	DataDir, Node string
	Send          func(*http.Request) (*http.Response, error) // to the identity service
	Database      *store.Monitor                              // has sharedstate.Domain
	ListFindings  func() []health.Fault
	Log           *slog.Logger
	Metrics       *obs.Metrics
}

// Link connects the appliance to the mail part of the identity service.
type Link struct {
	Parts component.Parts

	cfg    Config
	state  atomic.Pointer[alerts.MailReport] // the last response
	outage alerts.Tracker                    // owned by run
}

// Open returns a Link. The caller runs its parts.
func Open(cfg Config) *Link {
	l, cached := &Link{cfg: cfg}, new(alerts.MailReport)
	if text, err := atomicfile.Read(filepath.Join(cfg.DataDir, cacheFile), 1<<20); err == nil {
		_ = json.Unmarshal(text, cached) // the next response replaces a damaged file
	}
	l.state.Store(cached)
	l.Parts.AddExclusiveTask("mail reports", l.run)
	obs.Expose(cfg.Metrics, "sotto_mail", func() (alerts.MailStats, error) { return l.state.Load().Stats, nil })
	return l
}

// ListDependencies is a dependency.Source. The identity service has already waited for a failure to last.
func (l *Link) ListDependencies(context.Context) ([]dependency.Status, error) {
	state := l.state.Load()
	if !state.Enabled && state.Failure == "" {
		return nil, nil
	}
	relay := dependency.Service{
		Name: "mail", Finding: string(health.MailFailing), Remedy: "check the SMTP server and the mail settings, then send a test message from the console's Mail page",
	}
	return []dependency.Status{relay.Describe(dependency.Outcomes{LastSuccess: state.LastSent, Error: state.Failure}, time.Now())}, nil
}

func (l *Link) callIdentity(ctx context.Context, timeout time.Duration, path string, in, out any) error {
	client := rpc.Client{Send: l.cfg.Send, Timeout: timeout, MaxResponseBytes: 64 << 10}
	return client.Call(ctx, http.MethodPost, "http://identity"+path, in, out)
}

// isTemporary reports whether a call may succeed later.
func isTemporary(err error) bool {
	refusal, ok := errors.AsType[*rpc.StatusError](err)
	return err != nil && (!ok || refusal.Status >= http.StatusInternalServerError)
}

// collectFindings omits failing mail, which could be mailed only once it has ended.
func (l *Link) collectFindings() (findings []alerts.HealthFinding) {
	for _, f := range l.cfg.ListFindings() {
		if f.Kind != health.MailFailing && len(findings) < alerts.MaxFindings {
			findings = append(findings, alerts.HealthFinding{
				Kind: f.Kind, Subject: fmt.Sprintf("%.100s", f.Subject), Found: fmt.Sprintf("%.500s", f.Found), Remedy: fmt.Sprintf("%.500s", f.Remedy),
			})
		}
	}
	return findings
}

func (l *Link) run(ctx context.Context) error {
	var reported []alerts.HealthFinding
	var next, nextAlert time.Time
	for run.Sleep(ctx, checkInterval) {
		findings, state := l.collectFindings(), l.state.Load()
		if time.Now().Before(next) && !state.Pending && state.Failure == "" && !l.outage.HasPending() && slices.Equal(findings, reported) {
			continue
		}
		err := l.sendReport(ctx, findings)
		if reported, next = findings, time.Now().Add(reportInterval); isTemporary(err) {
			next = time.Time{}
		}
		l.trackOutage(findings, err)
		if time.Now().Before(nextAlert) {
			continue
		}
		if err := l.outage.Flush(time.Now(), func(d alerts.AlertDigest) error { return l.sendOutageAlert(ctx, d) }); err != nil {
			l.cfg.Log.Warn("mail: alert not sent", "err", err, "hint", "see docs/administer/mail.md#alerts")
			nextAlert = time.Now().Add(reportInterval)
		}
	}
	return nil
}

func (l *Link) sendReport(ctx context.Context, findings []alerts.HealthFinding) error {
	state := new(alerts.MailReport)
	if err := l.callIdentity(ctx, callTimeout, alerts.ReportPath, alerts.HealthReport{Node: l.cfg.Node, Findings: findings}, state); err != nil {
		return err
	}
	if old := l.state.Swap(state); old.Enabled != state.Enabled || !reflect.DeepEqual(old.Route, state.Route) {
		text, _ := json.Marshal(alerts.MailReport{Enabled: state.Enabled, Route: state.Route}) // cannot fail
		if err := atomicfile.Put(filepath.Join(l.cfg.DataDir, cacheFile), text, 0o600); err != nil {
			l.cfg.Log.Warn("mail: route of alerts not saved", "err", err)
		}
	}
	if state.Enabled {
		_ = l.forwardDeferred(ctx) // repeated after the next report
	}
	return nil
}
