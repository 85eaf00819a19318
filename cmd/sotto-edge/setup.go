package main

import (
	"context"

	"github.com/sotto-edge/sotto/cmd/internal/appliance"
	"github.com/sotto-edge/sotto/cmd/internal/cli"
	"github.com/sotto-edge/sotto/cmd/internal/clustersetup"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/control/hostsetup"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/feature/cluster/provision"
	"github.com/sotto-edge/sotto/feature/operations/edgesetup"
	"github.com/sotto-edge/sotto/feature/operations/preflight"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/system/systemd"
	"github.com/sotto-edge/sotto/internal/version"
)

type setupCommand struct {
	Start            setupStart            `cmd:"" default:"withargs" help:"Configure and start the server, and print its owner token. 'start' may be omitted; 'sotto-edge setup start --help' lists the flags."`
	KernelForwarding setupKernelForwarding `cmd:"" help:"Let this machine forward media and TURN with eBPF from its next start, or stop that."`

	Cluster clustersetup.Commands `embed:""`
}

// ProvideProgram gives kong the argument of the commands that form a cluster.
func (*setupCommand) ProvideProgram(env cli.Environment) clustersetup.Program {
	return clustersetup.Program{
		Node: provision.Node{
			Edition: env.Edition, ConfigFile: systemd.ConfigFile, FindTakenPorts: preflight.FindTakenPorts, Out: env.Err,
			Describe: func(config.Config, string) supervisor.Descriptors { return nil },
		},
		Migrate: func(ctx context.Context, l provision.Layout) error { return migrate(ctx, l.Config, l.DataDir, env.Err) },
	}
}

type setupStart struct{ edgesetup.Answers }

// Run sets the server up.
func (c setupStart) Run(env cli.Environment, plugins appliance.Plugins, preflight cli.Preflight) error {
	ctx, stop := run.UntilSignal(context.Background())
	defer stop()
	return edgesetup.Run(ctx, edgesetup.Config{
		Answers: c.Answers, Preflight: preflight, Stdout: env.Out, Stderr: env.Err,
		Examine: func(cfg config.Config, dir string) []doctor.Line {
			return appliance.Examine(plugins, cfg, dir, version.String())
		},
	})
}

type setupKernelForwarding struct {
	State string `arg:"" enum:"on,off" help:"on grants sotto-edge.service CAP_BPF, CAP_NET_ADMIN and CAP_PERFMON, and off revokes them."`
}

// Run grants or revokes the capabilities.
func (c setupKernelForwarding) Run(env cli.Environment) error {
	return hostsetup.SetKernelForwarding(context.Background(), systemd.Edge, c.State == "on", systemd.ConfigFile, env.Out)
}
