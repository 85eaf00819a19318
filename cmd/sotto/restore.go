package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/cli"
	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/feature/backups"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

// restoreFlags are common to the restore commands.
type restoreFlags struct {
	secretFlags
	From            string    `placeholder:"SOURCE" help:"A backup file; a directory or https://host/bucket/prefix with scheduled backups; or a directory with files such as core.age and kms.age. Required, except by sotto restore --kit."`
	Full            string    `type:"existingfile" placeholder:"FILE" help:"Full backup that an incremental backup is based on (default: its original name, in the same directory)."`
	At              time.Time `placeholder:"TIME" help:"Select the newest scheduled backups made at or before this time, such as 2026-03-01T12:00:00Z (default: now)."`
	Line            string    `placeholder:"ID" help:"Select this line of scheduled backups. Each restore begins a line; if several overlap in time, the command lists them."`
	CredentialsFile string    `type:"existingfile" placeholder:"FILE" help:"File with the ID:SECRET of an access key that may list and read in the bucket."`
	Verify          bool      `help:"Only verify the backup: decrypt it, load it into a temporary database, and read every file and recording. Live data is not touched."`
	Force           bool      `help:"Overwrite existing files."`
}

// restoreSealFlag is common to the commands that restore a KMS.
type restoreSealFlag struct {
	SealKey string `type:"existingfile" placeholder:"FILE" help:"Copy of the seal key of the KMS, the recovery kit, or - for standard input. It is checked against the backup, and installed."`
}

func (f restoreFlags) config(sealKey string) backups.RestoreConfig {
	return backups.RestoreConfig{
		Secret: backups.Secret(f.secretFlags), From: f.From, Full: f.Full, At: f.At, Line: f.Line, Credentials: f.CredentialsFile,
		SealKey: sealKey, Verify: f.Verify, Force: f.Force,
	}
}

func (f restoreFlags) restore(env environment, target backups.Target) error {
	return runRestore(env, f.config(""), target)
}

func runRestore(env environment, cfg backups.RestoreConfig, targets ...backups.Target) error {
	if cfg.From == "" {
		fmt.Fprintln(env.Err, "sotto: missing flags: --from=SOURCE")
		return cli.Failed{Code: 2}
	}
	ctx, stop := run.UntilSignal(context.Background())
	defer stop()
	return backups.Restore(ctx, cfg, targets, env.Out)
}

type restoreCommand struct {
	location
	restoreFlags
	restoreSealFlag
	Kit           string `xor:"secret" required:"" type:"existingfile" placeholder:"FILE" help:"The recovery kit, or - for standard input. The configuration is restored too, and the systemd units are started."`
	NoStart       bool   `help:"With --kit, do not enable and start the units."`
	Trial         bool   `xor:"scope" help:"Make a copy that reaches no other server and makes no backups, in the new directory of --data (default for root: /var/lib/sotto-trial)."`
	FilesOnly     bool   `xor:"scope" help:"Restore only missing files of messages and recordings. The appliance may be running."`
	Node          string `xor:"scope" placeholder:"NAME" help:"Restore only the service keys, recordings and own SIP database of this cluster node."`
	ExtractConfig string `xor:"scope" placeholder:"DIR" help:"Only write the configuration of the set into this new directory."`

	AllowUnauthenticated bool `help:"With --kit, accept parts that cannot be authenticated, such as those of an earlier version. Whoever can write to their storage may have forged them."`
}

// Run restores or verifies the appliance and its services, or the core alone from one file.
func (c restoreCommand) Run(env environment) error {
	r := backups.RecoverConfig{RestoreConfig: c.config(c.SealKey), NoStart: c.NoStart, Default: service.DescribeNode(config.Default(), "", os.TempDir(), version)}
	r.FilesOnly, r.Node, r.AllowUnauthenticated = c.FilesOnly, c.Node, c.AllowUnauthenticated
	if err := r.ReadKit(c.Kit); err != nil { // before the signal handler is installed, so that Ctrl-C ends a wait for input
		return err
	}
	ctx, stop := run.UntilSignal(context.Background())
	defer stop()
	switch {
	case c.Trial:
		return restoreTrial(ctx, r, c.location, env)
	case c.ExtractConfig != "":
		return backups.ExtractConfiguration(ctx, r, c.ExtractConfig, env.Out)
	case c.Kit != "" && !c.FilesOnly && c.Node == "":
		if _, err := os.Stat(systemd.ConfigFile); err == nil && c.location == (location{}) {
			c.Config = systemd.ConfigFile // the package's placeholder
		}
		r.DataDir = c.Data
		r.ConfigFile, r.Load = c.Config, func() (backups.Node, error) {
			env.Environ = systemd.AddEnvironment(c.Config, os.Environ())
			return loadNode(c.location, env)
		}
		return backups.Recover(ctx, r, env.Out)
	}
	node, err := loadNode(c.location, env)
	if err != nil {
		return err
	}
	r.Credentials, r.AccessKey = cmp.Or(r.Credentials, node.Config.Backup.CredentialsFile), node.Config.Backup.BucketCredentials
	return runRestore(env, r.RestoreConfig, node.ListTargets()...)
}
