package preflight

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/mount"
)

// NewChangeCheck returns the check of the ports, directories and programs that another configuration
// needs on this machine and the running one does not.
func NewChangeCheck(running config.Config, dir string) func(config.Config) []config.Problem {
	return func(next config.Config) []config.Problem {
		p := preflight{report: new(config.Report), cfg: next, dir: dir}
		open, wanted := preflight{cfg: running, dir: dir}.listListeners(), p.listListeners()
		for _, l := range wanted {
			if !slices.Contains(open, l) {
				p.check(func() error { return checkNewListener(l, open, wanted, dir) }, l.key)
			}
		}
		if next.Recording.Enabled && !running.Recording.Enabled {
			p.check(func() error { return checkWritable(datadir.Recordings(dir, next.Recording.Directory)) }, "recording.enabled")
		}
		if next.SIP.Enabled && !running.SIP.Enabled && next.SIP.Database == "" && p.isMember() {
			p.report.Refuse(config.Problem{Key: "sip.enabled", What: "the gateways of a cluster must share their trunks: set sip.database in the configuration file"})
		}
		for _, to := range next.Backup.To {
			if filepath.IsAbs(to) && !slices.Contains(running.Backup.To, to) {
				p.check(func() error {
					return mount.Await(to, mount.ShortWait, func() error { return checkNewBackupDirectory(to, dir) })
				}, "backup.to")
			}
		}
		if len(next.Streaming.Destinations) > len(running.Streaming.Destinations) {
			if _, err := exec.LookPath("ffmpeg"); err != nil {
				p.report.Refuse(config.Problem{Key: "streaming.destinations", What: "streaming needs ffmpeg; install it on this machine"})
			}
		}
		return p.report.Problems
	}
}

func checkNewListener(l listenAddress, open, wanted []listenAddress, dir string) error {
	if i := slices.IndexFunc(wanted, func(other listenAddress) bool { return other.key != l.key && l.overlaps(other) }); i >= 0 {
		return fmt.Errorf("%s port %s is also that of %s", strings.ToUpper(l.network), l.port, wanted[i].key)
	}
	// A service with its own user lacks the appliance's right to the low ports. The inbound service
	// is given port 25.
	hasOwnUser := !strings.HasPrefix(l.key, "turn.") && (os.Geteuid() == 0 || datadir.IsSeparated(dir))
	isGranted := l.key == "messaging.inbound_smtp_listen" && l.port == "25"
	if port, _ := strconv.Atoi(l.port); hasOwnUser && !isGranted && port > 0 && port < 1024 {
		return errors.New("want a port from 1024, because the service has no privileges")
	}
	if slices.ContainsFunc(open, l.overlaps) { // it is released first
		return l.tryBind("0")
	}
	return l.tryBind(l.port)
}

func checkNewBackupDirectory(to, dataDir string) error {
	if _, err := os.Stat(to); err == nil && (os.Geteuid() == 0 || datadir.IsSeparated(dataDir)) {
		for dir := to; dir != "/"; dir = filepath.Dir(dir) {
			if info, err := os.Stat(dir); err == nil && info.Mode()&0o001 == 0 {
				return fmt.Errorf("the users of the services cannot enter %s; run `chmod o+x %[1]s`", dir)
			}
		}
	}
	var stat unix.Statfs_t
	switch err := unix.Statfs(to+"/", &stat); {
	case err != nil:
		return fmt.Errorf("%s: %w", to, err)
	case !datadir.IsSeparated(dataDir):
		return checkWritable(to)
	case stat.Flags&unix.ST_RDONLY != 0: // otherwise root creates the subdirectories
		return fmt.Errorf("%s is read-only for the appliance; if it is new, run `systemctl restart sotto` first", to)
	}
	return nil
}

// ListRestartKeys returns the changed keys that a reload does not apply.
func ListRestartKeys(running, wanted config.Static) []string {
	return config.NeedsRestart(running.WithReloaded(wanted), wanted)
}
