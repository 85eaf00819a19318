// Package sipserver composes the process of the SIP gateway. [Run] runs a gateway from a
// configuration file, and [RunChild] one that gets its settings from an appliance.
package sipserver

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/netip"
	"net/url"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/feature/backups"
	sipapi "github.com/sotto-edge/sotto/feature/sip/admin"
	"github.com/sotto-edge/sotto/feature/sip/attach"
	"github.com/sotto-edge/sotto/feature/sip/fraud"
	"github.com/sotto-edge/sotto/feature/sip/gateway"
	"github.com/sotto-edge/sotto/feature/sip/phonelink"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
	db "github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/storage/store/lossmarker"
	"github.com/sotto-edge/sotto/internal/system/memo"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

// Config configures a gateway process.
type Config struct {
	Dir     string // the gateway's own data directory
	Backups backups.Schedule
	Version string
	Stdout  io.Writer // receives the start-up banner of Run
	Stderr  io.Writer
	Log     *slog.Logger // nil: as in service.Config
	// CPUProfile is the file for CPU profiles, which SIGUSR2 starts and stops; empty: none.
	CPUProfile string
	// PublicAddresses is media.public_addresses, the default of sip.public_address.
	PublicAddresses []string
	Site            attach.Site
}

// process holds the components of a running gateway.
type process struct {
	Config
	settings    config.SIP
	separate    bool // not the child of an appliance
	server      phonelink.Config
	certificate func(*tls.ClientHelloInfo) (*tls.Certificate, error)

	host    *service.Process
	group   *run.Group
	monitor *monitor
	gateway atomic.Pointer[gateway.Gateway] // nil while starting
}

func (p *process) expectRestart() {
	if g := p.gateway.Load(); g != nil {
		g.ExpectRestart()
	}
}

// stopOnSignal returns a task that, on SIGUSR1, stops the gateway without hanging up its calls.
func (p *process) stopOnSignal(stop func()) func(context.Context) error {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGUSR1)
	return func(ctx context.Context) error {
		defer signal.Stop(signals)
		select {
		case <-signals:
			p.expectRestart()
			stop()
			<-ctx.Done()
		case <-ctx.Done():
		}
		return nil
	}
}

// Run serves a gateway that connects to settings.ServerURL, until the context ends or a component
// fails.
func Run(ctx context.Context, cfg Config, settings config.SIP) error {
	if settings.ServerURL == "" || settings.ServerToken == "" {
		return errors.New("sip: a separate gateway needs sip.server_url, and sip.server_token from `sotto ctl sip token`")
	}
	return runProcess(ctx, cfg, func(ctx context.Context, p *process) (err error) {
		p.settings, p.separate = settings, true
		p.server = phonelink.Config{URL: settings.ServerURL, Token: settings.ServerToken, TLS: &tls.Config{MinVersion: tls.VersionTLS12}}
		if settings.ServerCAFile != "" {
			if p.server.TLS.RootCAs, err = certfile.LoadPool(settings.ServerCAFile); err != nil {
				return fmt.Errorf("sip.server_ca_file: %w", err)
			}
		}
		if settings.TLSListen != "" {
			source, err := tlscert.New(tlscert.Config{
				Files: tlscert.Files{Cert: settings.CertFile, Key: settings.KeyFile},
				Dir:   datadir.TLS(p.Dir), Names: strings.Fields(settings.Domain + " " + settings.ContactHost + " " + settings.PublicAddress),
			}, p.Log)
			if err != nil {
				return err
			}
			p.certificate = source.TLSConfig().GetCertificate
			p.group.Go("certificate", source.Watch)
		}
		return p.serve(ctx)
	})
}

// runProcess runs a gateway whose settings serve supplies; see service.Run.
func runProcess(ctx context.Context, cfg Config, serve func(context.Context, *process) error) error {
	if kind := datadir.Detect(cfg.Dir); kind != datadir.KindUnknown && kind != datadir.KindSIP {
		return fmt.Errorf("sip: %s is the data directory of %s: the gateway needs its own", cfg.Dir, kind.Title())
	}
	options := service.Config{Dir: cfg.Dir, ReadySocket: filepath.Join(cfg.Dir, datadir.SIPOpsSocket), Stderr: cfg.Stderr, Log: cfg.Log}
	return service.Run(ctx, options, func(ctx context.Context, s *service.Process) error {
		p := &process{Config: cfg, host: s, group: s.Group, monitor: newMonitor(cfg.Version)}
		p.Log = s.Log
		if err := s.ServeStatus(p.monitor.checkReady, p.monitor.withConnectorStatus()); err != nil {
			return err
		}
		p.group.Go("restart signal", p.stopOnSignal(s.Stop))
		memo.Enable()
		p.group.Go("garbage collector", paceCollector)
		if cfg.CPUProfile != "" {
			p.group.Go("profile", obs.CPUProfile(cfg.CPUProfile, p.Log))
		}
		return serve(ctx, p)
	})
}

// serve runs the gateway, and stops its calls, then the CDR queue, the link and the database.
func (p *process) serve(ctx context.Context) (err error) {
	if p.settings.Name == "" {
		if p.settings.Name, err = os.Hostname(); err != nil {
			return fmt.Errorf("sip.name: %w", err)
		}
	}
	b := budget.New(budget.ServiceLimit, p.Log)
	obs.Expose(p.monitor.metrics, "sotto_sip_unauthenticated", func() (budget.Stats, error) { return b.Stats(), nil })
	if err := p.monitor.serveTCP(p.group, p.settings.MetricsListen, b, p.Log); err != nil {
		return err
	}
	marker := service.SIPData(p.Dir, p.settings.Database).LossMarker()
	if !p.separate { // `sotto migrate` moves only the database of a child
		marker.SQLite = service.SIPData(p.Dir, "").Store().Database
	}
	database, err := p.openStore(ctx, marker)
	if errors.Is(err, context.Canceled) {
		return nil
	} else if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, database.Close()) }()
	p.server.Log, p.server.KeyFile = p.Log, filepath.Join(p.Dir, datadir.SIPServiceKey)
	link, err := phonelink.New(p.server)
	if err != nil {
		return err
	}
	guard := fraud.New(fraud.Config{
		Store: database, Gateway: p.settings.Name, Log: p.Log,
		OnAlert: func(a fraud.Alert) { p.reportEvent(link, phonelink.EventFraudAlert, a.Room, a) },
		OnCDR:   func(c store.CDR) { p.reportEvent(link, phonelink.EventCallEnded, c.Room, c) },
	})
	cfg := p.describeGateway()
	if p.settings.PublicAddress == "" {
		public := hostaddr.ResumePublic(p.PublicAddresses, datadir.PublicAddresses(p.Dir), p.Log)
		defer public.Close()
		cfg.Network.ListHostAddresses = public.List
	}
	cfg.Store, cfg.Guard, cfg.Link, cfg.Budget = database, guard, link, b
	g, err := gateway.New(cfg)
	if err != nil {
		return err
	}

	p.gateway.Store(g)
	metrics := p.monitor.metrics
	g.Expose(metrics)
	obs.Expose(metrics, "sotto_sip", func() (fraud.Stats, error) { return guard.Stats(), nil })
	obs.Expose(metrics, "sotto_sip_store", func() (db.Stats, error) { return database.Stats(), nil })
	p.monitor.isOverloaded, p.monitor.fallback = g.IsOverloaded, database.Fallback
	p.monitor.watchLink(link)

	info := sipapi.GatewayInfo{Name: p.settings.Name, Version: p.Version, Database: database.ID(), StartedAt: time.Now().UTC()}
	plain, secure := g.Addrs()
	info.Listen, info.TLSListen = formatAddr(plain), formatAddr(secure)
	api := sipapi.New(sipapi.Config{Store: database, Gateway: g, Blocks: g.Blocks(), Users: link, Trace: g.Trace(), Info: info, Log: p.Log})

	// These outlive the gateway, so that the CDRs of its last calls are stored and reported.
	services, records := run.NewGroup(context.WithoutCancel(ctx)), run.NewGroup(context.WithoutCancel(ctx))
	defer func() { err = errors.Join(err, records.Stop(), services.Stop()) }()
	services.Go("link", func(ctx context.Context) error {
		return link.Run(ctx, phonelink.Handlers{Dialer: g, Registrar: g, Lines: g, Emergency: g, Admin: p.withApproval(api)})
	})
	services.Go("connector certificate", link.Account().Run)
	services.Go("database", database.Run)
	p.monitor.loss.Start(services, marker, p.Log)
	records.Go("records", guard.Run)

	calls := run.NewGroup(ctx)
	defer context.AfterFunc(services.Context(), func() { _ = calls.Stop() })() // Wait returns the same error
	calls.Go("gateway", g.Run)
	p.host.ReportStorage(service.SIPData(p.Dir, p.settings.Database), nil)
	if err := p.Backups.Start(calls, backups.TargetOf(service.SIPData(p.Dir, p.settings.Database)), p.Version, p.Log); err != nil {
		return errors.Join(err, calls.Stop())
	}
	p.Log.Info("SIP gateway started", "name", info.Name, "listen", info.Listen, "tls_listen", info.TLSListen)
	p.printBanner(info)
	return calls.Wait()
}

func formatAddr(addr netip.AddrPort) string {
	if !addr.IsValid() {
		return ""
	}
	return addr.String()
}

func (p *process) openStore(ctx context.Context, marker lossmarker.Marker) (database *store.Store, err error) {
	if !db.Remote(marker.Store.Database) || p.settings.SecretKey == "" { // a restore must not find a new key
		if err := errors.Join(p.awaitDatabase(ctx, marker), ctx.Err()); err != nil {
			return nil, err
		}
	}
	secret, source := p.settings.SecretKey, "sip.secret_key"
	var undecoded []byte
	if secret == "" {
		source = filepath.Join(p.Dir, datadir.SIPSecretKey)
		if secret, err = secretfile.LoadLine(source, generateSecret); err != nil {
			return nil, err
		}
		undecoded, _ = secretfile.Read(source) // it has just been read
	}
	cfg := store.Config{
		Database:  marker.Store.Database,
		Retention: time.Duration(p.settings.KeepDays) * 24 * time.Hour, Log: p.Log,
		Dir: p.Dir, Site: p.Site.Region, Autonomy: time.Duration(p.Site.AutonomyHours) * time.Hour,
		GuardOpen: func(ctx context.Context, open func() error) error {
			if err := errors.Join(p.awaitDatabase(ctx, marker), ctx.Err()); err != nil {
				return err
			}
			return marker.Open(ctx, p.Log, open)
		},
	}
	for _, cfg.Key = range deriveKeys(secret, undecoded) {
		if database, err = store.Open(ctx, cfg); !errors.Is(err, store.ErrWrongKey) {
			return database, err
		}
	}
	if p.settings.SecretKey == "" { // a replacement of the key may have been interrupted after its transaction
		if failure := applyNextKey(ctx, cfg); failure == nil {
			return p.openStore(ctx, marker)
		} else if !errors.Is(failure, errNoNextKey) {
			err = failure
		}
	}
	return nil, fmt.Errorf("%w: check %s", err, source)
}

func (p *process) describeGateway() gateway.Config {
	s := p.settings
	public, _ := netip.ParseAddr(s.PublicAddress) // not valid if empty
	cfg := gateway.Config{
		Name: s.Name, Realm: s.Domain, SIPHost: s.Domain, DirectDial: s.DirectDial, Codecs: s.Codecs, Language: s.Language,
		PromptDir: s.PromptDir, MaxCalls: s.MaxCalls, MediaTimeout: time.Duration(s.MediaTimeout) * time.Second, Logger: p.Log,
		Autonomous: p.Site.AutonomyHours > 0, ServersFile: filepath.Join(p.Dir, "known-servers.json"),
		Network: gateway.Network{
			Listen: s.Listen, ListenTLS: s.TLSListen, PublicAddress: public, Certificate: p.certificate,
			MinRTPPort: uint16(s.FirstPort), MaxRTPPort: uint16(s.LastPort), ContactHost: s.ContactHost, Domain: s.Domain,
		},
	}
	if server, err := url.Parse(p.server.URL); err == nil {
		cfg.Realm = cmp.Or(cfg.Realm, server.Hostname())
	}
	return cfg
}

func (p *process) reportEvent(link *phonelink.Link, kind, room string, data any) {
	body, err := json.Marshal(data)
	if err != nil {
		p.Log.Error("event not reported", "type", kind, "err", err)
		return
	}
	link.Report(phonelink.Event{Type: kind, Room: room, Data: body})
}

func (p *process) printBanner(info sipapi.GatewayInfo) {
	if p.Stdout == nil {
		return
	}
	fmt.Fprintf(p.Stdout, "\n  SIP gateway %s\n\n  UDP and TCP  %s\n  TLS          %s\n  Server       %s\n  Data         %s\n  Press Ctrl-C to stop.\n\n",
		info.Name, cmp.Or(info.Listen, "off"), cmp.Or(info.TLSListen, "off"), p.server.URL, p.Dir)
}
