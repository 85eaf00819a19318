package main

import (
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/feature/operations/update"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

type unitUpgrade struct{ location }

// Run serves one upgrade.
func (c unitUpgrade) Run(env environment) error {
	log, _ := obs.NewLogger(env.Err)
	return update.ServeUnit(func() (config.Update, error) {
		cfg, _, err := c.Load(env) // the console can store neither the feed nor its keys
		return cfg.Update, err
	}, log)
}
