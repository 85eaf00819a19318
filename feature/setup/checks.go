package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/control/destination"
	"github.com/sotto-edge/sotto/control/hostsetup"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

const bucketTimeout = 20 * time.Second

var errForeignBackups = errors.New("holds the backups of another installation; restore them with `sotto restore --kit -`, or choose another --backup-to")

// hasData reports whether an appliance or one of its services has run on a data directory.
func hasData(dir string) bool {
	return slices.ContainsFunc([]string{
		datadir.Seed(dir), datadir.CoreDatabase(dir), datadir.Cluster(dir),
		filepath.Join(datadir.KMS(dir), "kms.db"), datadir.Seed(datadir.Identity(dir)),
	}, func(path string) bool {
		_, err := os.Lstat(path)
		return err == nil
	})
}

func isWithin(path, dir string) bool { return strings.HasPrefix(path+"/", dir+"/") }

func (p *plan) listBackupDirs() []string {
	return slices.DeleteFunc(slices.Clone(p.appliance.Backup.To), func(to string) bool { return !filepath.IsAbs(to) })
}

// checkPaths checks the data directory, the backup directories and the file for the kit.
func (p *plan) checkPaths() (err error) {
	refuse := func(format string, args ...any) { err = errors.Join(err, fmt.Errorf(format, args...)) }
	entries, _ := os.ReadDir(p.dataDir) // checkPorts reports one that is unusable
	if p.state.DataDir != p.dataDir && slices.ContainsFunc(entries, func(e os.DirEntry) bool { return e.Name() != "lost+found" && e.Name() != "lock" }) {
		refuse("%s is not empty, and Sotto would become the owner of its contents; choose a new directory with --data", p.dataDir)
	}
	for _, dir := range p.listBackupDirs() {
		err = errors.Join(err, awaitShare(dir, func() error { return errors.Join(p.checkDestinationDir(dir), p.checkUnitAccess(dir)) }))
	}
	err = errors.Join(err, p.checkUnitAccess(p.dataDir))
	for _, dir := range append(p.listBackupDirs(), p.dataDir) {
		if isWithin(p.KitFile, dir) {
			refuse("the recovery kit must not be in %s, which it decrypts", dir)
		}
	}
	if p.KitFile != "" && !errors.Is(err, destination.ErrStalled) && (exists(p.KitFile) || !exists(filepath.Dir(p.KitFile))) {
		refuse("--kit-file %s: want a new file in an existing directory", p.KitFile)
	}
	return err
}

// checkDestinationDir refuses a directory that is no place for this installation's backups.
func (p *plan) checkDestinationDir(dir string) error {
	found, _ := fs.Glob(os.DirFS(dir), "core/*.age") // the pattern is valid
	switch {
	case len(found) > 0 && dir != p.state.Answers.BackupTo && (p.BackupTo != "" || p.state.loaded == nil):
		return fmt.Errorf("%s %w", dir, errForeignBackups)
	case isWithin(dir, p.dataDir) || isWithin(dir, datadir.SeparatedRoot(p.dataDir)):
		return fmt.Errorf("%s is in the data directory; choose another --backup-to", dir)
	case dir != defaultBackupDir && filepath.Dir(dir) != filepath.Dir(p.dataDir) && !exists(filepath.Dir(dir)):
		return fmt.Errorf("%s does not exist; mount it, or choose another --backup-to", filepath.Dir(dir))
	}
	return p.checkBackupDir(dir)
}

// checkUnitAccess fails if the systemd units could not use a directory.
func (p *plan) checkUnitAccess(dir string) error {
	if !p.managed {
		return nil
	}
	return cmp.Or(systemd.CheckDirectory(dir), p.checkTraversable(dir))
}

// checkBuckets refuses a bucket with backups that no earlier run has made. One that cannot be read is only
// reported, because the units may have a proxy or a CA that this process lacks.
func (p *plan) checkBuckets(ctx context.Context) error {
	key, err := age.ParseX25519Identity(p.state.BackupKey)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, bucketTimeout)
	defer cancel()
	for _, to := range slices.DeleteFunc(slices.Clone(p.appliance.Backup.To), filepath.IsAbs) {
		if foreign, err := p.HoldsForeignBackups(ctx, p.appliance.Backup, to, key); foreign {
			return fmt.Errorf("%s %w", to, errForeignBackups)
		} else if err != nil {
			p.report("Backups", "cannot check %s for the backups of another installation: %v", to, err)
		}
	}
	return nil
}

// checkTraversable fails if the units' users cannot reach a directory.
func (p *plan) checkTraversable(dir string) error {
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if info, err := os.Stat(dir); err == nil && info.Mode()&0o001 == 0 && dir != p.dataDir {
			return fmt.Errorf("the users of the services cannot enter %s; run `chmod o+x %[1]s`", dir)
		}
	}
	return nil
}

// offerProxy leaves the public port to a web server on this machine, if the operator wants that.
func (p *plan) offerProxy(ask *prompter, file *hostsetup.File) error {
	public := p.describeServer().GetPublicPort()
	if !p.BehindProxy && p.describeServer().IsPublicPortTaken() {
		ask.explain("Another program uses TCP port " + public + ". If it is a web server such as nginx or Caddy, it can pass requests to Sotto.")
		p.BehindProxy = *ask.askYesNo("Run Sotto behind that web server?")
	}
	if !p.BehindProxy {
		return ask.err
	}
	if err := p.describeServer().MoveBehindProxy(file, p.Set); err != nil {
		return err
	}
	return p.validateConfig(file)
}

// checkMachine checks the certificate's files, DNS and the ports.
func (p *plan) checkMachine(ctx context.Context, file *hostsetup.File) (err error) {
	server := p.describeServer()
	if p.managed {
		err = server.CheckTLSFiles("sotto")
	}
	if !p.NoDNSCheck {
		err = errors.Join(err, server.CheckDNS(ctx, file))
	}
	return errors.Join(err, server.CheckPorts())
}

func (p *plan) describeServer() hostsetup.Server {
	return hostsetup.Server{Config: p.appliance, DataDir: p.dataDir, BehindProxy: p.BehindProxy, Out: p.Stderr}
}
