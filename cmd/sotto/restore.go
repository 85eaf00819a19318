package main

import (
	"context"

	"github.com/sotto-edge/sotto/cmd/internal/backups"
	"github.com/sotto-edge/sotto/internal/run"
)

// restoreFlags are common to the three restore commands.
type restoreFlags struct {
	secretFlags
	From   string `required:"" type:"existingfile" placeholder:"FILE" help:"Backup file to restore."`
	Full   string `type:"existingfile" placeholder:"FILE" help:"Full backup that an incremental backup is based on (default: its original name, in the same directory)."`
	Verify bool   `help:"Only verify the backup: decrypt it, check every entry and load it into a temporary database. Live data is not touched."`
	Force  bool   `help:"Overwrite existing files."`
}

func (f restoreFlags) restore(env environment, target backups.Target) error {
	ctx, stop := run.UntilSignal(context.Background())
	defer stop()
	return backups.Restore(ctx, backups.RestoreConfig{
		Secret: backups.Secret(f.secretFlags), From: f.From, Full: f.Full, Verify: f.Verify, Force: f.Force,
	}, target, env.out)
}

type restoreCommand struct {
	location
	restoreFlags
}

// Run restores or verifies a backup of the core.
func (c restoreCommand) Run(env environment) error {
	cfg, dir, err := c.load(env)
	if err != nil {
		return err
	}
	return c.restore(env, backups.Core(cfg, dir))
}
