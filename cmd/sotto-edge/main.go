// Command sotto-edge is the core of Sotto in one process: encrypted meetings with the web client, WHIP and
// WHEP, TURN, the cluster and the admin API. It reads the configuration file of sotto.
package main

import (
	"context"
	"errors"

	"github.com/sotto-edge/sotto/cmd/internal/appliance"
	"github.com/sotto-edge/sotto/cmd/internal/cli"
	"github.com/sotto-edge/sotto/cmd/internal/kubecommand"
	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/control/edition"
	"github.com/sotto-edge/sotto/control/hostsetup"
	"github.com/sotto-edge/sotto/feature/operations/edgesetup"
	"github.com/sotto-edge/sotto/internal/format/oneline"
	"github.com/sotto-edge/sotto/internal/system/systemd"
	"github.com/sotto-edge/sotto/internal/version"
)

func main() {
	cli.Main(func(args []string, env cli.Environment) int {
		return appliance.Execute(cli.Program{
			Edition: edition.Edge, Grammar: new(commands),
			Description: "Encrypted video meetings and a TURN relay in one process, alone or in a cluster.",
		}, appliance.NoPlugins{}, args, env)
	})
}

// commands is the root of the command line.
type commands struct {
	Setup   setupCommand           `cmd:"" help:"Configure and start the packaged server, with a certificate for its DNS name."`
	Serve   appliance.ServeCommand `cmd:"" help:"Run the server. No flags are needed on a laptop."`
	Doctor  doctorCommand          `cmd:"" help:"Check this machine's ports, buffers, clock, certificate and addresses, and suggest fixes."`
	Ctl     ctlCommand             `cmd:"" help:"Manage a running server: meetings, TURN, the cluster and logs."`
	Config  cli.ConfigCommand      `cmd:"" help:"Print the annotated default configuration, validate a file, or convert coturn's."`
	Backup  backupCommand          `cmd:"" help:"Back the server up to backup.to now, or to a file."`
	Restore restoreCommand         `cmd:"" help:"Restore or verify a backup."`
	Kube    kubeCommand            `cmd:"" help:"Steps of the Helm chart's pods."`
	Migrate migrateCommand         `cmd:"" help:"Move the database of a stopped server from SQLite to the PostgreSQL database in its configuration."`
	Version cli.VersionCommand     `cmd:"" help:"Print the version and the revision. The same as --version."`
	SDK     sdkCommand             `cmd:"" name:"sdk" hidden:""`
}

// sdkCommand answers a developer who follows the guide with the wrong program.
type sdkCommand struct {
	File string `arg:"" optional:""`
}

// Run implements the command.
func (sdkCommand) Run() error {
	return errors.New("the SDK's package comes with sotto, not sotto-edge: run `sotto sdk FILE`, or take sotto_VERSION_sdk.tgz from the release")
}

type kubeCommand struct {
	kubecommand.Core `embed:""`
}

type doctorCommand struct{ cli.DoctorFlags }

// Run prints the results. It fails if the server cannot run.
func (c doctorCommand) Run(env cli.Environment, plugins appliance.Plugins) error {
	cfg, dir, err := c.Load(env)
	if err != nil {
		return err
	}
	lines := appliance.Examine(plugins, cfg, dir, version.String())
	if err := appliance.ProbeData(context.Background(), env.Edition, cfg, dir); err != nil {
		lines = append(lines, doctor.Line{Status: doctor.Fail, Check: "stored data", Found: oneline.Format(err), Do: "correct that; the server does not start with this data"})
	}
	if systemd.Edge.Manages(c.Config) {
		lines = append(lines, edgesetup.ExamineBackupKey()...)
	}
	lines = append(lines, hostsetup.ExamineForwarding(context.Background(), systemd.Edge, c.Config)...)
	if _, running := dirlock.ReadInstance(dir); !running && systemd.Edge.Manages(c.Config) {
		line := doctor.Line{Status: doctor.Warn, Check: "appliance", Found: "not running", Do: "run `systemctl start sotto-edge`"}
		if err := systemd.Edge.ReadFailure(context.Background()); err != nil {
			line.Status, line.Found, line.Do = doctor.Fail, oneline.Format(err), "correct that error; see `journalctl -u sotto-edge`"
		}
		lines = append(lines, line)
	} else if !running && c.Config == "" && c.Data == "" && systemd.Edge.Manages(systemd.ConfigFile) {
		lines = append(lines, doctor.Line{
			Status: doctor.Warn, Check: "appliance", Found: "not set up, so these checks are of the default configuration", Do: "run `sotto-edge setup meet.example.org`",
		})
	}
	return c.Report(env, lines)
}
