// Package update reports new versions from a signed feed, and installs them with in-place upgrades.
// The appliance calls [Open]; under systemd, root runs [ServeUnit].
//
// A node claims the rollout in the database, stages the version and hands over to it. The new process
// waits until its services are ready, and then commits the installation or returns to the old version.
//
// Guarantees:
//   - Only a signed version that is newer than the running one is installed.
//   - One node upgrades at a time, and after a failure no node tries that version unless asked to.
//   - A version that was not committed does not stay installed.
package update

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/control/activity"
	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/control/component"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/format/maintenance"
	"github.com/sotto-edge/sotto/internal/format/oneline"
	"github.com/sotto-edge/sotto/internal/format/release"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/internal/version"
)

const (
	pollInterval    = 2 * time.Second
	stepTimeout     = 15 * time.Minute // for the download, and for the installation
	stablePeriod    = 10 * time.Second // for which the new version's services must stay ready
	readyTimeout    = 2 * time.Minute
	trialTimeout    = readyTimeout + 3*time.Minute // includes the hand-over
	attemptTimeout  = 2*stepTimeout + trialTimeout
	requestLifetime = time.Hour // from the request, and from each node's upgrade
)

// Process is the running appliance.
type Process interface {
	// IsServing is false before this process has taken over, and after it has handed over.
	IsServing() bool
	// ListLosses returns what an upgrade would lose now.
	ListLosses() []string
	// UpgradeTo hands over to an executable. After a success this process stops.
	UpgradeTo(executable string) error
}

// Config configures [Open].
type Config struct {
	// Settings returns the current settings, of which only the window may change.
	Settings   func() config.Update
	DataDir    string
	Executable string // the installed one
	Version    string
	Node       string

	Process      Process
	Database     Database
	ListNodes    func() []admin.Node
	ListServices func() []run.ChildState
	Record       func(activity.Entry)
	Log          *slog.Logger
	Metrics      *obs.Metrics
}

// Updater checks the feed and upgrades this node. It implements adminops.Updates.
type Updater struct {
	component.Parts

	cfg       Config
	checker   *checker
	openedAt  time.Time
	installer installer
	failure   atomic.Pointer[adminops.UpgradeFailure] // of the rollout, as last read
	rejected  bool                                    // this process has failed its trial
}

// Open returns an Updater, which has no task and no metrics without a feed.
func Open(cfg Config) *Updater {
	source := release.Source{URL: cfg.Settings().Feed, Keys: cfg.Settings().Keys}
	u := &Updater{
		cfg: cfg, openedAt: time.Now(), installer: binaryInstaller{source, cfg.Executable},
		checker: &checker{source: source, database: cfg.Database, running: cfg.Version, log: cfg.Log},
	}
	if datadir.IsSeparated(cfg.DataDir) {
		u.installer = unitInstaller{}
	}
	if source.URL != "" {
		u.AddTask("updates", u.followRollout)
		u.Findings = u.listFindings
		obs.Expose(cfg.Metrics, "sotto_update", u.readStats)
	}
	return u
}

func (u *Updater) followRollout(ctx context.Context) error {
	for failing := false; run.Sleep(ctx, pollInterval); {
		if !u.cfg.Process.IsServing() {
			continue
		}
		err := u.advanceRollout(ctx)
		if err != nil && !failing && ctx.Err() == nil {
			u.cfg.Log.Warn("automatic upgrades are suspended", "err", err)
		}
		failing = err != nil
	}
	return nil
}

func (u *Updater) advanceRollout(ctx context.Context) error {
	r, err := readRollout(ctx, u.cfg.Database)
	if err != nil {
		return err
	}
	u.failure.Store(r.Failure)
	if r.Attempt != nil && r.Attempt.Node == u.cfg.Node {
		return u.finishAttempt(ctx, *r.Attempt)
	}
	if u.checker.isDue(r) {
		if _, err := u.checker.checkFeed(ctx); err != nil {
			return err
		}
	}
	if err := updateSchemaPermit(u.cfg.DataDir, u.cfg.Version, r); err != nil {
		return err
	}
	switch {
	case r.Attempt != nil && time.Now().After(r.Attempt.Deadline):
		return u.recordFailure(ctx, *r.Attempt, errors.New("the node did not report a result"))
	case u.isResolved(r.Failure):
		return changeRollout(ctx, u.cfg.Database, func(current *rollout) {
			if current.Failure != nil && current.Failure.At.Equal(r.Failure.At) {
				current.Failure = nil
			}
		})
	case u.mayStart(r) && u.checker.getLast().err == nil && u.installer.checkUsable() == nil && u.findObstacle() == "":
		return u.startAttempt(ctx)
	}
	return nil
}

// isResolved reports whether a failure was that of this node or a removed one, and an operator has
// upgraded this node since or the feed has replaced that version.
func (u *Updater) isResolved(f *adminops.UpgradeFailure) bool {
	if f == nil || u.rejected || slices.ContainsFunc(u.cfg.ListNodes(), func(n admin.Node) bool { return n.Name == f.Node && !n.Self }) {
		return false
	}
	offered := u.checker.getLast().feed.Version
	return version.Compare(u.cfg.Version, f.Version) >= 0 || offered != "" && offered != f.Version
}

func (u *Updater) mayStart(r rollout) bool {
	available := u.checker.findAvailable()
	if available == "" || r.Attempt != nil || r.hasFailed(available) {
		return false
	}
	window, _ := maintenance.Parse(u.cfg.Settings().Window) // the configuration is valid
	return r.isRequested(available) || window.Contains(time.Now())
}

// findObstacle returns what this node waits for before it upgrades, or "".
func (u *Updater) findObstacle() string {
	if losses := u.cfg.Process.ListLosses(); len(losses) > 0 {
		return strings.Join(losses, "; ") + " (`sotto ctl node upgrade --force` accepts that)"
	}
	for _, s := range u.cfg.ListServices() {
		if s.Why != nil && time.Since(u.openedAt) < readyTimeout { // the trial would not cover it
			return "service " + s.Name + " is starting"
		}
	}
	return findBlockingPeer(u.cfg.ListNodes(), u.cfg.Version)
}

// startAttempt is the old process's half of an upgrade.
func (u *Updater) startAttempt(ctx context.Context) error {
	checked, err := u.checker.checkFeed(ctx) // the version may have been withdrawn
	if err != nil || checked.err != nil {
		return err
	}
	a := attempt{Node: u.cfg.Node, Version: checked.feed.Version, Deadline: time.Now().Add(attemptTimeout)}
	for _, s := range u.cfg.ListServices() {
		if s.Why == nil {
			a.Services = append(a.Services, s.Name)
		}
	}
	claimed := false
	if err := changeRollout(ctx, u.cfg.Database, func(r *rollout) {
		if claimed = u.mayStart(*r) && u.checker.findAvailable() == a.Version; claimed {
			r.Attempt, r.Failure = &a, nil
		}
	}); err != nil || !claimed {
		return err
	}
	u.cfg.Log.Info("installing a new version", "version", a.Version)
	u.recordEvent("update.started", a, nil)
	staging, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	executable, err := u.installer.stage(staging, checked.feed)
	if err == nil {
		err = updateSchemaPermit(u.cfg.DataDir, u.cfg.Version, rollout{Attempt: &a})
	}
	if err == nil {
		err = u.cfg.Process.UpgradeTo(executable)
	}
	if err != nil && u.cfg.Process.IsServing() {
		return u.abortAttempt(ctx, a, err)
	}
	return nil
}

// finishAttempt is the half of the process that follows, which is the old version after a crash.
func (u *Updater) finishAttempt(ctx context.Context, a attempt) error {
	if a.Version != u.cfg.Version {
		return u.abortAttempt(ctx, a, errors.New("the node restarted before the new version was confirmed"))
	}
	err := awaitServices(ctx, a.Services, u.cfg.ListServices)
	if err == nil {
		installing, cancel := context.WithTimeout(ctx, stepTimeout)
		defer cancel()
		err = u.installer.commit(installing, a.Version)
	}
	if ctx.Err() != nil || !u.cfg.Process.IsServing() { // the next process decides
		return nil
	}
	if err != nil {
		return u.rollBack(ctx, a, err)
	}
	u.cfg.Log.Info("new version installed", "version", a.Version)
	u.recordEvent("update.installed", a, nil)
	return changeRollout(ctx, u.cfg.Database, func(r *rollout) {
		if r.isCurrent(a) {
			r.Attempt = nil
		}
		if r.isRequested(a.Version) {
			r.RequestExpires = time.Now().Add(requestLifetime)
		}
	})
}

// rollBack hands the meetings back to the previous version.
func (u *Updater) rollBack(ctx context.Context, a attempt, cause error) error {
	u.rejected = true
	recordErr := u.abortAttempt(ctx, a, cause)
	if checkVersion(ctx, u.cfg.Executable, a.Version) == nil { // the failure says why it was not reverted
		return recordErr
	}
	err := u.cfg.Process.UpgradeTo(u.cfg.Executable)
	if err == nil {
		return recordErr
	}
	return changeRollout(ctx, u.cfg.Database, func(r *rollout) {
		if r.hasFailed(a.Version) {
			r.Failure.Error += "; restart the node, because the previous version could not take over: " + oneline.Format(err)
		}
	})
}

func (u *Updater) abortAttempt(ctx context.Context, a attempt, cause error) error {
	reverting, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	return u.recordFailure(ctx, a, errors.Join(cause, u.installer.revert(reverting)))
}

func (u *Updater) recordFailure(ctx context.Context, a attempt, cause error) error {
	u.cfg.Log.Error("automatic upgrade failed", "node", a.Node, "version", a.Version, "err", cause)
	u.recordEvent("update.failed", a, cause)
	return changeRollout(ctx, u.cfg.Database, func(r *rollout) {
		if r.isCurrent(a) {
			r.Attempt, r.Requested = nil, ""
			r.Failure = &adminops.UpgradeFailure{Node: a.Node, Version: a.Version, At: time.Now(), Error: oneline.Format(cause)}
		}
	})
}

func (u *Updater) recordEvent(event string, a attempt, cause error) {
	entry := activity.Entry{Kind: activity.Admin, Event: event, Actor: "node:" + a.Node, Object: a.Version}
	if cause != nil {
		entry.Outcome, entry.Reason = activity.Failed, oneline.Format(cause)
	}
	u.cfg.Record(entry)
}

// awaitServices waits until the named services have been ready for stablePeriod.
func awaitServices(ctx context.Context, names []string, list func() []run.ChildState) error {
	start := time.Now()
	for readySince := start; time.Since(readySince) < stablePeriod; {
		if !run.Sleep(ctx, stablePeriod/20) {
			return ctx.Err()
		}
		for _, s := range list() {
			if s.Why == nil || !slices.Contains(names, s.Name) {
				continue
			}
			if readySince = time.Now(); s.InCrashLoop(readySince) || time.Since(start) > readyTimeout {
				return fmt.Errorf("service %s is not ready with the new version: %w", s.Name, s.Why)
			}
		}
	}
	return nil
}
