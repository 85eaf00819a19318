package units

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/feature/backups"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

// Config configures Prepare.
type Config struct {
	Appliance config.Config
	DataDir   string
	// ConfigFile is the file from which Appliance was read, for backups; empty: none.
	ConfigFile string
	// SpecDir receives NAME.json for each enabled service. The files of other services are removed.
	SpecDir string
	Log     *slog.Logger
}

// ListSpecs returns the spec of each enabled service, with the paths that its directories have now.
func (cfg Config) ListSpecs() (specs []Spec, _ error) {
	schedule, logs := backups.ScheduleOf(cfg.Appliance.Backup), cfg.Appliance.Log
	for _, d := range service.Describe(cfg.Appliance, cfg.DataDir).Enabled() {
		if err := schedule.ConfigureService(&d, cfg.DataDir, cfg.Log); err != nil {
			return nil, err
		}
		d.Env = append(run.InheritedEnv(), d.Env...)
		specs = append(specs, Spec{
			Service: d.Service, Backups: d.Data != nil && len(schedule.To) > 0, DataDir: cfg.DataDir, LogFormat: logs.Format, LogLevel: logs.Level,
		})
	}
	return specs, nil
}

// Prepare gives the appliance and each service their directories, and writes the specs. It needs
// root and the users sotto and sotto-NAME. After the first call it is safe while they run.
func Prepare(cfg Config) error {
	if os.Geteuid() != 0 {
		return errors.New("only root can prepare the services")
	}
	core, err := lookupAccount("sotto")
	if err != nil {
		return err
	}
	if err := cfg.awaitDataDisk(); err != nil {
		return err
	}
	if err := systemd.CreatePublicDir(filepath.Dir(cfg.DataDir)); err != nil {
		return err
	}
	if err := separate(cfg.DataDir, cfg.Log); err != nil {
		return err
	}
	for _, d := range service.Describe(cfg.Appliance, cfg.DataDir).Enabled() {
		if err := d.RestoreLossMarker(cfg.DataDir); err != nil {
			return fmt.Errorf("service %s: %w", d.Name, err)
		}
	}
	specs, err := cfg.ListSpecs()
	if err != nil {
		return err
	}
	if err := errors.Join(core.own(cfg.DataDir, core.gid, 0o700), core.own(datadir.Published(cfg.DataDir, "core"), core.gid, 0o755)); err != nil {
		return err
	}
	cfg.grantBackupDirs(specs, core)
	if err := errors.Join(os.MkdirAll(cfg.SpecDir, 0o755), os.Chmod(cfg.SpecDir, 0o755)); err != nil {
		return err
	}
	stale, _ := filepath.Glob(filepath.Join(cfg.SpecDir, "*.json")) // the pattern is valid
	for _, spec := range specs {
		file := filepath.Join(cfg.SpecDir, spec.Name+".json")
		err := cfg.prepareService(spec, file, core)
		// An upgrade of the binary alone adds no user, and turning the service on must not stop the appliance.
		if _, noUser := errors.AsType[user.UnknownUserError](err); noUser && (spec.Name == "inbound" || spec.Name == "captions") {
			cfg.Log.Error("service cannot start; install this version's systemd files", "process", spec.Name, "err", err)
			continue
		} else if err != nil {
			return fmt.Errorf("service %s: %w", spec.Name, err)
		}
		stale = slices.DeleteFunc(stale, func(name string) bool { return name == file })
	}
	service.DescribeNode(cfg.Appliance, cfg.ConfigFile, cfg.DataDir, "").SealConfiguration(cfg.Log)
	if i := slices.IndexFunc(specs, func(s Spec) bool { return s.Name == "kms" }); i >= 0 { // gives it that file
		err = cfg.prepareService(specs[i], filepath.Join(cfg.SpecDir, "kms.json"), core)
	}
	for _, file := range stale {
		err = errors.Join(err, os.Remove(file))
	}
	return errors.Join(err, cfg.applyOverrides(specs))
}

func (cfg Config) prepareService(spec Spec, file string, core account) error {
	a, err := lookupAccount("sotto-" + spec.Name)
	if err != nil {
		return err
	}
	for i, dir := range append(slices.Clone(spec.Dirs), datadir.Published(cfg.DataDir, spec.Name)) {
		group, mode := a.gid, os.FileMode(0o700)
		switch {
		case i == 0 && len(spec.SharedSockets) > 0:
			group, mode = core.gid, 0o710
		case i == len(spec.Dirs), dir == spec.SocketDir:
			mode = 0o755
		}
		if err := a.own(dir, group, mode); err != nil {
			return err
		}
	}
	if err := spec.GrantOutputs(a.uid, core.uid); err != nil {
		cfg.Log.Warn("service cannot be given its output directory", "process", spec.Name, "err", err)
	}
	text, err := json.Marshal(spec)
	if err != nil {
		return err
	}
	next := file + ".new" // a service that is starting never finds a file that it cannot read
	if err := errors.Join(atomicfile.Put(next, text, 0o400), os.Chown(next, a.uid, a.gid)); err != nil {
		return err
	}
	return os.Rename(next, file)
}

// separate moves the services' directories out of the data directory, once. An interrupted move
// continues at the next call.
func separate(data string, log *slog.Logger) (err error) {
	var serviceDirs []string
	for _, d := range service.Describe(config.Config{}, data) {
		for _, dir := range d.Dirs {
			serviceDirs = append(serviceDirs, filepath.Base(dir))
		}
	}
	root := datadir.SeparatedRoot(data)
	if datadir.IsSeparated(data) {
		for _, name := range serviceDirs { // never adopted now: the appliance's user may have made them
			if _, err := os.Lstat(filepath.Join(data, name)); err == nil {
				log.Warn("a service's directory in the data directory is not used", "found", filepath.Join(data, name), "used", filepath.Join(root, name))
			}
		}
		return nil
	}
	if _, err := os.Lstat(root); err == nil {
		return fmt.Errorf("%s must be a directory that belongs to root", root)
	}
	lock, err := dirlock.Lock(data)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, lock.Release()) }()
	staging := root + ".new"
	if err := errors.Join(os.MkdirAll(staging, 0o755), os.Chmod(staging, 0o755)); err != nil {
		return err
	}
	for _, name := range serviceDirs {
		from := filepath.Join(data, name)
		switch err := os.Rename(from, filepath.Join(staging, name)); {
		case err == nil:
			log.Info("service directory moved", "from", from, "to", filepath.Join(root, name))
		case errors.Is(err, syscall.EXDEV):
			if _, err := os.Lstat(from); err == nil {
				return fmt.Errorf("%s is on another file system than %s: run `mv %s %s/` and start again", from, root, from, staging)
			}
		case !errors.Is(err, fs.ErrNotExist):
			return err
		}
	}
	if err := os.Rename(staging, root); err != nil {
		return err
	}
	return errors.Join(atomicfile.Sync(root), atomicfile.Sync(data), atomicfile.Sync(filepath.Dir(root)))
}

// account is a Unix user and its primary group.
type account struct{ uid, gid int }

var lookupUser = user.Lookup // tests replace it

func lookupAccount(name string) (a account, err error) {
	u, err := lookupUser(name)
	if err != nil {
		return a, fmt.Errorf("%w; run systemd-sysusers to create it", err)
	}
	var uidErr, gidErr error
	a.uid, uidErr = strconv.Atoi(u.Uid)
	a.gid, gidErr = strconv.Atoi(u.Gid)
	return a, errors.Join(uidErr, gidErr)
}

// own creates a directory and gives it and its contents to the account. If the directory is the
// account's already, only two levels are examined, which finds what root has copied there.
func (a account) own(dir string, group int, mode os.FileMode) error {
	root, err := openDirectory(dir) // keeps links that the account has planted from leading elsewhere
	if err != nil {
		return err
	}
	defer root.Close()
	top, err := root.Stat(".")
	if err != nil {
		return err
	}
	owned := int(top.Sys().(*syscall.Stat_t).Uid) == a.uid
	err = fs.WalkDir(root.FS(), ".", func(path string, entry fs.DirEntry, err error) error {
		if err == nil && path != "." {
			err = a.ownEntry(root, path, owned, mode == 0o710)
		}
		switch {
		case errors.Is(err, fs.ErrNotExist): // a running process has removed it
			return nil
		case err == nil && owned && entry.IsDir() && strings.Contains(path, "/"):
			return fs.SkipDir
		}
		return err
	})
	if err == nil && (!owned || int(top.Sys().(*syscall.Stat_t).Gid) != group) {
		err = root.Chown(".", a.uid, group) // last, because it marks completion
	}
	if err == nil && top.Mode().Perm() != mode {
		err = root.Chmod(".", mode)
	}
	if err != nil {
		return fmt.Errorf("set the owner of %s: %w", dir, err)
	}
	return nil
}

// ownEntry changes the owner of one entry. With private, it also closes the entry to other users.
func (a account) ownEntry(root *os.Root, path string, untrusted, private bool) error {
	info, err := root.Lstat(path)
	if err != nil {
		return err
	}
	stat, regular := info.Sys().(*syscall.Stat_t), info.Mode().IsRegular()
	if untrusted && regular && stat.Nlink > 1 { // it may be another user's file
		return nil
	}
	if int(stat.Uid) != a.uid {
		if err := root.Lchown(path, a.uid, a.gid); err != nil {
			return err
		}
	}
	if private && (regular || info.IsDir()) && info.Mode().Perm()&0o077 != 0 {
		return root.Chmod(path, info.Mode().Perm()&0o700)
	}
	return nil
}
