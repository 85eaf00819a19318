// Package preflight finds what keeps a valid configuration from working on this machine: unusable files,
// addresses and directories. Call [Check] for an appliance and [CheckRelay] for a TURN relay alone. Both are
// safe while the server runs.
package preflight

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/kmsdomain"
	"github.com/sotto-edge/sotto/control/servicelink"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/format/oneline"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
	"github.com/sotto-edge/sotto/internal/system/mount"
)

// Test is the check of a feature. Its error is reported under the first key, and it does not run if one of
// the keys is known to be invalid.
type Test struct {
	Keys []string
	Run  func() error
}

// Check adds to a report what an appliance would refuse. dir is empty if it is not known.
func Check(report *config.Report, dir string, tests ...Test) {
	report.CheckFiles()
	p := preflight{report: report, cfg: report.Config, dir: dir}
	p.checkCredentials()
	p.checkListeners()
	for _, finding := range kmsdomain.ListFindings(p.cfg, "") {
		p.warn("kms.domain", "%s; %s", finding.Found, finding.Remedy)
	}
	if dir != "" {
		p.checkDirectories()
	}
	for _, test := range tests {
		p.check(test.Run, test.Keys...)
	}
	if dir != "" {
		p.checkBackupDestinations() // last, because a thread that hangs on a share keeps the tests from switching the user
	}
}

// CheckRelay is [Check] for a process that serves only TURN.
func CheckRelay(report *config.Report, dir string) {
	report.CheckFiles()
	p := preflight{report: report, cfg: report.Config, dir: dir}
	p.cfg.TURN.Enabled = true
	p.checkCredentials()
	p.checkAddresses(slices.DeleteFunc(p.listListeners(), func(l listenAddress) bool { return !strings.HasPrefix(l.key, "turn.") }))
	if dir != "" {
		p.checkDirectories()
	}
}

type preflight struct {
	report *config.Report
	cfg    config.Config
	dir    string
}

// check runs test and reports its error, unless one of the keys is already known to be invalid.
func (p preflight) check(test func() error, keys ...string) {
	if slices.ContainsFunc(p.report.Problems, func(known config.Problem) bool { return slices.Contains(keys, known.Key) }) {
		return
	}
	if err := test(); err != nil {
		p.report.Refuse(config.Problem{Key: keys[0], What: strings.TrimPrefix(oneline.Format(err), keys[0]+": ")})
	}
}

func (p preflight) warn(key, format string, args ...any) {
	p.report.Warn(config.Problem{Key: key, What: fmt.Sprintf(format, args...)})
}

func (p preflight) checkCredentials() {
	if files := p.cfg.TLS; files.CertFile != "" {
		p.check(func() error { _, err := secretfile.LoadKeyPair(files.CertFile, files.KeyFile); return err }, "tls.cert_file", "tls.key_file")
	}
	for _, token := range [][2]string{{"kms.relay_token_file", p.cfg.KMS.RelayTokenFile}, {"identity.relay_token_file", p.cfg.Identity.RelayTokenFile}} {
		p.check(func() error { _, err := servicelink.LoadAuthorizer(token[0], token[1], ""); return err }, token[0])
	}
	for _, roots := range []struct {
		key, file   string
		readAtStart bool
	}{
		{"kms.peer_roots_file", p.cfg.KMS.PeerRootsFile, true},
		{"kms.roots_file", p.cfg.KMS.RootsFile, false},
		{"identity.roots_file", p.cfg.Identity.RootsFile, p.cfg.Identity.RelayTokenFile != ""},
	} {
		switch _, err := certfile.LoadPool(roots.file); {
		case roots.file == "" || err == nil:
		case roots.readAtStart:
			p.check(func() error { return err }, roots.key)
		default: // the service may create it later
			p.warn(roots.key, "%v; clients cannot use the service until this file holds its certificate", err)
		}
	}
}

func (p preflight) checkDirectories() {
	p.check(func() error { return checkWritable(p.dir) }, "server.data_dir")
	if p.cfg.Recording.Enabled {
		p.check(func() error { return checkWritable(datadir.Recordings(p.dir, p.cfg.Recording.Directory)) }, "recording.directory", "server.data_dir")
	}
}

func (p preflight) checkBackupDestinations() {
	for _, to := range p.cfg.Backup.To {
		if !filepath.IsAbs(to) {
			continue
		}
		if err := mount.Probe(to, mount.ShortWait); err != nil {
			p.warn("backup.to", "%v; check the share's server and the network", err)
		} else if _, err := os.Stat(to); err != nil {
			p.warn("backup.to", "%v; backups fail until this directory exists; under systemd, one outside /var/backups, /srv and /mnt then needs a restart", err)
		}
	}
}

// checkWritable returns an error unless dir is a writable directory or can be created.
func checkWritable(dir string) error {
	switch info, err := os.Stat(dir); {
	case errors.Is(err, fs.ErrNotExist) && dir != filepath.Dir(dir):
		return checkWritable(filepath.Dir(dir))
	case err != nil:
		return err
	case !info.IsDir():
		return fmt.Errorf("%s is not a directory", dir)
	}
	if err := unix.Access(dir, unix.W_OK|unix.X_OK); err != nil {
		return fmt.Errorf("user %d cannot write to %s: %w", os.Getuid(), dir, err)
	}
	return nil
}
