package main

import (
	"io"

	"github.com/sotto-edge/sotto/cmd/internal/cli"
	"github.com/sotto-edge/sotto/cmd/internal/units"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

type unitCommand struct {
	Prepare unitPrepare `cmd:"" help:"As root, give the appliance and each service their own directories, and write each service's settings."`
	Upgrade unitUpgrade `cmd:"" help:"As root, install the version that update.feed offers when the appliance asks for it."`
	Run     unitRun     `cmd:"" help:"Run one service with the settings that 'sotto unit prepare' wrote."`
}

type unitPrepare struct {
	location
	Output string `default:"/run/sotto" help:"Directory for the services' settings (default: /run/sotto)." placeholder:"DIR"`
}

// Run prepares the directories and the settings.
func (c unitPrepare) Run(env environment) error {
	cfg, dir, err := c.Load(env)
	if err != nil {
		return err
	}
	log, logs := obs.NewLogger(env.Err)
	if err := logs.Set(cfg.Log.Format, cfg.Log.Level); err != nil {
		return err
	}
	return units.Prepare(units.Config{Appliance: cfg, ConfigFile: c.Config, DataDir: dir, SpecDir: c.Output, Log: log})
}

type unitRun struct {
	File string `arg:"" help:"Settings of the service, such as /run/sotto/kms.json."`
}

// Run serves until SIGINT or SIGTERM, or until the appliance is replaced.
func (c unitRun) Run(env environment) error {
	code := 0
	err := units.Run(c.File, env.Err, func(args []string, stderr io.Writer) {
		service := env
		service.Err = stderr
		code = execute(args, service)
	})
	if err == nil && code != 0 {
		return cli.Failed{Code: code}
	}
	return err
}
