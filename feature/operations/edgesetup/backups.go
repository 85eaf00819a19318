package edgesetup

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/control/destination"
	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/control/hostsetup"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/feature/cluster/pki"
	"github.com/sotto-edge/sotto/internal/format/textfile"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/mount"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

// backupKeyFile has the private backup key until the operator has stored it elsewhere. Only root can read it.
const backupKeyFile = "/etc/sotto/backup-key"

// writableDirs are those of ReadWritePaths in the unit.
var writableDirs = []string{"/var/backups/", "/srv/", "/mnt/"}

var errClusterKey = errors.New("the nodes of a cluster need the same backup key: run `age-keygen -o backup-key` on another machine, " +
	"and pass the public key that it prints with --set backup.keys=KEY on every node")

// planBackups schedules the backups of a new installation, and creates a single server's missing key.
func (p *plan) planBackups() error {
	_, err := os.Lstat(datadir.Seed(dataDir))
	isNew := errors.Is(err, fs.ErrNotExist)
	if (isNew || !p.file.Exists) && p.file.Get("backup.to") == nil {
		p.file.SetValue("backup.to", []any{destination.DefaultDirectory})
	}
	report, err := p.file.ReadReport(systemd.ConfigFile)
	if report == nil {
		return err
	}
	schedule := report.Config.Backup
	for _, to := range schedule.To {
		if err := p.checkBackupDir(to, isNew); err != nil {
			return err
		}
	}
	if len(schedule.To) == 0 || len(schedule.Keys) > 0 {
		return nil
	}
	if pki.Exists(datadir.Cluster(cmp.Or(report.Config.Server.DataDir, dataDir))) {
		return errClusterKey
	}
	if p.backupKey, err = loadBackupKey(); err != nil {
		return err
	}
	p.file.SetValue("backup.keys", []any{p.backupKey.Recipient().String()})
	if !report.IsSet("backup.recordings") { // for a later change to sotto
		p.file.SetValue("backup.recordings", true)
	}
	return nil
}

func (p *plan) checkBackupDir(to string, isNew bool) error {
	if !filepath.IsAbs(to) || p.running != nil && slices.Contains(p.running.Backup.To, to) {
		return nil
	}
	if !slices.ContainsFunc(writableDirs, func(dir string) bool { return strings.HasPrefix(filepath.Clean(to)+"/", dir) }) {
		return fmt.Errorf("backup.to: the server cannot write to %s; choose a directory in one of %s", to, strings.Join(writableDirs, ", "))
	}
	if err := mount.Check(to); err != nil {
		return fmt.Errorf("backup.to: %w", err)
	}
	// A restore would take the backups of the empty server for the newest.
	if found, _ := fs.Glob(os.DirFS(to), supervisor.Core+"/*.age"); isNew && len(found) > 0 {
		return fmt.Errorf("%s has the backups of another installation; run `sotto-edge restore --from %[1]s --key-file -` first, or move them away", to)
	}
	return nil
}

// loadBackupKey returns the key that an interrupted run has left, or a new one.
func loadBackupKey() (*age.X25519Identity, error) {
	text, err := textfile.ReadToken(backupKeyFile)
	if errors.Is(err, fs.ErrNotExist) {
		return age.GenerateX25519Identity()
	} else if err != nil {
		return nil, err
	}
	key, err := age.ParseX25519Identity(text)
	if err != nil {
		return nil, fmt.Errorf("%s has more than a private age key; move it away, or pass its public key with --set backup.keys=KEY", backupKeyFile)
	}
	return key, nil
}

// prepareBackups precedes the configuration, so that no backup is encrypted to a key that a kill has lost.
func (p *plan) prepareBackups() error {
	if p.backupKey != nil {
		if err := systemd.CreatePublicDir(filepath.Dir(backupKeyFile)); err != nil {
			return err
		}
		if err := atomicfile.Put(backupKeyFile, []byte(p.backupKey.String()+"\n"), 0o600); err != nil {
			return err
		}
	}
	for _, to := range p.server.Config.Backup.To {
		if filepath.IsAbs(to) && (p.running == nil || !slices.Contains(p.running.Backup.To, to)) {
			if err := hostsetup.CreateBackupDir(to, unitUser); err != nil {
				return fmt.Errorf("backup.to: %w", err)
			}
		}
	}
	return nil
}

// ExamineBackupKey warns for as long as the private backup key is where setup has put it.
func ExamineBackupKey() []doctor.Line {
	if _, err := os.Lstat(backupKeyFile); err != nil {
		return nil
	}
	return []doctor.Line{{
		Status: doctor.Warn, Check: "backup key", Found: "no backup can be restored without " + backupKeyFile + ", which would be lost with this machine",
		Do: "store its content in a password manager, and delete the file",
	}}
}
