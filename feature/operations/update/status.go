package update

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/format/oneline"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
	"github.com/sotto-edge/sotto/internal/version"
)

// toleratedCheckFailures keeps a short outage of the feed from raising an alert.
const toleratedCheckFailures = 2

// ReadStatus implements adminops.Updates.
func (u *Updater) ReadStatus(ctx context.Context) (adminops.UpdateStatus, error) {
	last := u.checker.getLast()
	s := adminops.UpdateStatus{Version: u.cfg.Version, Feed: u.checker.source.URL, Window: u.cfg.Settings().Window, CheckedAt: last.at}
	for _, n := range u.cfg.ListNodes() {
		outdated := version.Compare(last.feed.Version, n.Version) > 0
		s.Nodes = append(s.Nodes, adminops.NodeVersion{Name: n.Name, Version: n.Version, Outdated: outdated, WitnessOnly: n.WitnessOnly})
		if outdated && !n.WitnessOnly {
			s.Available = last.feed.Version
		}
	}
	if s.Feed == "" {
		return s, nil
	}
	if last.err != nil {
		s.CheckError = oneline.Format(last.err)
	}
	if err := u.installer.checkUsable(); err != nil {
		s.ReportOnly = err.Error()
	}
	r, err := readRollout(ctx, u.cfg.Database)
	if r.Attempt != nil {
		s.Upgrading = r.Attempt.Node
	} else if u.checker.findAvailable() != "" {
		s.WaitingFor = u.findObstacle()
	}
	s.Requested, s.Failure = s.Available != "" && r.isRequested(s.Available), r.Failure
	return s, err
}

// CheckFeed implements adminops.Updates.
func (u *Updater) CheckFeed(ctx context.Context) error {
	if u.checker.source.URL == "" {
		return problem.New(http.StatusConflict, "no update feed is configured", "set update.feed and update.keys in the configuration file")
	}
	checked, err := u.checker.checkFeed(ctx)
	if checked.err != nil {
		return problem.New(http.StatusConflict, oneline.Format(checked.err), "check update.feed and update.keys")
	}
	return err
}

// StartRollout implements adminops.Updates.
func (u *Updater) StartRollout(ctx context.Context, wanted string) error {
	if err := u.CheckFeed(ctx); err != nil {
		return err
	}
	s, err := u.ReadStatus(ctx)
	switch {
	case err != nil:
		return err
	case s.Available == "":
		return problem.New(http.StatusConflict, "the feed has no newer version", "")
	case wanted != "" && wanted != s.Available:
		return problem.New(http.StatusConflict, "the feed offers version "+s.Available, "")
	case s.ReportOnly != "":
		return problem.New(http.StatusConflict, s.ReportOnly, "")
	}
	return changeRollout(ctx, u.cfg.Database, func(r *rollout) {
		r.Requested, r.RequestExpires, r.Failure = s.Available, time.Now().Add(requestLifetime), nil
	})
}

func (u *Updater) listFindings(context.Context) (findings []health.Fault) {
	if available := u.checker.findAvailable(); available != "" {
		remedy := "read its changelog, and run `sotto ctl update install` or wait for update.window"
		if err := u.installer.checkUsable(); err != nil {
			remedy = err.Error()
		}
		findings = append(findings, health.Fault{
			Kind: health.UpdateAvailable, Subject: "update", Found: "version " + available + " is available", Remedy: remedy,
		})
	}
	if f := u.failure.Load(); f != nil {
		findings = append(findings, health.Fault{
			Kind: health.UpgradeFailed, Subject: "upgrade", Found: fmt.Sprintf("node %s could not upgrade to %s: %s", f.Node, f.Version, f.Error),
			Remedy: "correct the cause, and run `sotto ctl update install`; if the new version has migrated a database, its backups fail until then",
		})
	}
	return findings
}

// ListDependencies is the dependency.Source of the feed.
func (u *Updater) ListDependencies(context.Context) ([]dependency.Status, error) {
	last := u.checker.getLast()
	if last.at.IsZero() {
		return nil, nil
	}
	outcomes := dependency.Outcomes{LastSuccess: last.succeededAt}
	if last.failures > toleratedCheckFailures {
		outcomes.Error = "new versions cannot be found: " + last.err.Error()
	}
	feed := dependency.Service{Name: "update feed", Finding: string(health.UpdateCheckFailed), Remedy: "`sotto ctl update check` shows the cause"}
	return []dependency.Status{feed.Describe(outcomes, time.Now())}, nil
}

// Stats has the metrics of the update feed.
type Stats struct {
	Available     int   `metric:"available" help:"1 if the update feed has a newer version than this node."`
	CheckFailures int64 `metric:"check_failures_total" help:"Checks in which the update feed was unreachable, invalid or out of date."`
}

func (u *Updater) readStats() (Stats, error) {
	s := Stats{CheckFailures: u.checker.failures.Load()}
	if u.checker.findAvailable() != "" {
		s.Available = 1
	}
	return s, nil
}
