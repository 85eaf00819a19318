package appliance

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"runtime/debug"

	"github.com/alecthomas/kong"

	"github.com/sotto-edge/sotto/cmd/internal/cli"
	"github.com/sotto-edge/sotto/cmd/internal/daemon"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/trial"
	"github.com/sotto-edge/sotto/control/upgrade"
	"github.com/sotto-edge/sotto/internal/storage/store/pgconfig"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// ServeCommand is `serve`.
type ServeCommand struct {
	cli.Location
	CPUProfile string `name:"cpu-profile" hidden:"" placeholder:"FILE" help:"File for CPU profiles; SIGUSR2 starts and stops profiling."`
}

// gcPercent is the default GOGC of the appliance. The media path does not allocate and most
// allocations of a join are short-lived, so a quarter of Go's default costs a join one millisecond.
// It keeps a burst of joins from scattering long-lived objects over pages that can never be released.
const gcPercent = 25

// Run serves until SIGINT or SIGTERM.
func (c ServeCommand) Run(env cli.Environment, plugins Plugins) error {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(gcPercent)
	}
	ctx, stop := run.UntilSignal(context.Background())
	defer stop()
	err := upgrade.Main(ctx, func(ctx context.Context, process *upgrade.Process) error {
		return c.RunServer(env, func(opts daemon.Options) error {
			if trial.NeedsConfinement(opts.DataDir) {
				return serveTrial(ctx, opts.Config.Server)
			}
			return Run(ctx, Options{Options: opts, Plugins: plugins, CPUProfile: c.CPUProfile, Process: process})
		})
	})
	if status, ok := errors.AsType[upgrade.ExitStatus](err); ok {
		return cli.Failed{Code: int(status)}
	}
	return err
}

func serveTrial(ctx context.Context, cfg config.Server) error {
	err := trial.Serve(ctx, cfg)
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.Exited() { // the server has printed its error
		return cli.Failed{Code: exit.ExitCode()}
	}
	return err
}

// Execute runs the command line of a program with an appliance, whose commands get its plugins.
func Execute(p cli.Program, plugins Plugins, args []string, env cli.Environment) int {
	env.NoteConfig = func(cfg config.Config) { pgconfig.SetApplianceDatabase(cfg.Store.Database) }
	p.Bindings = append(p.Bindings, kong.BindTo(plugins, (*Plugins)(nil)), kong.Bind(NewPreflight(p.Edition, plugins)))
	return p.Execute(args, env)
}
