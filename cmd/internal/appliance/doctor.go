package appliance

import (
	"context"

	"github.com/sotto-edge/sotto/cmd/internal/apiclient"
	"github.com/sotto-edge/sotto/cmd/internal/cli"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/control/dirlock"
	"github.com/sotto-edge/sotto/internal/control/edition"
	"github.com/sotto-edge/sotto/internal/control/kmsdomain"
	"github.com/sotto-edge/sotto/internal/feature/cluster/member"
	"github.com/sotto-edge/sotto/internal/feature/meetings"
	"github.com/sotto-edge/sotto/internal/feature/operations"
	"github.com/sotto-edge/sotto/internal/feature/operations/preflight"
	"github.com/sotto-edge/sotto/internal/feature/turnserver"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

// Examine runs the checks of `doctor`.
func Examine(plugins Plugins, cfg config.Config, dir, version string) []doctor.Line {
	lines := examineWith(plugins, cfg, dir, version, turnserver.ExamineEngine(cfg), meetings.ExamineSteering(cfg.Media), meetings.ExamineFanOut(cfg.Media))
	return operations.MatchRunningProcess(lines, dir)
}

// examineWith runs the checks, given the state of the eBPF programs.
func examineWith(plugins Plugins, cfg config.Config, dir, version string, engine *doctor.Engine, steering doctor.Steering, fanOut doctor.Line) []doctor.Line {
	lines := append(plugins.Examine(cfg, dir, operations.Examination{Engine: engine, Steering: steering}), fanOut)
	return member.AddChecks(lines, cfg, dir, version, func(path string, out any) error {
		running, _ := dirlock.ReadInstance(dir)
		client, err := apiclient.Admin(running.Admin, datadir.AdminToken(dir), tlscert.CertFile(datadir.Admin(dir)))
		if err != nil {
			return err
		}
		return client.Get(path, out)
	})
}

// NewPreflight returns the check of what Run would refuse on this machine. It is safe while the appliance
// runs. The tests of plugins may switch the user of the process, so call it only from a command that does
// nothing else.
func NewPreflight(e edition.Edition, plugins Plugins) cli.Preflight {
	return func(ctx context.Context, report *config.Report, dir string) {
		kmsdomain.Inherit(report, dir)
		tests := plugins.ListTests(ctx, report.Config, dir)
		if dir != "" {
			tests = append(tests, preflight.Test{
				Keys: []string{"server.data_dir", "store.database"}, Run: func() error { return ProbeData(ctx, e, report.Config, dir) },
			})
		}
		preflight.Check(report, dir, tests...)
	}
}
