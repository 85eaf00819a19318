// Package turnonly composes `sotto turn` and `sotto-turn serve`: a TURN relay without meetings and without a
// database. Start with [Command].
package turnonly

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/daemon"
	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/control/upgrade"
	"github.com/sotto-edge/sotto/feature/operations/preflight"
	"github.com/sotto-edge/sotto/feature/turnserver"
	"github.com/sotto-edge/sotto/feature/turnserver/relaycluster"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/net/httpserver"
	"github.com/sotto-edge/sotto/internal/net/strictapi"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/capability"
	"github.com/sotto-edge/sotto/internal/system/idlememory"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

// turnProcess holds the components of `sotto turn`.
type turnProcess struct {
	opts    daemon.Options
	log     *slog.Logger
	logs    *obs.LogControl
	group   *run.Group
	health  *health.Monitor
	cert    *tlscert.Source
	relay   *turnserver.Server
	cluster *relaycluster.Cluster
	ingress *daemon.Ingress
	admin   *httpserver.Server // nil: the admin interface is off
}

// serve serves TURN alone, whatever turn.enabled says, until the context ends or a component
// fails. It opens the admin interface only if withAdmin is set, port 80 only for ACME, and the
// cluster port only on a member.
func (p *turnProcess) serve(ctx context.Context, withAdmin bool) (err error) {
	opts := p.opts
	if err := p.logs.Set(opts.Config.Log.Format, opts.Config.Log.Level); err != nil {
		return err
	}
	if err := opts.Edition.CheckDirectory(opts.DataDir); err != nil {
		return err
	}
	lock, err := dirlock.Lock(opts.DataDir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, lock.Release()) }()
	public := hostaddr.ResumePublic(opts.Config.Media.PublicAddresses, datadir.PublicAddresses(opts.DataDir), p.log)
	defer public.Close()

	p.group = run.NewGroup(ctx)
	if err = p.start(public, withAdmin); err == nil {
		p.dropCapabilities()
		idlememory.ReleaseStartup()
		p.announce(lock)
		daemon.NotifyReady(opts.Version, p.log)
		idlememory.LimitHeadroom(p.group.Context())
		<-p.group.Context().Done()
	}
	return errors.Join(daemon.ExplainLowPort(err), p.stop())
}

func (p *turnProcess) start(public *hostaddr.Public, withAdmin bool) error {
	cfg, dir := p.opts.Config, p.opts.DataDir
	seed, err := token.LoadSeed(datadir.Seed(dir))
	if err != nil {
		return err
	}
	metrics := obs.NewMetrics(p.opts.Version)
	strictapi.ExposeMetrics(metrics, "sotto")
	p.health = health.NewMonitor(p.log, p.opts.Edition)
	p.health.ExposeMetrics(metrics)
	p.ingress = daemon.NewIngress(cfg.Server, daemon.NewBudget(daemon.RelayBudget, p.log, metrics), p.log, metrics)
	if p.relay, err = turnserver.Open(turnserver.Config{Settings: cfg, Edition: p.opts.Edition, Seed: seed, DataDir: dir, Public: public, Alone: true, Sockets: new(upgrade.Sockets), Budget: p.ingress.Budget, Health: p.health, Log: p.log, Metrics: metrics}); err != nil {
		return err
	}
	if p.cert, err = tlscert.New(tlscert.Config{Files: daemon.GetCertFiles(cfg.TLS), Dir: datadir.TLS(dir), Names: hostaddr.ListHosts(cfg.Media.PublicAddresses)}, p.log.With("for", "turn")); err != nil {
		return err
	}
	if err := p.relay.Start(turnserver.Attachment{Certificate: p.cert}); err != nil {
		return err
	}
	p.cluster = relaycluster.Open(relaycluster.Config{
		Settings: cfg, DataDir: dir, Version: p.opts.Version, Edition: p.opts.Edition, Relay: p.relay, Certificate: p.cert,
		Budget: p.ingress.Budget, Health: p.health, Metrics: metrics, Log: p.log,
	})
	if err := p.startACME(); err != nil {
		return err
	}
	if cfg.TURN.ServesTLS() {
		p.health.WatchCertificate(p.cert, false, metrics) // most clients use UDP
	}
	p.group.Go("fault monitor", p.health.Run)
	p.group.Go("certificate", p.cert.Watch)
	p.group.Go("reload", run.OnHangup(p.reload))
	p.group.Go("drain", run.OnSignal(syscall.SIGUSR1, func() { p.relay.SetDraining(true) })) // as in coturn
	if withAdmin {
		return p.startAdmin(metrics)
	}
	return nil
}

func (p *turnProcess) startAdmin(metrics *obs.Metrics) error {
	server, dir := p.opts.Config.Server, p.opts.DataDir
	cert, err := daemon.OpenAdminCertificate(server, dir, p.log)
	if err != nil {
		return err
	}
	bearer, _, err := token.LoadBearer(datadir.AdminToken(dir))
	if err != nil {
		return err
	}
	l, err := hostaddr.ListenTCP(server.AdminListen)
	if err != nil {
		return fmt.Errorf("server.admin_listen: %w", err)
	}
	handler := admin.New(admin.Config{
		Authorized: bearer.Matches, Metrics: metrics.Handler(), Relay: p.relay, LocalRelay: p.relay, RelayCluster: p.cluster, Ready: p.checkReady,
		Faults: p.health.DescribeFaults, Sources: adminops.Sources{ListAdvice: p.health.DescribeAdvice},
	}, p.log)
	p.admin = p.ingress.NewAdminServer(l, cert, adminaccess.AdmitAdminToken(bearer, handler))
	p.group.Go("admin certificate", cert.Watch)
	p.group.Go("admin", p.admin.Serve)
	return nil
}

// checkReady returns the reason why a load balancer should skip this relay, other than a fault.
func (p *turnProcess) checkReady() error {
	if p.relay.IsDraining() {
		return errors.New("not ready")
	}
	return nil
}

// dropCapabilities keeps what a started relay needs. It loads no further eBPF program, but listens on
// addresses that appear later.
func (p *turnProcess) dropCapabilities() {
	t := p.opts.Config.TURN
	addresses := slices.Concat(t.AdditionalListen, t.AdditionalTLSListen, []string{t.Listen, t.TLSListen, fmt.Sprint(":", t.NATDiscoveryPort)})
	_, use := capability.SelectForEBPF()
	capability.Limit(use|capability.Files|capability.Network|capability.SelectForListening(addresses...), 0, p.log)
}

// announce tells `ctl` and `doctor` of the process, and where its admin interface is. No call depends on
// that, so it keeps trying after a failure.
func (p *turnProcess) announce(lock *dirlock.DirLock) {
	instance := dirlock.Instance{PID: os.Getpid(), URL: p.opts.Config.TURN.Listen, RelayOnly: true, Settings: config.DigestRestartKeys(p.opts.Config.Static)}
	if p.admin != nil {
		instance.Admin = dirlock.FormatAdminURL(p.admin.Addr().String())
		instance.URL = instance.Admin
	}
	if err := lock.Announce(instance); err != nil {
		p.log.Warn("doctor, setup and keepalived may not find this relay until the data directory is writable; ctl uses server.admin_listen", "err", err)
		p.group.Go("announcement", func(ctx context.Context) error {
			for err != nil && run.Sleep(ctx, time.Second) {
				err = lock.Announce(instance)
			}
			<-ctx.Done()
			return nil
		})
	}
	adminURL := cmp.Or(instance.Admin, "off")
	if p.opts.Config.Log.Format != "json" {
		fmt.Fprint(p.opts.Stdout, p.formatBanner(adminURL))
	}
	p.log.Info("serving", "version", p.opts.Version, "admin", adminURL, "turn_only", true)
}

// reload applies the reloadable part of the configuration. An invalid file changes nothing.
func (p *turnProcess) reload() {
	cfg, err := p.opts.Reload()
	if err == nil {
		err = p.relay.Reload(cfg.Static, func() error { return daemon.ApplyLive(cfg.Live, p.cert, p.logs) })
	}
	if err != nil {
		p.log.Error("configuration not reloaded", "err", err)
		return
	}
	p.ingress.RetryIssuance()
	p.log.Info("configuration reloaded")
	if keys := preflight.ListRestartKeys(p.opts.Config.Static, cfg.Static); len(keys) > 0 {
		p.log.Warn("some changes need a restart", "keys", keys)
	}
}

func (p *turnProcess) stop() (err error) {
	p.log.Info("stopping")
	if p.relay != nil {
		err = p.relay.Close()
	}
	if p.cluster != nil {
		err = errors.Join(err, p.cluster.Close())
	}
	return errors.Join(err, daemon.CloseServer(p.admin), p.group.Stop())
}
