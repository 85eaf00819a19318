package main

import (
	"context"
	"errors"

	"github.com/sotto-edge/sotto/cmd/internal/appliance"
	"github.com/sotto-edge/sotto/cmd/internal/cli"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/feature/backups"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/system/systemd"
	"github.com/sotto-edge/sotto/internal/version"
)

// secretFlags converts to backups.Secret.
type secretFlags struct {
	PassphraseFile string `xor:"secret" required:"" type:"existingfile" placeholder:"FILE" help:"File whose first line is the passphrase (at least 12 characters), or - for standard input."`
	KeyFile        string `xor:"secret" required:"" type:"existingfile" placeholder:"FILE" help:"File with age keys, or - for standard input. Public keys (age1…) are enough to back up; restoring requires the private keys."`
}

type backupCommand struct {
	cli.Location
	secretFlags
	Output string `required:"" placeholder:"FILE" help:"File to write. It must not exist."`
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
	return backups.Write(ctx, backups.WriteConfig{Secret: backups.Secret(c.secretFlags), Output: c.Output, Version: version.String()}, describeTarget(cfg, dir), env.Out)
}

func describeTarget(cfg config.Config, dir string) backups.Target {
	return appliance.DescribeBackup(cfg, dir, nil).AssignOwner()
}

type restoreCommand struct {
	cli.Location
	secretFlags
	From   string `required:"" type:"existingfile" placeholder:"FILE" help:"The backup."`
	Verify bool   `help:"Only verify the backup: decrypt it and load it into a temporary database. Live data is not touched."`
	Force  bool   `help:"Replace the server's data. If sotto-edge.service is running, it is stopped meanwhile."`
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
	restore := backups.RestoreConfig{Secret: backups.Secret(c.secretFlags), From: c.From, Verify: c.Verify, Force: c.Force}
	if c.Verify || c.Data != "" || !systemd.Edge.Manages(c.Config) {
		return backups.Restore(ctx, restore, []backups.Target{target}, env.Out)
	}
	return backups.RestoreUnit(ctx, restore, target, systemd.Edge, env.Out)
}
