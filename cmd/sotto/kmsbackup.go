package main

import (
	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/feature/backups"
	"github.com/sotto-edge/sotto/feature/cluster/enrollment"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

type kmsStorageFlags struct {
	Config   string `help:"Configuration file of the appliance that runs the service. It supplies the defaults of --data and --database. Without --data, the default is the variable SOTTO_CONFIG or /etc/sotto/sotto.toml." placeholder:"FILE"`
	Data     string `help:"Data directory of the KMS (default: kms in the appliance's data directory)." placeholder:"DIR"`
	Database string `help:"SQLite file or PostgreSQL connection string (default: <data>/kms.db)." placeholder:"DATABASE"`
}

func (f kmsStorageFlags) locate(env environment) (enrollment.Instance, error) {
	return instanceFlags{Config: f.Config, Data: f.Data, Database: f.Database}.locate(env, datadir.KindKMS)
}

type kmsBackup struct {
	kmsStorageFlags
	backupFlags
}

// Run backs up a KMS.
func (c kmsBackup) Run(env environment) error {
	in, err := c.locate(env)
	if err != nil {
		return err
	}
	return c.write(env, backups.TargetOf(service.KMSData(in.Dir, in.Database)))
}

type kmsRestore struct {
	kmsStorageFlags
	restoreFlags
	restoreSealFlag
}

// Run restores or verifies a backup of a KMS.
func (c kmsRestore) Run(env environment) error {
	in, err := c.locate(env)
	if err != nil {
		return err
	}
	return runRestore(env, c.config(c.SealKey), backups.TargetOf(service.KMSData(in.Dir, in.Database)))
}
