package units

import (
	"context"
	"os"
	"slices"

	"github.com/sotto-edge/sotto/control/servicesecrets"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/feature/backups"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/datadir/datamarker"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
	"github.com/sotto-edge/sotto/internal/system/mount"
	"github.com/sotto-edge/sotto/internal/system/systemd"
	"github.com/sotto-edge/sotto/kms/sealkey"
)

func (cfg Config) preparesUnits() bool { return cfg.SpecDir == "/run/sotto" && systemd.IsBooted() }

// awaitDataDisk keeps a late or failed disk from starting an empty installation under its mount point.
func (cfg Config) awaitDataDisk() error {
	if !cfg.preparesUnits() {
		return nil
	}
	if datamarker.IsEmpty(cfg.DataDir) {
		if err := systemd.RequireMounts(context.Background(), cfg.DataDir); err != nil {
			return err
		}
	}
	if _, err := os.Lstat(datadir.Seed(cfg.DataDir)); err != nil {
		return datamarker.Check(cfg.ConfigFile, cfg.DataDir)
	}
	if err := datamarker.Write(cfg.ConfigFile, cfg.DataDir); err != nil {
		cfg.Log.Warn("cannot record the data directory", "err", err)
	}
	return nil
}

// applyOverrides opens each unit's sandbox to the configured directories, and passes each service its
// credentials.
func (cfg Config) applyOverrides(specs []Spec) error {
	if !cfg.preparesUnits() {
		return nil
	}
	shared := backups.ScheduleOf(cfg.Appliance.Backup).ListDirectories()
	shared = append(shared, cfg.Appliance.Console.BackupDirectories...) // a running unit's sandbox cannot change
	shared = slices.DeleteFunc(shared, func(dir string) bool {
		err := mount.Probe(dir, mount.LongWait)
		if err != nil { // systemd would block on it before it starts a unit
			cfg.Log.Error("starting without a backup directory; restart Sotto if it is read-only when it returns", "err", err)
		}
		return err != nil
	})
	shared = append(shared, datadir.SeparatedRoot(cfg.DataDir))
	own := []string{cfg.DataDir, datadir.Recordings(cfg.DataDir, cfg.Appliance.Recording.Directory)}
	overrides := map[string]systemd.Override{"sotto.service": {Writable: slices.Concat(shared, own), Credentials: listDatabaseCredentials(supervisor.Core)}}
	for _, spec := range specs {
		override := systemd.Override{Writable: slices.Concat(shared, spec.Outputs), PrivilegedPort: spec.PrivilegedPort}
		if file := datadir.KMSSealKey(spec.Dirs[0]); spec.Name == "kms" && sealkey.IsProtected(file) {
			override.Credentials = []systemd.Credential{sealkey.LocateCredential(file)}
		}
		if credential := secretfile.LocateCredential(spec.Dirs[0]); credential.IsInstalled() {
			override.Credentials = append(override.Credentials, credential)
		}
		override.Credentials = append(override.Credentials, listDatabaseCredentials(spec.Name)...)
		overrides["sotto@"+spec.Name+".service"] = override
	}
	return systemd.ApplyOverrides(context.Background(), overrides)
}

func listDatabaseCredentials(name string) (credentials []systemd.Credential) {
	for _, f := range servicesecrets.ListDatabaseFiles(name) {
		if credential := secretfile.LocateFileCredential(f.Path); credential.IsInstalled() {
			credentials = append(credentials, credential)
		}
	}
	return credentials
}
