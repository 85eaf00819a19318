package main

import (
	"context"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/internal/feature/backups"
	"github.com/sotto-edge/sotto/internal/run"
)

// secretFlags converts to backups.Secret.
type secretFlags struct {
	PassphraseFile string `xor:"secret" required:"" type:"existingfile" placeholder:"FILE" help:"File whose first line is the passphrase (at least 12 characters)."`
	KeyFile        string `xor:"secret" required:"" type:"existingfile" placeholder:"FILE" help:"File with age keys. Public keys (age1…) are enough to back up; restoring requires the private keys."`
}

// backupFlags are common to the three backup commands.
type backupFlags struct {
	secretFlags
	Output string `required:"" placeholder:"FILE" help:"File to write. It must not exist."`
}

func (f backupFlags) write(env environment, target backups.Target) error {
	ctx, stop := run.UntilSignal(context.Background())
	defer stop()
	return backups.Write(ctx, backups.WriteConfig{Secret: backups.Secret(f.secretFlags), Output: f.Output, Version: version}, target, env.out)
}

type backupCommand struct {
	location
	backupFlags
}

// Run backs up the core.
func (c backupCommand) Run(env environment) error {
	cfg, dir, err := c.load(env)
	if err != nil {
		return err
	}
	return c.write(env, service.CoreTarget(cfg, dir))
}

// scheduleFlags converts to backups.Schedule.
type scheduleFlags struct {
	Keys        []string      `name:"key" sep:"none" help:"Public age key (age1…) to encrypt scheduled backups for. Repeatable." placeholder:"KEY"`
	To          []string      `name:"to" sep:"none" help:"Destination of scheduled backups: a directory, or https://host/bucket/prefix of an S3-compatible store. Repeatable. If unset, no backups are scheduled." placeholder:"DEST"`
	Credentials string        `type:"existingfile" help:"File with the ID:SECRET of an access key that may read, write, list and delete in the bucket." placeholder:"FILE"`
	Every       time.Duration `default:"1h" help:"Interval between backups. An incremental backup has the changes since the last full one." placeholder:"1h"`
	Full        time.Duration `default:"24h" help:"Interval between full backups." placeholder:"24h"`
	Keep        time.Duration `default:"504h" help:"Retention period of backups." placeholder:"504h"`
}
