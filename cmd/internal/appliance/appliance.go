// Package appliance composes the core of `sotto serve` and `sotto-edge serve`: it opens the database, the
// listeners, meetings, TURN, the cluster, access and operations, and closes them in the reverse order. Start
// with [Run]. It imports no other feature: a program passes those as [Plugins].
package appliance

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"sync/atomic"

	"github.com/sotto-edge/sotto/cmd/internal/daemon"
	"github.com/sotto-edge/sotto/control/activity"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/control/upgrade"
	"github.com/sotto-edge/sotto/feature/access"
	"github.com/sotto-edge/sotto/feature/cluster/member"
	"github.com/sotto-edge/sotto/feature/meetings"
	"github.com/sotto-edge/sotto/feature/operations"
	"github.com/sotto-edge/sotto/feature/operations/preflight"
	"github.com/sotto-edge/sotto/feature/operations/reconfigure"
	inplace "github.com/sotto-edge/sotto/feature/operations/upgrade"
	"github.com/sotto-edge/sotto/feature/turnserver"
	"github.com/sotto-edge/sotto/feature/turnserver/meetingrelay"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/net/httpserver"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/datadir/datamarker"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/capability"
	"github.com/sotto-edge/sotto/internal/system/idlememory"
	"github.com/sotto-edge/sotto/internal/telemetry/logring"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/signaling/auth"
)

// doctorHint is appended to errors that `sotto doctor` can explain.
const doctorHint = "run `sotto doctor` for details"

// Options configures Run.
type Options struct {
	daemon.Options
	Plugins Plugins
	// CPUProfile is the file for CPU profiles, which SIGUSR2 starts and stops; empty: none.
	CPUProfile string
	// Process enables in-place upgrades; nil: they are refused.
	Process *upgrade.Process

	recentLogs *logring.Ring // outlasts the restarts within one process
	recovering bool          // see reconfigure.Config
}

// Run serves until the context ends or a component fails.
func Run(ctx context.Context, opts Options) error {
	if err := datamarker.Check(opts.ConfigFile, opts.DataDir); err != nil {
		return err
	}
	opts.recentLogs = new(logring.Ring)
	if opts.Process == nil {
		opts.Process = new(upgrade.Process)
	}
	store.PermitNewerSchemas(datadir.SchemaPermit(opts.DataDir))
	for {
		switch err := runOnce(ctx, opts); {
		case errors.Is(err, member.ErrRestart) && ctx.Err() == nil:
			opts.recovering = errors.Is(err, reconfigure.ErrSuspended)
			if opts.Config, err = opts.Reload(); err != nil {
				return err
			}
		case errors.Is(err, member.ErrRestart) || errors.Is(err, member.ErrLeft):
			return nil
		default:
			return daemon.ExplainLowPort(err)
		}
	}
}

// runOnce starts the components, and stops them when the context ends, one of them fails, or the
// node's cluster membership changes.
func runOnce(ctx context.Context, opts Options) (err error) {
	log, logs := obs.NewLogger(opts.Stderr)
	if err := logs.Set(opts.Config.Log.Format, opts.Config.Log.Level); err != nil {
		return err
	}
	log = slog.New(activity.NewFailures(opts.recentLogs.Attach(log, logring.Appliance).Handler()))
	capability.Limit(capability.All, 0, log) // activates the reserved ones, and keeps them from children
	if err := opts.Edition.CheckDirectory(opts.DataDir); err != nil {
		return err
	}
	if err := inplace.CheckPredecessor(opts.Process); err != nil {
		return err
	}
	deferral := deferDatabase(ctx, opts, log)
	if err := deferral.Do(ctx, func(ctx context.Context) error { return checkSchemas(ctx, opts.Edition, opts.Config, opts.DataDir) }); err != nil {
		return err
	}
	lock, err := inplace.LockDataDir(opts.Process, opts.Config, opts.DataDir)
	if err != nil {
		return err
	}
	health.AdjustReserve(opts.DataDir)
	ctx, exit := context.WithCancel(ctx)
	defer exit()
	a := &Appliance{Host: newHost(ctx, opts, log, logs), Deferral: deferral, lock: lock, exit: exit}
	a.features = opts.Plugins.Attach(a)
	a.Closers.Add(a.Group.Stop)
	defer func() {
		if a.IsSuccessor() || a.upgrader != nil && a.upgrader.HandedOver() {
			err = errors.Join(err, lock.Leave())
		} else {
			err = errors.Join(err, lock.Release())
		}
	}()
	if kind := datadir.Detect(opts.DataDir); kind == datadir.KindKMS || kind == datadir.KindIdentity {
		log.Warn("the data directory holds the files of a service, which the appliance does not use from there",
			"service", kind, "expected", datadir.OfService(opts.DataDir, string(kind)))
	}

	if err = a.open(ctx); err == nil {
		err = a.serve()
	} else {
		err = a.settings.Recover(err)
	}
	if err != nil {
		return errors.Join(err, a.stop())
	}
	if a.upgrader != nil {
		a.upgrader.Enable()
	}
	if a.Cluster == nil && a.Meetings != nil { // a takeover must not wait for page faults
		defer idlememory.AllowUnmapping(func() bool { return a.Meetings.Node.Load().Sessions > 0 || a.turn.HasAllocations() })()
	}
	daemon.NotifyReady(opts.Version, log)
	<-a.Group.Context().Done()
	if a.upgrader != nil {
		a.upgrader.Disable()
	}
	return a.stop()
}

// Appliance is the core of a running process. Its exported fields are for [Features], and each is set
// before the first of their methods that needs it. A witness-only node has only the first group.
type Appliance struct {
	*Host
	Cluster  *member.Member  // nil on a single node
	Deferral *store.Deferral // nil unless the node has started without its database
	features Features
	lock     *dirlock.DirLock
	exit     func() // stops the process without an error
	ingress  *daemon.Ingress
	claim    *member.DatabaseClaim
	admin    *httpserver.Server

	State
	HTTPS HTTPSPort
	Peers *member.PeerServices // nil on a single node

	// Features.OpenLinks may set these, and State.Pins.
	Services *supervisor.Set
	Identity *operations.Identity // nil: no identity service
	Accounts *auth.Accounts       // likewise

	Access    *access.Grants
	Routing   *member.Routing // nil on a single node
	Meetings  *meetings.Meetings
	turn      *turnserver.Server
	public    *hostaddr.Public
	relay     *meetingrelay.Link
	mediaPort turnserver.MediaPort
	upgrader  *inplace.Upgrader

	reloaded atomic.Pointer[config.Config] // nil until the first reload
}

// open opens the features in dependency order. They close in the reverse order, also if it fails.
func (a *Appliance) open(ctx context.Context) error {
	a.ingress = daemon.NewIngress(a.Settings.Server, daemon.NewBudget(daemon.ApplianceBudget, a.Log, a.Metrics), a.Log, a.Metrics)
	// The admin listener opens last, and also closes last, so that it can report the shutdown.
	a.Closers.Add(func() error { return daemon.CloseServer(a.admin) })
	steps := []func(context.Context) error{a.openTracing, a.openCluster}
	if a.Settings.Cluster.WitnessOnly {
		steps = append(steps, a.openWitness)
	} else {
		steps = append(steps, a.openCore, a.openServiceLinks, a.openSettings)
		steps = append(steps, a.openAccess, a.openMeetings, a.features.Open, a.openListeners)
	}
	for _, step := range steps {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

// serve takes over from the predecessor, if there is one, and otherwise just starts serving.
func (a *Appliance) serve() error {
	if a.IsSuccessor() {
		if err := a.upgrader.Succeed(a.Group.Context()); err != nil {
			return err
		}
		a.newBanner().logServing()
		return nil
	}
	startServices := a.sequenceFirstStart()
	a.startExclusive()
	if a.Cluster != nil {
		a.Cluster.Start()
	}
	a.runDeferredSteps()
	if err := a.WriteWhenPossible(a.announce); err != nil {
		return err
	}
	if startServices != nil {
		a.newBanner().printAroundCodes(startServices)
	} else {
		a.newBanner().print()
	}
	return nil
}

// reload applies the reloadable part of the configuration. An invalid file changes nothing.
func (a *Appliance) reload() {
	cfg, err := a.Options.Reload()
	if err == nil {
		err = a.turn.Reload(cfg.Static, func() error { return daemon.ApplyLive(cfg.Live, a.HTTPS.Certificate, a.logs) })
	}
	if err != nil {
		a.Log.Error("configuration not reloaded", "err", err)
		return
	}
	a.reloaded.Store(&cfg)
	a.ingress.RetryIssuance()
	a.Log.Info("configuration reloaded")
	a.Events.Activity.Add(activity.Entry{Kind: activity.Admin, Event: "configuration.reloaded"})
	if keys := preflight.ListRestartKeys(a.Settings.Static, cfg.Static); len(keys) > 0 {
		a.Log.Warn("some changes need a restart", "keys", keys)
	}
}

func (a *Appliance) describeInstance() dirlock.Instance {
	in := dirlock.Instance{PID: os.Getpid(), Admin: dirlock.FormatAdminURL(a.admin.Addr().String())}
	if a.Meetings != nil {
		in.URL, in.Media = a.HTTPS.URL, a.Meetings.Node.LocalAddr().String()
	}
	return in
}

// announce tells local tools where this process listens.
func (a *Appliance) announce() error { return a.lock.Announce(a.describeInstance()) }
