package turnonly

import (
	"context"

	"github.com/sotto-edge/sotto/cmd/internal/cli"
	"github.com/sotto-edge/sotto/cmd/internal/daemon"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/edition"
	"github.com/sotto-edge/sotto/feature/operations/preflight"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/telemetry/logqueue"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

// Command runs the relay.
type Command struct {
	cli.Location
	Admin bool `help:"Also open server.admin_listen, for health checks, metrics and the ctl commands."`
}

// Run serves TURN until SIGINT or SIGTERM. All output passes through one queue, so that a stalled reader delays
// neither a takeover nor the exit. The caller prints a fatal error after the queue has been flushed.
func (c Command) Run(env cli.Environment) error {
	ctx, stop := run.UntilSignal(context.Background())
	defer stop()
	queue, stderr := new(logqueue.Queue), env.Err
	defer queue.Flush()
	env.Out, env.Err = queue.WrapWriter(env.Out), queue.WrapWriter(stderr)
	return c.RunServer(env, func(opts daemon.Options) error {
		log, logs := obs.NewLogger(stderr)
		p := &turnProcess{opts: opts, log: queue.WrapLogger(log), logs: logs}
		return p.serve(ctx, c.Admin)
	})
}

// Preflight is the cli.Preflight of sotto-turn.
func Preflight(_ context.Context, report *config.Report, dir string) {
	preflight.CheckRelay(report, dir)
	if err := edition.TURN.CheckDirectory(dir); dir != "" && err != nil {
		report.Refuse(config.Problem{Key: "server.data_dir", What: err.Error()})
	}
	if isACMESkipped(report.Config) {
		report.Warn(config.Problem{Key: "acme.mode", What: acmeRemedy})
	}
}
