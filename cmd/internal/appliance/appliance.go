// Package appliance composes `sotto serve` and `sotto turn`: it opens the database, the listeners and
// the features, connects them, and closes them in the reverse order. Start with [Run].
package appliance

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"os"
	"sync/atomic"

	"github.com/sotto-edge/sotto/control/activity"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/control/health"
	"github.com/sotto-edge/sotto/internal/control/supervisor"
	"github.com/sotto-edge/sotto/internal/control/upgrade"
	"github.com/sotto-edge/sotto/internal/datadir"
	"github.com/sotto-edge/sotto/internal/datadir/datamarker"
	"github.com/sotto-edge/sotto/internal/feature/access"
	"github.com/sotto-edge/sotto/internal/feature/cluster/enrollment"
	"github.com/sotto-edge/sotto/internal/feature/cluster/member"
	"github.com/sotto-edge/sotto/internal/feature/identity/identitylink"
	"github.com/sotto-edge/sotto/internal/feature/meetings"
	"github.com/sotto-edge/sotto/internal/feature/messaging"
	"github.com/sotto-edge/sotto/internal/feature/operations"
	"github.com/sotto-edge/sotto/internal/feature/operations/reconfigure"
	inplace "github.com/sotto-edge/sotto/internal/feature/operations/upgrade"
	"github.com/sotto-edge/sotto/internal/feature/recording/library"
	"github.com/sotto-edge/sotto/internal/feature/sip/attach"
	"github.com/sotto-edge/sotto/internal/feature/sip/dialin"
	"github.com/sotto-edge/sotto/internal/feature/turnserver"
	"github.com/sotto-edge/sotto/internal/httpserver"
	"github.com/sotto-edge/sotto/internal/idlememory"
	"github.com/sotto-edge/sotto/internal/logring"
	"github.com/sotto-edge/sotto/internal/obs"
	"github.com/sotto-edge/sotto/internal/store"
	"github.com/sotto-edge/sotto/kms/relay"
)

// doctorHint is appended to errors that `sotto doctor` can explain.
const doctorHint = "run `sotto doctor` for details"

// Options configures Run.
type Options struct {
	Config  config.Config
	DataDir string
	Version string
	// ConfigFile is the path from which Config was read; empty: none.
	ConfigFile string
	// Reload reads the configuration again after SIGHUP.
	Reload func() (config.Config, error)
	// Base returns the last valid configuration that was read, without the settings of the console.
	Base func() *config.Report
	// CPUProfile is the file for CPU profiles, which SIGUSR2 starts and stops; empty: none.
	CPUProfile string
	// Process enables in-place upgrades; nil: they are refused.
	Process *upgrade.Process
	// recentLogs outlasts the restarts within one process.
	recentLogs *logring.Ring
	// Stdout receives the start-up banner, Stderr the log.
	Stdout, Stderr io.Writer

	recovering bool // see reconfigure.Config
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
			return explainLowPort(err)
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
	lock, err := inplace.LockDataDir(opts.Process, opts.Config, opts.DataDir)
	if err != nil {
		return err
	}
	health.AdjustReserve(opts.DataDir)
	ctx, exit := context.WithCancel(ctx)
	defer exit()
	a := &appliance{host: newHost(ctx, opts, log, logs), lock: lock, exit: exit}
	defer func() {
		if a.isSuccessor() || a.upgrader != nil && a.upgrader.HandedOver() {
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
	if a.cluster == nil && a.meetings != nil { // a takeover must not wait for page faults
		defer idlememory.AllowUnmapping(func() bool { return a.meetings.Node.Load().Sessions > 0 || a.turn.HasAllocations() })()
	}
	notifyReady(opts.Version, log)
	<-a.group.Context().Done()
	if a.upgrader != nil {
		a.upgrader.Disable()
	}
	return a.stop()
}

// appliance holds the features of a running process. A witness-only node has only the first group.
type appliance struct {
	*host
	lock    *supervisor.DirLock
	exit    func() // stops the process without an error
	ingress *ingress
	claim   *member.DatabaseClaim
	cluster *member.Member // nil on a single node
	admin   *httpserver.Server

	https     httpsPort
	core      core
	services  *supervisor.Set
	role      enrollment.Role    // for the child services
	identity  *identitylink.Link // nil: no identity service
	kms       *relay.Relay       // nil: no KMS
	kmsAdmin  http.Handler       // nil: no local KMS
	access    *access.Grants
	routing   *member.Routing // nil on a single node
	turn      *turnserver.Server
	meetings  *meetings.Meetings
	phones    *dialin.Phones
	sipParent *attach.Parent       // nil without a child gateway
	messaging *messaging.Messaging // nil without messaging
	upgrader  *inplace.Upgrader
	renderer  library.Renderer // nil without a recording connector
	library   *library.Library

	reloaded atomic.Pointer[config.Config] // nil until the first reload
}

// open opens the features in dependency order. They close in the reverse order, also if it fails.
func (a *appliance) open(ctx context.Context) error {
	a.ingress = newIngress(a.cfg.Server, a.log, a.metrics)
	// The admin listener opens last, and also closes last, so that it can report the shutdown.
	a.closers.Add(func() error { return closeServer(a.admin) })
	steps := []func(context.Context) error{a.openTracing, a.openCluster}
	if a.cfg.Cluster.WitnessOnly {
		steps = append(steps, a.openWitness)
	} else {
		steps = append(steps, a.openCore, a.openServiceLinks, func(ctx context.Context) error { return openSettings(ctx, a) })
		steps = append(steps, a.openAccess, a.openMeetings, a.openMessaging, a.openCalendars, a.openListeners)
	}
	for _, step := range steps {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

// serve takes over from the predecessor, if there is one, and otherwise just starts serving.
func (a *appliance) serve() error {
	if a.isSuccessor() {
		if err := a.upgrader.Succeed(a.group.Context()); err != nil {
			return err
		}
		a.newBanner().logServing()
		return nil
	}
	a.startExclusive()
	if a.cluster != nil {
		a.cluster.Start()
	}
	if err := a.writeWhenPossible(a.announce); err != nil {
		return err
	}
	a.newBanner().print()
	return nil
}

// reload applies the reloadable part of the configuration. An invalid file changes nothing.
func (a *appliance) reload() {
	cfg, err := a.opts.Reload()
	if err != nil {
		a.log.Error("configuration not reloaded", "err", err)
		return
	}
	applyCredentials, err := a.turn.PrepareCredentials(cfg.TURN)
	if err != nil {
		a.log.Error("configuration not reloaded", "err", err)
		return
	}
	if err := a.https.cert.Reload(certFiles(cfg.TLS)); err != nil {
		a.log.Error("configuration not reloaded", "err", err)
		return
	}
	if err := a.logs.Set(cfg.Log.Format, cfg.Log.Level); err != nil {
		a.log.Error("configuration not reloaded", "err", err)
		return
	}
	applyCredentials()
	a.reloaded.Store(&cfg)
	a.ingress.retryIssuance()
	a.log.Info("configuration reloaded")
	a.core.events.Activity.Add(activity.Entry{Kind: activity.Admin, Event: "configuration.reloaded"})
	if keys := operations.ListRestartKeys(a.cfg.Static, cfg.Static); len(keys) > 0 {
		a.log.Warn("some changes need a restart", "keys", keys)
	}
}

func certFiles(t config.TLS) tlscert.Files { return tlscert.Files{Cert: t.CertFile, Key: t.KeyFile} }

func (a *appliance) describeInstance() supervisor.Instance {
	in := supervisor.Instance{PID: os.Getpid(), Admin: supervisor.FormatAdminURL(a.admin.Addr().String())}
	if a.meetings != nil {
		in.URL, in.Media = a.https.url, a.meetings.Node.LocalAddr().String()
	}
	return in
}

// announce tells local tools where this process listens.
func (a *appliance) announce() error { return a.lock.Announce(a.describeInstance()) }
