package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"

	"github.com/sotto-edge/sotto/cmd/internal/daemon"
	"github.com/sotto-edge/sotto/cmd/internal/streamserver"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/feature/backups"
	"github.com/sotto-edge/sotto/feature/recording/streamlink"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

type streamingCommand struct {
	Serve streamingServe `cmd:"" default:"withargs" help:"Run a streaming connector that connects to streaming.server_url."`
	Child streamingChild `cmd:"" hidden:"" help:"Run the streaming connector of a server on this machine. The server starts this."`
}

type streamingServe struct {
	Config string `env:"SOTTO_CONFIG" help:"Configuration file with the [streaming] section, and with kms.domain and kms.roots_file for encrypted meetings." placeholder:"FILE"`
	Data   string `help:"Data directory of the connector (default: streaming in server.data_dir)." placeholder:"DIR"`
}

// Run serves until SIGINT or SIGTERM.
func (c streamingServe) Run(env environment) error {
	return location(c).RunServer(env, func(opts daemon.Options) error {
		return streamserver.Run(context.Background(), streamserver.Config{
			Service: streamlink.Streaming, Dir: cmp.Or(c.Data, datadir.Streaming(opts.DataDir)), Settings: opts.Config.Streaming, PublicAddresses: opts.Config.Media.PublicAddresses,
			Domain: opts.Config.KMS.Domain, RootsFile: opts.Config.KMS.RootsFile, Version: version, Log: slog.Default(),
		})
	})
}

type streamingChild struct {
	Data         string `required:"" help:"Data directory of the connector." placeholder:"DIR"`
	MaxStreams   int    `help:"Maximum number of concurrent streams." placeholder:"N"`
	Domain       string `help:"Domain of the KMS." placeholder:"DOMAIN"`
	KMSRoots     string `name:"kms-roots" help:"CA certificates (PEM) trusted for the KMS." placeholder:"FILE"`
	Destinations string `env:"SOTTO_SERVICE_DESTINATIONS" default:"[]" help:"The destinations, as JSON." placeholder:"JSON"`

	IngestListen string   `help:"Address for encoders." placeholder:"ADDRESS"`
	IngestCert   string   `help:"Certificate chain (PEM) for RTMPS." placeholder:"FILE"`
	IngestKey    string   `help:"Private key (PEM) for RTMPS." placeholder:"FILE"`
	MaxEncoders  int      `help:"Maximum number of concurrent encoders." placeholder:"N"`
	Public       []string `help:"Public addresses of this machine." placeholder:"ADDRESS"`

	Backups scheduleFlags `embed:"" prefix:"backup-"`
}

// Run serves until the parent exits, or SIGINT or SIGTERM.
func (c streamingChild) Run(env environment) error {
	cfg := streamserver.Config{Service: streamlink.Streaming, Dir: c.Data, Domain: c.Domain, RootsFile: c.KMSRoots, Version: version, Stderr: env.Err, Backups: backups.Schedule(c.Backups)}
	cfg.PublicAddresses, cfg.Settings = c.Public, config.Streaming{
		MaxStreams: c.MaxStreams, IngestListen: c.IngestListen, IngestCertFile: c.IngestCert, IngestKeyFile: c.IngestKey, MaxEncoders: c.MaxEncoders,
	}
	if err := json.Unmarshal([]byte(c.Destinations), &cfg.Settings.Destinations); err != nil {
		return fmt.Errorf("parse the destinations: %w", err)
	}
	return streamserver.RunChild(context.Background(), cfg)
}
