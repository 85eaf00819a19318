package main

import (
	"cmp"
	"context"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/internal/feature/backups"
	"github.com/sotto-edge/sotto/internal/run"
)

// restoreFlags are common to the restore commands.
type restoreFlags struct {
	secretFlags
	From            string    `required:"" placeholder:"SOURCE" help:"A backup file; a directory or https://host/bucket/prefix with scheduled backups; or a directory with the files core.age, kms.age, identity.age and sip.age."`
	Full            string    `type:"existingfile" placeholder:"FILE" help:"Full backup that an incremental backup is based on (default: its original name, in the same directory)."`
	At              time.Time `placeholder:"TIME" help:"Select the newest scheduled backups made at or before this time, such as 2026-03-01T12:00:00Z (default: now)."`
	CredentialsFile string    `type:"existingfile" placeholder:"FILE" help:"File with the ID:SECRET of an access key that may list and read in the bucket."`
	Verify          bool      `help:"Only verify the backup: decrypt it, check every entry and load it into a temporary database. Live data is not touched."`
	Force           bool      `help:"Overwrite existing files."`
}

// restoreSealFlag is common to the commands that restore a KMS.
type restoreSealFlag struct {
	SealKey string `type:"existingfile" placeholder:"FILE" help:"Copy of the seal key of the KMS. It is checked against the backup, and installed."`
}

func (f restoreFlags) config(sealKey string) backups.RestoreConfig {
	return backups.RestoreConfig{
		Secret: backups.Secret(f.secretFlags), From: f.From, Full: f.Full, At: f.At, Credentials: f.CredentialsFile,
		SealKey: sealKey, Verify: f.Verify, Force: f.Force,
	}
}

func (f restoreFlags) restore(env environment, target backups.Target) error {
	return runRestore(env, f.config(""), target)
}

func runRestore(env environment, cfg backups.RestoreConfig, targets ...backups.Target) error {
	ctx, stop := run.UntilSignal(context.Background())
	defer stop()
	return backups.Restore(ctx, cfg, targets, env.out)
}

type restoreCommand struct {
	location
	restoreFlags
	restoreSealFlag
	FilesOnly bool `help:"Restore only the files of messages that the file storage lacks. The appliance may be running."`
}

// Run restores or verifies the appliance and its services, or the core alone from one file.
func (c restoreCommand) Run(env environment) error {
	cfg, dir, err := c.load(env)
	if err != nil {
		return err
	}
	restore := c.config(c.SealKey)
	restore.Credentials = cmp.Or(restore.Credentials, cfg.Backup.CredentialsFile)
	if c.FilesOnly {
		ctx, stop := run.UntilSignal(context.Background())
		defer stop()
		return backups.RestoreBlobs(ctx, restore, service.CoreTarget(cfg, dir), env.out)
	}
	if !restore.FromDestination() {
		return runRestore(env, restore, service.CoreTarget(cfg, dir))
	}
	return runRestore(env, restore, service.ListBackupTargets(cfg, dir)...)
}
