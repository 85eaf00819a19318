package main

import (
	"context"

	"github.com/sotto-edge/sotto/cmd/internal/appliance"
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
	return c.runServer(env, func(opts appliance.Options) error { return appliance.RunTURN(ctx, opts, c.Admin) })
}
