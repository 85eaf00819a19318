package operations

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/destination"
	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/control/kitrecord"
	"github.com/sotto-edge/sotto/control/kmsdomain"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/control/trial"
	"github.com/sotto-edge/sotto/feature/operations/preflight"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/sealkey"
)

// backupGrace is the time for a backup that is due at a start, or when a service is turned on.
const backupGrace = time.Hour

// listSetupFindings returns the findings that need no running appliance.
func listSetupFindings(cfg config.Config, dir string, services supervisor.Descriptors) (findings []health.Fault) {
	for _, p := range preflight.FindPortCollisions(cfg, dir) {
		findings = append(findings, health.Fault{
			Kind: health.PortCollision, Subject: p.Key, Found: p.What, Remedy: "choose a free port for " + p.Key + ", and restart",
		})
	}
	if cfg.Cluster.WitnessOnly {
		return findings
	}
	hasSealKey := services.Runs("kms") && !cfg.KMS.Sealed
	if len(cfg.Backup.To) == 0 && !trial.IsCopy(dir) {
		remedy := "set backup.keys and backup.to"
		if hasSealKey {
			remedy += ", and keep a copy of the seal key elsewhere: no backup contains it, and no message can be read without it"
		}
		findings = append(findings, health.Fault{Kind: health.BackupNotConfigured, Subject: "backups", Found: "no backups are scheduled", Remedy: remedy})
	}
	if err := kitrecord.Check(dir, cfg.Backup); err != nil {
		findings = append(findings, health.Fault{
			Kind: health.RecoveryKitOutdated, Subject: "recovery kit", Found: err.Error(),
			Remedy: "on this node, run `sotto recovery-kit --key-file FILE` with the old kit or the new backup key, and store the result",
		})
	}
	if kms := datadir.KMS(dir); hasSealKey && !store.Remote(cfg.KMS.Database) && isSealKeyBesideData(kms) {
		remedy := "mount another file system, such as a secret volume, at its directory, or use key shares (docs/operate/kms.md)"
		if datadir.IsSeparated(dir) {
			remedy = "keep a copy elsewhere, and run `sotto setup seal-key protect`"
		}
		findings = append(findings, health.Fault{
			Kind: health.SealKeyBesideData, Subject: "seal key", Remedy: remedy,
			Found: datadir.KMSSealKey(kms) + " is on the same file system as the data of the KMS, so a copy of that disk reveals every key",
		})
	}
	return append(findings, kmsdomain.ListFindings(cfg, dir)...)
}

// isSealKeyBesideData reports whether the key file shares a file system with a KMS's data directory.
func isSealKeyBesideData(kms string) bool {
	var key, data unix.Stat_t
	file := datadir.KMSSealKey(kms)
	err := unix.Stat(file, &key)
	// Under systemd the appliance cannot enter the key's directory.
	if errors.Is(err, fs.ErrPermission) && !sealkey.HasCredential(file) {
		err = unix.Stat(filepath.Dir(file), &key)
	}
	return err == nil && unix.Stat(kms, &data) == nil && key.Dev == data.Dev
}

// listBackupFindings reports failed backups, those dated in the future, and each service that has missed three
// in a row or whose destination lacks its marker or does not respond.
func listBackupFindings(backups []adminops.BackupStatus, cfg config.Backup, now time.Time) (findings []health.Fault) {
	for _, b := range backups {
		if strings.HasPrefix(b.Overlap, destination.ErrShared.Error()) {
			findings = append(findings, health.Fault{
				Kind: health.BackupLinesOverlap, Subject: "backups", Found: b.Destination + ": " + b.Overlap,
				Remedy: "give each installation its own directory or prefix; this clears after three backup intervals",
			})
		} else if b.Overlap != "" {
			findings = append(findings, health.Fault{
				Kind: health.BackupLinesOverlap, Subject: "backup lines", Found: b.Destination + ": " + b.Overlap,
				Remedy: "stop the copy that your users do not work on; this clears after three backup intervals. Use `sotto restore --trial` for drills",
			})
		}
		if b.Error == destination.ErrStalled.Error() {
			findings = append(findings, health.Fault{
				Kind: health.BackupMissing, Subject: b.Service, Group: b.Destination, Found: b.Destination + ": " + b.Error, Remedy: destination.StallRemedy,
			})
			continue
		}
		if strings.Contains(b.Error, destination.ErrNoMarker.Error()) {
			found, remedy, _ := strings.Cut(b.Error, "; ")
			findings = append(findings, health.Fault{
				Kind: health.BackupMissing, Subject: b.Service, Group: b.Destination, Found: b.Destination + ": " + found, Remedy: remedy,
			})
			continue
		}
		if failure := cmp.Or(b.Error, b.VerifyError); failure != "" {
			group, remedy := b.Destination, "correct that error; the backup is retried automatically"
			if destination.ReportsFull(failure) {
				remedy = destination.FullRemedy
			}
			if b.Error == "" { // a failed test restore concerns one service's data
				group = ""
			}
			findings = append(findings, health.Fault{
				Kind: health.BackupFailed, Subject: b.Service, Group: group, Found: b.Destination + ": " + failure, Remedy: remedy,
			})
		} else if b.Future != "" {
			findings = append(findings, health.Fault{
				Kind: health.BackupFailed, Subject: b.Service, Found: b.Destination + ": " + b.Future, Remedy: doctor.FutureBackupRemedy,
			})
		}
		if hours := 3 * cfg.EveryHours; now.Sub(b.LastBackupAt) > time.Duration(hours)*time.Hour {
			findings = append(findings, health.Fault{
				Kind: health.BackupMissing, Subject: b.Service, Group: b.Destination, Grace: backupGrace,
				Found:  fmt.Sprintf("%s has no backup of this service from the last %d hours", b.Destination, hours),
				Remedy: "run `sotto backup`, and correct the error that it reports",
			})
		}
	}
	return findings
}
