package main

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/appliance"
	"github.com/sotto-edge/sotto/cmd/internal/cli"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/feature/backups"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/system/systemd"
	"github.com/sotto-edge/sotto/internal/version"
)

// secretFlags converts to backups.Secret.
type secretFlags struct {
	PassphraseFile string `xor:"secret" required:"" type:"existingfile" placeholder:"FILE" help:"File whose first line is the passphrase (at least 12 characters), or - for standard input."`
	KeyFile        string `xor:"secret" required:"" type:"existingfile" placeholder:"FILE" help:"File with a private age key, or - for standard input."`
}

type backupCommand struct {
	cli.Location
	Output         string `xor:"output" placeholder:"FILE" help:"Write to this new file instead. The server need not be running."`
	PassphraseFile string `xor:"secret" type:"existingfile" placeholder:"FILE" help:"With --output: file whose first line is the passphrase (at least 12 characters), or - for standard input."`
	KeyFile        string `xor:"secret" type:"existingfile" placeholder:"FILE" help:"With --output: file with age keys, or - for standard input. Public keys (age1…) are enough."`

	AcceptDestination string `xor:"output" placeholder:"DEST" help:"Use this destination although it lacks its marker, as after the replacement of its disk."`
}

// Validate checks the combination of flags.
func (c backupCommand) Validate() error {
	if (c.Output == "") != (c.PassphraseFile+c.KeyFile == "") {
		return errors.New("--output goes with --passphrase-file or --key-file")
	}
	return nil
}

// Run writes a backup. It refuses the data of sotto, of which it would omit most.
func (c backupCommand) Run(env cli.Environment) error {
	ctx, stop := run.UntilSignal(context.Background())
	defer stop()
	cfg, dir, err := c.Load(env)
	if err == nil {
		err = appliance.CheckData(ctx, env.Edition, cfg, dir)
	}
	if err != nil {
		return err
	}
	if c.Output == "" {
		node := appliance.DescribeCoreNode(cfg, c.Config, dir, version.String())
		return appliance.RequestBackups(ctx, node, (&ctlCommand{Location: c.Location}).ProvideClient(env), c.AcceptDestination, env.Out)
	}
	secret := backups.Secret{PassphraseFile: c.PassphraseFile, KeyFile: c.KeyFile}
	return backups.Write(ctx, backups.WriteConfig{Secret: secret, Output: c.Output, Version: version.String()}, describeTarget(cfg, dir), env.Out)
}

func describeTarget(cfg config.Config, dir string) backups.Target {
	return appliance.DescribeBackup(cfg, dir, nil).AssignOwner()
}

type restoreCommand struct {
	cli.Location
	secretFlags
	From            string    `required:"" placeholder:"SOURCE" help:"A backup file, or a directory or https://host/bucket/prefix with scheduled backups."`
	At              time.Time `placeholder:"TIME" help:"Select the newest scheduled backup made at or before this time, such as 2026-03-01T12:00:00Z (default: now)."`
	Line            string    `placeholder:"ID" help:"Select this line of scheduled backups. Each restore begins a line; if several overlap in time, the command lists them."`
	CredentialsFile string    `type:"existingfile" placeholder:"FILE" help:"File with the ID:SECRET of an access key that may list and read in the bucket (default: that of the configuration)."`
	Verify          bool      `help:"Only verify the backup: decrypt it and load it into a temporary database. Live data is not touched."`
	Force           bool      `help:"Replace the server's data. If sotto-edge.service is running, it is stopped meanwhile."`
}

// Run restores or verifies a backup.
func (c restoreCommand) Run(env cli.Environment) error {
	ctx, stop := run.UntilSignal(context.Background())
	defer stop()
	cfg, dir, err := c.Load(env)
	if err == nil && !c.Verify {
		err = appliance.CheckData(ctx, env.Edition, cfg, dir)
		if _, isDamaged := errors.AsType[appliance.UnreadableError](err); isDamaged { // which a restore is for
			err = nil
		}
	}
	if err != nil {
		return err
	}
	target := describeTarget(cfg, dir)
	target.CheckSchemas = func(schemas []string) error { return env.Edition.CheckSchemas(c.From, schemas) }
	restore := backups.RestoreConfig{
		Secret: backups.Secret(c.secretFlags), From: c.From, At: c.At, Line: c.Line, Verify: c.Verify, Force: c.Force,
		Credentials: cmp.Or(c.CredentialsFile, cfg.Backup.CredentialsFile), AccessKey: cfg.Backup.BucketCredentials,
	}
	if c.Verify || c.Data != "" || !systemd.Edge.Manages(c.Config) {
		return backups.Restore(ctx, restore, []backups.Target{target}, env.Out)
	}
	return backups.RestoreUnit(ctx, restore, target, systemd.Edge, env.Out)
}
