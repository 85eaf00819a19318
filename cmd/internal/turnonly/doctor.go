package turnonly

import (
	"context"

	"github.com/sotto-edge/sotto/cmd/internal/cli"
	"github.com/sotto-edge/sotto/control/checkup"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/feature/turnserver"
	"github.com/sotto-edge/sotto/internal/format/oneline"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

// DoctorCommand is `sotto-turn doctor`.
type DoctorCommand struct{ cli.DoctorFlags }

// Run prints the results. It fails if the relay cannot run, or has a fault.
func (c DoctorCommand) Run(env cli.Environment) error {
	cfg, dir, err := c.Load(env)
	if err != nil {
		return err
	}
	lines := Examine(cfg, dir)
	if _, running := dirlock.ReadInstance(dir); !running && systemd.Relay.Manages(c.Config) {
		line := doctor.Line{Status: doctor.Warn, Check: "relay", Found: "not running", Do: "run `systemctl start sotto-turn`"}
		if err := systemd.Relay.ReadFailure(context.Background()); err != nil {
			line.Status, line.Found, line.Do = doctor.Fail, oneline.Format(err), "correct that error; see `journalctl -u sotto-turn`"
		}
		lines = append(lines, line)
	} else if !running && c.Config == "" && c.Data == "" && systemd.Relay.Manages(systemd.RelayConfigFile) {
		lines = append(lines, doctor.Line{
			Status: doctor.Warn, Check: "relay", Found: "not set up, so these checks are of the default configuration", Do: "run `sotto-turn setup turn.example.org`",
		})
	}
	return c.Report(env, lines)
}

// Examine runs the checks of `doctor` for a relay that runs alone.
func Examine(cfg config.Config, dir string) []doctor.Line {
	cfg.TURN.Enabled = true // this process relays whatever the key says
	running, isRunning := dirlock.ReadInstance(dir)
	if cfg.ACME.Mode != config.ACMEOn {
		cfg.ACME.Mode = config.ACMEOff // see startACME
	}
	lines := doctor.ExamineRelay(doctor.Config{
		Config: cfg, DataDir: dir, RunningPID: running.PID, Machine: doctor.Here{ServerPID: running.PID}, Engine: turnserver.ExamineEngine(cfg),
	})
	lines = checkup.MergeFindings(checkup.RefineCertificate(lines, cfg, dir), turnserver.CheckRelayAddresses(cfg.TURN))
	if !hasCredentials(cfg.TURN) {
		lines = append(lines, doctor.Line{
			Status: doctor.Warn, Check: "credentials", Found: "only those of `sotto ctl turn credentials` are accepted", Do: "set turn.secrets or turn.users",
		})
	}
	if isRunning && running.Admin == "" {
		return append(lines, doctor.Line{
			Status: doctor.Warn, Check: "readiness", Found: "not tested, because the relay has no admin interface", Do: "start it with --admin",
		})
	}
	return checkup.MatchRunningProcess(describeStandby(checkup.AddReportedFindings(lines, dir), dir), dir)
}

func hasCredentials(cfg config.TURN) bool { return len(cfg.Secrets)+len(cfg.Users)+len(cfg.Realms) > 0 }
