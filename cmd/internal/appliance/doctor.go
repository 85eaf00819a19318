package appliance

import (
	"context"

	"github.com/sotto-edge/sotto/cmd/internal/apiclient"
	"github.com/sotto-edge/sotto/cmd/internal/cli"
	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/control/checkup"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/control/edition"
	"github.com/sotto-edge/sotto/control/kmsdomain"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/feature/cluster/member"
	"github.com/sotto-edge/sotto/feature/meetings"
	"github.com/sotto-edge/sotto/feature/operations"
	"github.com/sotto-edge/sotto/feature/operations/preflight"
	"github.com/sotto-edge/sotto/feature/turnserver"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

// Examine runs the checks of `doctor`.
func Examine(plugins Plugins, cfg config.Config, dir, version string) []doctor.Line {
	e := operations.Examination{Engine: turnserver.ExamineEngine(cfg), Steering: meetings.ExamineSteering(cfg.Media)}
	lines := checkup.MatchRunningProcess(examineWith(plugins, cfg, dir, version, e, meetings.ExamineFanOut(cfg.Media)), dir)
	var own adminops.FindingList
	if _, running := dirlock.ReadInstance(dir); running {
		_ = fetchAdmin(dir, "/admin/v1/doctor", &own) // a relay or a witness has none, and the readiness check reports other failures
	}
	return checkup.AdoptFindings(lines, own.Findings)
}

// examineWith runs the checks, given the state of the media port and the eBPF programs.
func examineWith(plugins Plugins, cfg config.Config, dir, version string, e operations.Examination, fanOut doctor.Line) []doctor.Line {
	lines := append(plugins.Examine(cfg, dir, e), fanOut)
	return member.AddChecks(lines, cfg, dir, version, func(path string, out any) error { return fetchAdmin(dir, path, out) })
}

func fetchAdmin(dir, path string, out any) error {
	running, _ := dirlock.ReadInstance(dir)
	client, err := apiclient.Admin(running.Admin, datadir.AdminToken(dir), tlscert.CertFile(datadir.Admin(dir)))
	if err != nil {
		return err
	}
	return client.Get(path, out)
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
