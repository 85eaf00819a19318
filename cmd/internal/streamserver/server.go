// Package streamserver composes the process of the streaming or the captions connector. [Run] runs one
// from a configuration file, and [RunChild] one that an appliance on the same machine has started.
package streamserver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"sync/atomic"

	"github.com/sotto-edge/sotto/client/connectorauth"
	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/feature/backups"
	"github.com/sotto-edge/sotto/feature/recording/captioner"
	"github.com/sotto-edge/sotto/feature/recording/ingest"
	"github.com/sotto-edge/sotto/feature/recording/streamer"
	"github.com/sotto-edge/sotto/feature/recording/streamlink"
	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/kms/door"
)

// childPriority is below that of the appliance, which forwards the meeting's media.
const childPriority = 5

// Config configures a connector's process.
type Config struct {
	Service  streamlink.Service
	Dir      string           // the connector's own data directory
	Settings config.Streaming // for captions, only how the server is reached
	// PublicAddresses is media.public_addresses, for WHIP encoders.
	PublicAddresses []string
	// Domain and RootsFile identify the KMS. Without them the connector is never certified.
	Domain, RootsFile string
	Backups           backups.Schedule
	Version           string
	Stderr            io.Writer
	Log               *slog.Logger // nil: as in service.Config
}

// Run serves a connector that connects to Settings.ServerURL, until the context ends.
func Run(ctx context.Context, cfg Config) error {
	link, err := streamlink.ConfigureSeparate(cfg.Service, cfg.Settings.ServerURL, cfg.Settings.ServerToken, cfg.Settings.ServerCAFile)
	if err != nil {
		return err
	}
	return runProcess(ctx, cfg, func(_ *service.Process, attached func(streamlink.Config)) error {
		attached(link)
		return nil
	})
}

// RunChild waits for an appliance to say how it is reached, and serves until the context ends.
func RunChild(ctx context.Context, cfg Config) error {
	run.LowerPriority(childPriority)
	return runProcess(ctx, cfg, func(p *service.Process, attached func(streamlink.Config)) error {
		l, err := door.Unix(filepath.Join(cfg.Dir, datadir.StreamingAttachSocket))
		if err == nil {
			p.Group.Go("attachments", func(ctx context.Context) error { return streamlink.ReceiveAttachments(ctx, l, attached) })
		}
		return err
	})
}

func runProcess(ctx context.Context, cfg Config, attach func(*service.Process, func(streamlink.Config)) error) error {
	if kind := datadir.Detect(cfg.Dir); kind != datadir.KindUnknown {
		return fmt.Errorf("%s is the data directory of %s: the %s connector needs its own", cfg.Dir, kind.Title(), cfg.Service.Name)
	}
	options := service.Config{Dir: cfg.Dir, ReadySocket: filepath.Join(cfg.Dir, cfg.Service.Name+".sock"), Stderr: cfg.Stderr, Log: cfg.Log}
	return service.Run(ctx, options, func(ctx context.Context, p *service.Process) error {
		if err := cfg.Backups.Start(p.Group, backups.TargetOf(service.DescribeConnectorData(cfg.Service.Name, cfg.Dir)), cfg.Version, p.Log); err != nil {
			return err
		}
		var link atomic.Pointer[streamlink.Link]
		metrics, status := obs.NewMetrics(cfg.Version), http.NewServeMux()
		status.Handle("GET /metrics", metrics.Handler())
		attached := make(chan streamlink.Config, 1)
		if err := attach(p, func(c streamlink.Config) { attached <- c }); err != nil {
			return err
		}
		if err := p.ServeStatus(func() error {
			if l := link.Load(); l == nil || !l.Connected() {
				return errors.New("not connected to the appliance")
			}
			return nil
		}, status); err != nil {
			return err
		}
		select {
		case server := <-attached:
			l, err := serve(p, cfg, server, metrics, status)
			link.Store(l)
			return err
		case <-ctx.Done():
			return nil
		}
	})
}

// serve starts the connector's tasks.
func serve(p *service.Process, cfg Config, server streamlink.Config, metrics *obs.Metrics, status *http.ServeMux) (*streamlink.Link, error) {
	server.Service, server.Log = cfg.Service, p.Log
	link, err := streamlink.New(server)
	if err != nil {
		return nil, err
	}
	auth := connectorauth.Config{Type: cfg.Service.Name, KeyFile: filepath.Join(cfg.Dir, datadir.StreamingKey), Domain: cfg.Domain, RootsFile: cfg.RootsFile, Log: p.Log}
	if cfg.RootsFile != "" {
		auth.Dial = connectorauth.DialRelay(link.URL, link.HTTP, cfg.Domain)
	}
	account, err := connectorauth.Open(auth)
	if err != nil {
		return nil, err
	}
	status.HandleFunc("GET "+connectorauth.StatusPath, account.ServeStatus)
	p.Group.Go("certificate", account.Run)
	var calls *http.ServeMux
	if cfg.Service == streamlink.Captions {
		jobs := captioner.New(captioner.Config{Account: account, Link: link, Log: p.Log})
		obs.Expose(metrics, "sotto_captions", jobs.Stats)
		p.Group.Go("captions", jobs.Run)
		calls = jobs.Handler()
	} else if calls, err = startStreaming(p, cfg, account, link, metrics); err != nil {
		return nil, err
	}
	if cfg.Settings.ServerURL != "" && cfg.RootsFile != "" { // the appliance cannot reach the status socket
		calls.HandleFunc("GET "+connectorauth.StatusPath, account.ServeStatus)
	}
	p.Group.Go("link", func(ctx context.Context) error { return link.Run(ctx, calls) })
	return link, nil
}

func startStreaming(p *service.Process, cfg Config, account *connectorauth.Account, link *streamlink.Link, metrics *obs.Metrics) (*http.ServeMux, error) {
	hostname, _ := os.Hostname() // the name is only for display
	jobs := streamer.New(streamer.Config{
		Name: cmp.Or(hostname, "localhost") + "/" + account.Name(), Destinations: cfg.Settings.Destinations, MaxStreams: cfg.Settings.MaxStreams,
		StateFile: filepath.Join(cfg.Dir, datadir.StreamingState), Account: account, Link: link, Log: p.Log,
		AcceptsEncoders: cfg.Settings.IngestListen != "",
	})
	obs.Expose(metrics, "sotto_streaming", jobs.Stats)
	p.Group.Go("streams", jobs.Run)
	calls := jobs.Handler()
	if s := cfg.Settings; s.IngestListen != "" {
		public := hostaddr.ResumePublic(cfg.PublicAddresses, datadir.PublicAddresses(cfg.Dir), p.Log)
		b := budget.New(budget.ServiceLimit, p.Log)
		obs.Expose(metrics, "sotto_streaming_unauthenticated", func() (budget.Stats, error) { return b.Stats(), nil })
		encoders, err := ingest.Open(ingest.Config{
			Listen: s.IngestListen, Public: public.List, CertFile: s.IngestCertFile, KeyFile: s.IngestKeyFile, MaxEncoders: s.MaxEncoders, Account: account, Link: link, Budget: b, Log: p.Log,
		})
		if err != nil {
			public.Close()
			return nil, err
		}
		encoders.Mount(calls)
		obs.Expose(metrics, "sotto_streaming", encoders.Stats)
		p.Group.Go("encoders", func(ctx context.Context) error {
			defer public.Close()
			return encoders.Run(ctx)
		})
	}
	return calls, nil
}
