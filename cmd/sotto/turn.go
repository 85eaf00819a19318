package main

import (
	"context"

	"github.com/sotto-edge/sotto/cmd/internal/appliance"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/run"
)

type turnOnlyCommand struct {
	location
	Admin bool `help:"Also open server.admin_listen, for health checks, metrics and sotto ctl turn."`
}

// Run serves TURN until SIGINT or SIGTERM.
func (c turnOnlyCommand) Run(env environment) error {
	ctx, stop := run.UntilSignal(context.Background())
	defer stop()
	cfg, dir, err := c.load(env)
	if err != nil {
		return err
	}
	return appliance.RunTURN(ctx, appliance.Options{
		Config: cfg, DataDir: dir, Version: version, Stdout: env.out, Stderr: env.err,
		Reload: func() (config.Config, error) {
			cfg, _, err := c.load(env)
			return cfg, err
		},
	}, c.Admin)
}
