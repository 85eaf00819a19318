package dbsetup

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/feature/cluster/dbcluster"
	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

const (
	newDataDir     = postgresDataDir + ".new" // the script convert-data repeats it
	conversionUnit = "sotto-database-upgrade.service"
	// promotionTimeout is how long the new version may take to become the primary.
	promotionTimeout = time.Minute
)

// locateRetiredData returns where a copy of another major version is kept.
func locateRetiredData(version int) string {
	return fmt.Sprint(postgresDataDir, ".postgresql-", version)
}

// upgrade is a checked change of PostgreSQL's major version.
type upgrade struct {
	Machine
	from, to   Cluster // which differ in Version
	etcd       *etcdClient
	suspension *suspension
	newID      string // the system identifier of the converted data, once there is any
}

// Upgrade moves the database to the newest PostgreSQL of this machine, which must be the primary. It suspends
// all servers while pg_upgrade copies the data. The standbys follow when [Machine.Repair] runs on them.
//
// One change in etcd decides between the old data and the new. Until then, the old version resumes after any
// failure. It reports false if the database already has that version.
func (m Machine) Upgrade(ctx context.Context, c Cluster) (upgraded bool, err error) {
	u := &upgrade{Machine: m, from: c, to: c}
	if u.to.Version = findNewestPostgres(); u.to.Version <= c.Version {
		return false, nil
	}
	systemID, err := u.check(ctx)
	if err != nil {
		return false, err
	}
	fmt.Fprintf(m.Out, "Stopping the database, and converting a copy from PostgreSQL %d to %d.\n", u.from.Version, u.to.Version)
	if u.suspension, err = suspendServers(ctx, u.etcd, systemID); err != nil {
		return false, err
	}
	defer u.suspension.stopRenewing()
	if err = u.convertData(ctx); err == nil {
		err = u.switchData(context.WithoutCancel(ctx))
	}
	if err != nil {
		return false, u.rollBack(context.WithoutCancel(ctx), err)
	}
	return true, keepPackages(ctx, u.to.Version)
}

// check returns the present system identifier.
func (u *upgrade) check(ctx context.Context) (systemID string, err error) {
	state, err := dbcluster.NewObserver().ReadHealth(ctx)
	primary := slices.IndexFunc(state.Servers, func(s dbcluster.Server) bool { return s.Primary })
	switch {
	case err != nil || primary < 0 || state.Paused || len(u.from.Hosts) > 1 && !state.HasSynchronousStandby():
		return "", errors.Join(err, errors.New("an upgrade needs a primary and a synchronous standby, and Patroni must not be paused: follow `sotto ctl cluster status` first"))
	case state.Servers[primary].Addr != u.Addr:
		return "", fmt.Errorf("run this command on the primary, which is the node at %s", state.Servers[primary].Addr)
	}
	if err := errors.Join(CheckRecoveryFinished(), findEngines(ctx).check(u.to.Version), checkRoomForCopy()); err != nil {
		return "", err
	}
	if u.etcd, err = newEtcdClient(u.from); err != nil {
		return "", err
	}
	for _, s := range state.Servers {
		if s.Streaming {
			err = errors.Join(err, u.checkStandby(ctx, s.Addr))
		}
	}
	// The suspension uses this machine's member of etcd, so that it outlasts the loss of a standby.
	i := slices.Index(u.etcd.hosts, u.Addr)
	if i < 0 {
		return "", errors.New("this server is not in the list of hosts yet: run `sotto setup cluster` first")
	}
	u.etcd.hosts[0], u.etcd.hosts[i] = u.Addr, u.etcd.hosts[0]
	if err := errors.Join(err, u.etcd.checkMember(ctx, u.Addr)); err != nil {
		return "", err
	}
	return readSystemID(ctx, u.from.Version, postgresDataDir)
}

// checkStandby returns an error unless a standby has the new version. Writes would otherwise wait for it.
func (u *upgrade) checkStandby(ctx context.Context, addr netip.Addr) error {
	row, err := u.etcd.queryServer(ctx, addr, "postgres", fmt.Sprintf("SELECT count(size) FROM pg_stat_file('%s/postgres', true)", locatePostgres(u.to.Version)))
	if err == nil && row[0] == "0" {
		return fmt.Errorf("the server at %s lacks PostgreSQL %d: upgrade every machine first (%s)", addr, u.to.Version, upgradeGuide)
	}
	return err
}

func checkRoomForCopy() error {
	var size int64 = dbcluster.MinFreeMiB << 20
	_ = filepath.WalkDir(postgresDataDir+"/base", func(_ string, entry fs.DirEntry, err error) error { // files come and go
		if err == nil {
			if info, err := entry.Info(); err == nil {
				size += info.Size()
			}
		}
		return nil
	})
	if err := os.RemoveAll(newDataDir); err != nil { // of an interrupted attempt
		return err
	}
	free, _, err := health.CheckDisk(dbcluster.DataDir)
	if err == nil && int64(free) < size {
		return fmt.Errorf("the upgrade copies the database, and needs %d MiB of free space in %s, which has %d", size>>20, dbcluster.DataDir, free>>20)
	}
	return err
}

var systemIDPattern = lazyregexp.New(`Database system identifier: +(\d+)`)

func readSystemID(ctx context.Context, version int, dir string) (string, error) {
	cmd := exec.CommandContext(ctx, locatePostgres(version)+"/pg_controldata", dir)
	cmd.Env = []string{"LC_ALL=C"}
	out, err := cmd.CombinedOutput()
	if match := systemIDPattern().FindSubmatch(out); err == nil && match != nil {
		return string(match[1]), nil
	}
	return "", errors.Join(err, fmt.Errorf("pg_controldata cannot read %s: %s", dir, bytes.TrimSpace(out)))
}

func formatConversion(from, to int) systemd.File {
	return fillTemplate(dbcluster.ConfigDir+"/convert-data", "convert-data", "@BIN_DIR@", locatePostgres(to), "@OLD_BIN_DIR@", locatePostgres(from))
}

// convertData stops this server, and fills newDataDir.
func (u *upgrade) convertData(ctx context.Context) (err error) {
	script := formatConversion(u.from.Version, u.to.Version)
	if _, err := systemd.PutFiles(script); err != nil {
		return err
	}
	defer os.Remove(script.Path)
	if err := systemd.Control(ctx, "stop", patroniUnit); err != nil {
		return err
	}
	if err := u.forgetPositions(ctx); err != nil {
		return err
	}
	// In a unit, the servers that pg_upgrade starts end before Patroni starts again, even if this process has died.
	out, err := exec.CommandContext(ctx, "systemd-run", "--quiet", "--wait", "--pipe", "--collect", "--unit="+conversionUnit, "--uid="+postgresUser,
		"--working-directory="+dbcluster.DataDir, "--property=Conflicts="+patroniUnit, "--property=Before="+patroniUnit, "sh", script.Path).CombinedOutput()
	if err == nil && !bytes.HasSuffix(out, []byte("converted\n")) { // a unit that was stopped counts as a success
		err = errors.New("it was stopped")
	}
	if err != nil {
		return fmt.Errorf("convert the data: %w\n%s", err, bytes.TrimSpace(out))
	}
	u.newID, err = readSystemID(ctx, u.to.Version, newDataDir)
	return err
}

// forgetPositions deletes Patroni's records of the old write-ahead log, once it is certain that this stopped
// server was the last primary. A standby names itself in the key sync before its promotion.
func (u *upgrade) forgetPositions(ctx context.Context) error {
	leader, leaderErr := u.etcd.readKey(ctx, patroniKeys+"leader")
	text, err := u.etcd.readKey(ctx, patroniKeys+"sync")
	if err := errors.Join(leaderErr, err); err != nil {
		return err
	}
	var sync struct{ Leader string }
	_ = json.Unmarshal([]byte(text), &sync) // a single server may have none
	for _, name := range []string{leader, sync.Leader} {
		if name != "" && name != formatName(u.Addr) {
			return errors.New("another server has become the primary")
		}
	}
	for _, key := range []string{"leader", "status", "history"} {
		err = errors.Join(err, u.etcd.deleteKey(ctx, patroniKeys+key))
	}
	return err
}

// switchData starts Patroni before the commit, so that nothing remains to be done after it. The script
// run-patroni keeps the new data from taking effect without the commit.
func (u *upgrade) switchData(ctx context.Context) error {
	retired := locateRetiredData(u.from.Version)
	if err := errors.Join(os.RemoveAll(retired), os.Rename(newDataDir, retired)); err != nil {
		return err
	}
	if err := errors.Join(exchangePaths(postgresDataDir, retired), atomicfile.Sync(dbcluster.DataDir)); err != nil {
		return err
	}
	if err := u.startVersion(ctx, u.to); err != nil {
		return err
	}
	if err := u.suspension.commit(ctx, u.newID); err != nil {
		return err
	}
	return systemd.AddUnitLog(ctx, await(ctx, promotionTimeout, func(ctx context.Context) error {
		if u.to.askPrimaryVersion(ctx) != u.to.Version {
			return fmt.Errorf("PostgreSQL %d has not become the primary", u.to.Version)
		}
		return nil
	}), patroniUnit)
}

func (u *upgrade) startVersion(ctx context.Context, c Cluster) error {
	if _, err := systemd.PutFiles(systemd.File{Path: versionFile, Content: fmt.Sprintln(c.Version)}); err != nil {
		return err
	}
	return u.startPatroni(ctx, c)
}

// rollBack returns to the old version, unless the new one may have acknowledged writes. It adds the outcome to cause.
func (u *upgrade) rollBack(ctx context.Context, cause error) error {
	_ = systemd.Control(ctx, "stop", conversionUnit) // it has usually ended
	err := systemd.Control(ctx, "stop", patroniUnit)
	isSwitched := readDataVersion() == u.to.Version
	if isSwitched && wasPromoted() {
		err = errors.Join(err, fmt.Errorf("PostgreSQL %d has already been the primary", u.to.Version))
	}
	if err == nil {
		err = u.suspension.resume(ctx, u.newID)
	}
	if err != nil { // the identifier in etcd decides which copies may run
		err = errors.Join(cause, err, systemd.Control(ctx, "start", patroniUnit))
		return fmt.Errorf("%w\nRun `sotto setup cluster` here, and then on each other node", err)
	}
	if isSwitched {
		err = restoreRetiredData(u.from.Version)
	}
	if err == nil {
		err = u.startVersion(ctx, u.from)
	}
	if err == nil {
		err = errors.Join(u.awaitServer(ctx, stepTimeout), os.RemoveAll(newDataDir))
	}
	if err != nil {
		return fmt.Errorf("%w\nThe database stays on PostgreSQL %d. Run `sotto setup cluster` here, because this server has not resumed: %w", cause, u.from.Version, err)
	}
	return fmt.Errorf("%w\nThe database runs on PostgreSQL %d again. Fix the cause, and repeat the command", cause, u.from.Version)
}

// wasPromoted reports whether this machine's data has left the first timeline, on which pg_upgrade puts it.
func wasPromoted() bool {
	histories, _ := filepath.Glob(postgresDataDir + "/pg_wal/*.history") // the pattern is valid
	return len(histories) > 0
}

// restoreRetiredData undoes the switch of the directories. Patroni must be stopped.
func restoreRetiredData(version int) error {
	retired := locateRetiredData(version)
	if err := errors.Join(os.RemoveAll(newDataDir), exchangePaths(postgresDataDir, retired)); err != nil {
		return err
	}
	return os.Rename(retired, newDataDir)
}

// findInterruptedUpgrade returns the old version if an upgrade has switched this machine's directories, but etcd
// names the old data or none. Otherwise it returns 0.
func (c Cluster) findInterruptedUpgrade(ctx context.Context) int {
	for _, version := range listPostgresVersions() {
		if version >= readDataVersion() || wasPromoted() || !exists(locateRetiredData(version)) {
			continue
		}
		old, idErr := readSystemID(ctx, version, locateRetiredData(version))
		etcd, err := newEtcdClient(c)
		if idErr != nil || err != nil || etcd.checkQuorum(ctx) != nil {
			continue
		}
		if current, err := etcd.readLastingSystemID(ctx); err == nil && (current == old || current == "" && hasPostgresData()) {
			return version
		}
	}
	return 0
}

// retireOtherVersion sets this machine's copy aside if the primary has another major version, so that Patroni
// clones the primary. After an interrupted upgrade it returns to the old copy, which may be the only complete one.
func (m Machine) retireOtherVersion(ctx context.Context, c Cluster) error {
	own := readDataVersion()
	if own == 0 || own == c.Version {
		return nil
	}
	if c.findInterruptedUpgrade(ctx) == c.Version {
		fmt.Fprintf(m.Out, "An upgrade was interrupted, so this server returns to PostgreSQL %d.\n", c.Version)
		if err := systemd.Control(ctx, "stop", patroniUnit); err != nil {
			return err
		}
		if err := restoreRetiredData(c.Version); err != nil {
			return err
		}
		return os.RemoveAll(newDataDir)
	}
	if c.askPrimaryVersion(ctx) != c.Version {
		return fmt.Errorf("this machine's copy is of PostgreSQL %d, and no primary with version %d answers: start the other nodes", own, c.Version)
	}
	retired := locateRetiredData(own)
	fmt.Fprintf(m.Out, "The primary runs PostgreSQL %d, so this server copies it again. Its old data is in %s.\n", c.Version, retired)
	if err := systemd.Control(ctx, "stop", patroniUnit); err != nil {
		return err
	}
	return errors.Join(os.RemoveAll(retired), os.Rename(postgresDataDir, retired))
}
