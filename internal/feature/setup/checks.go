package setup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/internal/control/dirlock"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/mount"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

const (
	dnsTimeout    = 10 * time.Second
	bucketTimeout = 20 * time.Second
)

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
		if stalled := mount.Probe(dir, mount.LongWait); stalled != nil {
			return errors.Join(err, stalled)
		}
		found, _ := fs.Glob(os.DirFS(dir), "core/*.age") // the pattern is valid
		switch {
		case len(found) > 0 && dir != p.state.Answers.BackupTo && (p.BackupTo != "" || p.state.loaded == nil):
			refuse("%s %w", dir, errForeignBackups)
		case isWithin(dir, p.dataDir) || isWithin(dir, datadir.SeparatedRoot(p.dataDir)):
			refuse("%s is in the data directory; choose another --backup-to", dir)
		case dir != defaultBackupDir && filepath.Dir(dir) != filepath.Dir(p.dataDir) && !exists(filepath.Dir(dir)):
			refuse("%s does not exist; mount it, or choose another --backup-to", filepath.Dir(dir))
		default:
			err = errors.Join(err, p.checkBackupDir(dir))
		}
	}
	for _, dir := range append(p.listBackupDirs(), p.dataDir) {
		if p.managed {
			err = errors.Join(err, cmp.Or(systemd.CheckDirectory(dir), p.checkTraversable(dir)))
		}
		if isWithin(p.KitFile, dir) {
			refuse("the recovery kit must not be in %s, which it decrypts", dir)
		}
	}
	if p.KitFile != "" && (exists(p.KitFile) || !exists(filepath.Dir(p.KitFile))) {
		refuse("--kit-file %s: want a new file in an existing directory", p.KitFile)
	}
	return err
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

// checkTLSFiles fails if root can read a certificate or a key, but the user of the appliance's unit cannot.
func (p *plan) checkTLSFiles(unitUser string) (err error) {
	if _, unknown := user.Lookup(unitUser); !p.managed || os.Geteuid() != 0 || unknown != nil {
		return nil
	}
	c := p.appliance
	for _, file := range []string{c.TLS.CertFile, c.TLS.KeyFile, c.Server.AdminCertFile, c.Server.AdminKeyFile} {
		if file == "" {
			continue
		}
		// test prints nothing, so output means that runuser itself has failed.
		out, failure := exec.Command("runuser", "-u", unitUser, "--", "test", "-r", file).CombinedOutput()
		if _, exited := errors.AsType[*exec.ExitError](failure); exited && len(out) == 0 {
			err = errors.Join(err, fmt.Errorf("the user %s cannot read %s; give its group access to the file and its directories", unitUser, file))
		}
	}
	return err
}

// checkDNS resolves the public name. If that shows a NAT, it makes the name the address for media.
func (p *plan) checkDNS(ctx context.Context, file *configFile) error {
	u, err := parseHost(p.appliance.Server.URL)
	if err != nil || p.NoDNSCheck {
		return err
	}
	local, err := hostaddr.ListAssigned()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, dnsTimeout)
	defer cancel()
	host := u.Hostname()
	found, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	if err != nil {
		return fmt.Errorf("%w\nCreate these DNS records, or pass --no-dns-check:\n%s", err, formatRecords(host, local))
	}
	finding, isForwarded := assessAddresses(found, local)
	p.report("DNS", "%s %s", host, finding)
	if isForwarded && len(p.appliance.Media.PublicAddresses) == 0 {
		file.addItem("media.public_addresses", host)
	}
	return nil
}

// assessAddresses describes the addresses of the public name, and reports whether one is not local.
func assessAddresses(found []netip.Addr, local []netip.Prefix) (finding string, isForwarded bool) {
	var own, other []string
	for _, a := range found {
		switch a = a.Unmap(); {
		case a.IsLoopback():
		case hostaddr.Contains(local, a):
			own = append(own, a.String())
		default:
			other = append(other, a.String())
		}
	}
	switch {
	case other != nil:
		return "is " + strings.Join(other, ", ") + ", which is not on this machine; Sotto assumes that a NAT forwards the ports", true
	case own != nil:
		return "is " + strings.Join(own, ", ") + ", this machine", false
	}
	return "is a loopback address here, so its public records were not checked; behind a NAT, set media.public_addresses", false
}

// formatRecords returns zone file lines for the machine's public addresses.
func formatRecords(host string, local []netip.Prefix) string {
	ipv4, ipv6 := "<public address of this machine>", ""
	for _, prefix := range slices.Backward(local) {
		switch a := prefix.Addr(); {
		case !a.IsGlobalUnicast() || a.IsPrivate():
		case a.Is4():
			ipv4 = a.String()
		default:
			ipv6 = fmt.Sprintf("\n  %s. AAAA %s", host, a)
		}
	}
	return fmt.Sprintf("  %s. A %s%s", host, ipv4, ipv6)
}

// checkPorts returns the failures that `sotto doctor` would report, of the clock and the data
// directory too. It cannot see a firewall.
func (p *plan) checkPorts() (err error) {
	running, _ := dirlock.ReadInstance(p.dataDir)
	for _, line := range doctor.Examine(doctor.Config{Config: p.appliance, DataDir: p.dataDir, RunningPID: running.PID, Machine: doctor.Here{}}) {
		if line.Status == doctor.Fail {
			err = errors.Join(err, fmt.Errorf("%s: %s\n  %s", line.Check, line.Found, line.Do))
		}
	}
	switch {
	case p.isPublicPortTaken():
		err = errors.Join(err, fmt.Errorf("another program uses TCP %s; %s", p.getPublicPort(), proxyHint))
	case err == nil && p.BehindProxy:
		p.report("Ports", "Sotto listens on %s; media bypasses the proxy, so open UDP %d in your firewall", p.appliance.Server.Listen, p.appliance.Media.Port)
	case err == nil:
		_, port, _ := net.SplitHostPort(p.appliance.Server.Listen) // it has been validated
		p.report("Ports", "TCP %s and UDP %d are available; open them in your firewall", port, p.appliance.Media.Port)
	}
	return err
}
