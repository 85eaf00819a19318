package main

import (
	"context"
	"errors"
	"os"
	"runtime/debug"

	"github.com/sotto-edge/sotto/cmd/internal/appliance"
	"github.com/sotto-edge/sotto/internal/control/upgrade"
	"github.com/sotto-edge/sotto/internal/run"
)

type serveCommand struct {
	location
	CPUProfile string `name:"cpu-profile" hidden:"" placeholder:"FILE" help:"File for CPU profiles; SIGUSR2 starts and stops profiling."`

	process *upgrade.Process
}

// gcPercent is the default GOGC of the appliance. The media path does not allocate and most
// allocations of a join are short-lived, so a quarter of Go's default costs a join one millisecond.
// It keeps a burst of joins from scattering long-lived objects over pages that can never be released.
const gcPercent = 25

// Run serves until SIGINT or SIGTERM.
func (c serveCommand) Run(env environment) error {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(gcPercent)
	}
	ctx, stop := run.UntilSignal(context.Background())
	defer stop()
	err := upgrade.Main(ctx, func(ctx context.Context, process *upgrade.Process) error {
		c.process = process
		return c.serve(ctx, env)
	})
	if status, ok := errors.AsType[upgrade.ExitStatus](err); ok {
		return failed{int(status)}
	}
	return err
}

func (c serveCommand) serve(ctx context.Context, env environment) error {
	return c.runServer(env, func(opts appliance.Options) error {
		opts.CPUProfile, opts.Process = c.CPUProfile, c.process
		return appliance.Run(ctx, opts)
	})
}
