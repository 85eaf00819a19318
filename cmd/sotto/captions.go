package main

import (
	"cmp"
	"context"
	"log/slog"

	"github.com/sotto-edge/sotto/cmd/internal/daemon"
	"github.com/sotto-edge/sotto/cmd/internal/streamserver"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/feature/backups"
	"github.com/sotto-edge/sotto/feature/recording/streamlink"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

type captionsCommand struct {
	Serve captionsServe `cmd:"" default:"withargs" help:"Run a captions connector that connects to captions.server_url."`
	Child captionsChild `cmd:"" hidden:"" help:"Run the captions connector of a server on this machine. The server starts this."`
}

type captionsServe struct {
	Config string `env:"SOTTO_CONFIG" help:"Configuration file with the [captions] section, kms.domain and kms.roots_file." placeholder:"FILE"`
	Data   string `help:"Data directory of the connector (default: captions in server.data_dir)." placeholder:"DIR"`
}

// Run serves until SIGINT or SIGTERM.
func (c captionsServe) Run(env environment) error {
	return location(c).RunServer(env, func(opts daemon.Options) error {
		s := opts.Config.Captions
		return streamserver.Run(context.Background(), streamserver.Config{
			Service: streamlink.Captions, Dir: cmp.Or(c.Data, datadir.Captions(opts.DataDir)),
			Settings: config.Streaming{ServerURL: s.ServerURL, ServerToken: s.ServerToken, ServerCAFile: s.ServerCAFile},
			Domain:   opts.Config.KMS.Domain, RootsFile: opts.Config.KMS.RootsFile, Version: version, Log: slog.Default(),
		})
	})
}

type captionsChild struct {
	Data     string        `required:"" help:"Data directory of the connector." placeholder:"DIR"`
	Domain   string        `help:"Domain of the KMS." placeholder:"DOMAIN"`
	KMSRoots string        `name:"kms-roots" help:"CA certificates (PEM) trusted for the KMS." placeholder:"FILE"`
	Backups  scheduleFlags `embed:"" prefix:"backup-"`
}

// Run serves until the parent exits, or SIGINT or SIGTERM.
func (c captionsChild) Run(env environment) error {
	return streamserver.RunChild(context.Background(), streamserver.Config{
		Service: streamlink.Captions, Dir: c.Data, Domain: c.Domain, RootsFile: c.KMSRoots, Version: version, Stderr: env.Err, Backups: backups.Schedule(c.Backups),
	})
}
