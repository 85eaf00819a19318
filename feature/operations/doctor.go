package operations

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/checkup"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/destination"
	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/control/trial"
	"github.com/sotto-edge/sotto/internal/format/oneline"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/mount"
)

const (
	databaseProbeTimeout = 5 * time.Second
)

// Examination is what [Examine] cannot read from the configuration and the data directory.
type Examination struct {
	Services   supervisor.Descriptors
	Connectors []health.Connector
	// ProbeDecoder reports whether a PATH has ffmpeg, and whether the user nobody can start it. It is nil
	// if the appliance decodes no media.
	ProbeDecoder func(ctx context.Context, searchPath string) (isInstalled, runsAsNobody bool)
	// The state of the eBPF programs.
	Engine   *doctor.Engine
	Steering doctor.Steering
	// Port is nil in another process than the appliance's.
	Port *MediaPort
}

// Examine runs the checks of `sotto doctor`.
func Examine(cfg config.Config, dir string, e Examination) []doctor.Line {
	services := e.Services
	examined := doctor.Config{Config: cfg, DataDir: dir, Engine: e.Engine, Steering: e.Steering}
	if running, ok := dirlock.ReadInstance(dir); ok {
		examined.RunningPID = running.PID
		examined.Services = services.Examine(dir)
	}
	examined.Backups = mergeBackupFailures(examineBackups(cfg.Backup, services.ListBackupStates(dir)))
	lines := append(checkup.RefineCertificate(examineMachine(examined, e.Port), cfg, dir), examineConnectors(e.Connectors)...)
	lines = append(lines, examineDatabaseTLS(cfg)...)
	lines = append(lines, examineBackupDisk(cfg.Backup.To, dir)...)
	if examined.RunningPID != 0 {
		lines = append(lines, examineProtections(examined.RunningPID, dir, e)...)
	}
	if trial.IsCopy(dir) {
		lines = append(lines, doctor.Line{Status: doctor.OK, Check: "trial copy", Found: "reaches no other server and makes no backups"})
	}
	for _, finding := range listSetupFindings(cfg, dir, services) {
		lines = append(lines, checkup.FormatFault(finding))
	}
	ctx, cancel := context.WithTimeout(context.Background(), databaseProbeTimeout)
	defer cancel()
	lines = checkup.MergeFindings(lines, services.ListLosses(ctx))
	return withFaultChecks(append(lines, examineAccountsSocket(cfg.KMS)...), cfg, dir)
}

// examineBackups returns the backup status of each process, except those that this user cannot read.
func examineBackups(cfg config.Backup, processes []supervisor.BackupState) (out []doctor.Backup) {
	for _, process := range processes {
		for _, to := range cfg.To {
			s, err := readBackupStatus(process, to)
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				continue
			}
			if process.Name == supervisor.Core && filepath.IsAbs(to) {
				last := filepath.Join(to, supervisor.Core, s.File)
				err := mount.Await(to, mount.ShortWait, func() error {
					mount.Ping(to)
					_, err := os.Stat(last)
					return err
				})
				if errors.Is(err, mount.ErrNoResponse) {
					s.Why = destination.ErrStalled.Error()
				} else if errors.Is(err, fs.ErrNotExist) && s.Why == "" && s.File != "" {
					s.Why = "the destination lacks " + s.File + "; mount it, or run `sotto backup`"
				}
			}
			out = append(out, doctor.Backup{
				Of: process.Name, To: to, Every: time.Duration(cfg.EveryHours) * time.Hour, Made: s.Made, Why: s.Why, Proved: s.Proved, Doubt: s.Doubt,
				Future: s.Future,
			})
		}
	}
	return out
}

// examineBackupDisk warns if no destination would outlast the disk of the data. That is no health fault,
// because the operator may copy the directory elsewhere.
func examineBackupDisk(destinations []string, dir string) []doctor.Line {
	isElsewhere := func(to string) bool {
		return !filepath.IsAbs(to) || mount.Probe(to, mount.ShortWait) != nil || !mount.IsSameDevice(to, dir)
	}
	if len(destinations) == 0 || slices.ContainsFunc(destinations, isElsewhere) {
		return nil
	}
	return []doctor.Line{{
		Status: doctor.Warn, Check: "backup disk", Found: destinations[0] + " is on the disk of the data, so both would be lost together",
		Do: "add a share or a bucket to backup.to, or copy the directory to another machine regularly",
	}}
}

// mergeBackupFailures reports an error once if several processes have it at one destination.
func mergeBackupFailures(backups []doctor.Backup) (merged []doctor.Backup) {
	others := map[int][]string{}
	for _, b := range backups {
		isSame := func(m doctor.Backup) bool {
			return m.To == b.To && m.Doubt == "" && (m.Why == b.Why || destination.ReportsFull(m.Why) && destination.ReportsFull(b.Why))
		}
		if i := slices.IndexFunc(merged, isSame); i >= 0 && b.Why != "" && b.Doubt == "" {
			others[i] = append(others[i], b.Of)
		} else {
			merged = append(merged, b)
		}
	}
	for i, names := range others {
		merged[i].Why += health.FormatAffected(names)
	}
	return merged
}

// withFaultChecks adds the state of the disk and the database, and the faults that a running
// appliance reports.
func withFaultChecks(lines []doctor.Line, cfg config.Config, dir string) []doctor.Line {
	switch free, fault := checkDataDisks(dir); {
	case fault != nil:
		lines = append(lines, checkup.FormatFault(*fault))
	case free >= destination.DataReserve:
		lines = append(lines, doctor.Line{Status: doctor.OK, Check: "disk", Found: fmt.Sprintf("%d MiB free", free>>20)})
	case free >= 0:
		lines = append(lines, doctor.Line{Status: doctor.Warn, Check: "disk", Found: fmt.Sprintf("%d MiB free", free>>20), Do: "free some space: below 512 MiB, recordings and backups stop"})
	}
	if fault := (DatabaseMarkers{cfg.Store, dir}).checkLoss(); fault != nil {
		lines = append(lines, checkup.FormatFault(*fault))
	}
	if store.Remote(cfg.Store.Database) {
		line := doctor.Line{Status: doctor.OK, Check: "database", Found: "store.database answers"}
		if err := probeDatabase(cfg.Store.Database); err != nil {
			line.Status, line.Found, line.Do = doctor.Fail, "store.database does not answer: "+oneline.Format(err), health.DatabaseRemedy
		} else if faults := (DatabaseMarkers{cfg.Store, dir}).checkPostgresLoss(context.Background(), nil); len(faults) > 0 {
			line = checkup.FormatFault(faults[0])
		}
		lines = append(lines, line)
	}
	return checkup.AddReportedFindings(lines, dir)
}

func probeDatabase(url string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 3*databaseProbeTimeout) // each connection waits for the hosts that are down
	defer cancel()
	db, err := store.Inspect(ctx, store.Config{Database: url, Connections: 1, Patience: time.Second})
	if err != nil {
		return err
	}
	_, err = db.PostgresDomains(ctx)
	return errors.Join(err, db.Close())
}
