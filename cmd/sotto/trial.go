package main

import (
	"context"
	"path/filepath"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/trial"
	"github.com/sotto-edge/sotto/feature/backups"
)

// restoreTrial is `sotto restore --trial`.
func restoreTrial(ctx context.Context, r backups.RecoverConfig, l location, env environment) error {
	dir, err := config.ResolveDataDir(l.Data, env.Getenv, env.UID)
	if err != nil {
		return err
	}
	if l.Data == "" {
		dir += "-trial"
	}
	if dir, err = filepath.Abs(dir); err != nil {
		return err
	}
	own := env
	own.Environ = nil // it may name the original's databases
	r.ConfigFile, r.Load = l.Config, func() (backups.Node, error) { return loadNode(location{Config: trial.LocateConfig(dir)}, own) }
	return backups.RestoreTrial(ctx, r, dir, env.Environ, env.Out)
}
