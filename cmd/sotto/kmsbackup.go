package main

import (
	"github.com/sotto-edge/sotto/cmd/internal/backups"
)

type kmsStorageFlags struct {
	Data     string `help:"Data directory of the KMS (default: kms in the appliance's data directory)." placeholder:"DIR"`
	Database string `help:"SQLite file or PostgreSQL connection string (default: <data>/kms.db)." placeholder:"DATABASE"`
}

type kmsBackup struct {
	kmsStorageFlags
	backupFlags
}

// Run backs up a KMS.
func (c kmsBackup) Run(env environment) error {
	dir, err := serviceDir(env, c.Data, "kms")
	if err != nil {
		return err
	}
	return c.write(env, backups.KMS(dir, c.Database))
}

type kmsRestore struct {
	kmsStorageFlags
	restoreFlags
}

// Run restores or verifies a backup of a KMS.
func (c kmsRestore) Run(env environment) error {
	dir, err := serviceDir(env, c.Data, "kms")
	if err != nil {
		return err
	}
	return c.restore(env, backups.KMS(dir, c.Database))
}
