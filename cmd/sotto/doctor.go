package main

import (
	"context"
	"os"

	"github.com/sotto-edge/sotto/cmd/internal/cli"
	"github.com/sotto-edge/sotto/cmd/internal/features"
	"github.com/sotto-edge/sotto/cmd/internal/turnonly"
	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/control/hostsetup"
	"github.com/sotto-edge/sotto/feature/setup"
	"github.com/sotto-edge/sotto/internal/format/oneline"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

type doctorCommand struct {
	cli.DoctorFlags
	TURN bool `name:"turn" help:"Check the machine for 'sotto turn'. This is the default while that command runs on the data directory."`
}

// Run prints the results. It fails if the appliance cannot run.
func (c doctorCommand) Run(env environment) error {
	cfg, dir, err := c.Load(env)
	if err != nil {
		return err
	}
	if running, _ := dirlock.ReadInstance(dir); c.TURN || running.RelayOnly {
		return c.Report(env, turnonly.Examine(cfg, dir))
	}
	lines := features.Examine(cfg, dir, version)
	lines = append(lines, setup.Examine(context.Background(), describeSetupNode(cfg, c.Config, dir))...)
	lines = append(lines, hostsetup.ExamineForwarding(context.Background(), systemd.Appliance, c.Config)...)
	if _, running := dirlock.ReadInstance(dir); !running && systemd.Manages(c.Config) {
		lines = append(lines, examineStoppedUnit())
	} else if packaged, _ := os.ReadFile(systemd.ConfigFile); !running && c.Config == "" && systemd.IsPlaceholder(packaged) {
		lines = append(lines, doctor.Line{
			Status: doctor.Warn, Check: "appliance", Found: "not set up, so these checks are of the default configuration", Do: "run `sotto setup you@example.org`",
		})
	}
	return c.Report(env, lines)
}

func examineStoppedUnit() doctor.Line {
	if err := systemd.Appliance.ReadFailure(context.Background()); err != nil {
		return doctor.Line{Status: doctor.Fail, Check: "appliance", Found: oneline.Format(err), Do: "correct that error; see `journalctl -u sotto`"}
	}
	return doctor.Line{
		Status: doctor.Warn, Check: "appliance", Found: "not running, so its services are not checked",
		Do: "run `systemctl start sotto`, or `sotto setup` on a new machine",
	}
}
