package dbsetup

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/dbcluster"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

const (
	// catchUpTimeout is how long a standby with data may take to follow the primary before it is cloned again.
	catchUpTimeout = 45 * time.Second
	cloneTimeout   = 10 * time.Minute
)

// Create starts the first server of the result of CheckCreate, and returns once it is the primary.
func (m Machine) Create(ctx context.Context, c Cluster) error {
	fmt.Fprintf(m.Out, "Starting etcd, Patroni and PostgreSQL %d at %s.\n", c.Version, m.Addr)
	if _, err := m.startFirstEtcd(ctx, c); err != nil {
		return err
	}
	if err := m.startPatroni(ctx, c); err != nil {
		return err
	}
	if err := m.awaitServer(ctx, stepTimeout); err != nil {
		return err
	}
	return m.endBootstrap()
}

// startFirstEtcd installs a cluster's keys, and starts its only member of etcd.
func (m Machine) startFirstEtcd(ctx context.Context, c Cluster) (*etcdClient, error) {
	if err := m.InstallClient(ctx, c); err != nil {
		return nil, err
	}
	if _, err := systemd.PutFiles(formatEtcdPeers([]etcdMember{{addr: m.Addr}}, "new"), formatBootstrap()); err != nil {
		return nil, err
	}
	etcd, err := newEtcdClient(c)
	if err != nil {
		return nil, err
	}
	return etcd, m.startMember(ctx, c, etcd)
}

// endBootstrap keeps a machine that loses its data from beginning a second cluster.
func (m Machine) endBootstrap() error {
	_, err := systemd.PutFiles(formatEtcdPeers([]etcdMember{{addr: m.Addr}}, "existing"))
	return errors.Join(err, os.Remove(bootstrapFile))
}

// Join makes this machine a server if there are fewer than three, in place of any removed node, and
// returns once it follows the primary. On a server, it repairs the files, replaces a member of etcd
// that cannot start, and clones a standby again that cannot catch up. It must follow InstallClient.
func (m Machine) Join(ctx context.Context, c Cluster, removed []netip.Addr) error {
	etcd, err := newEtcdClient(c)
	if err != nil {
		return err
	}
	action, members, err := m.joinEtcd(ctx, etcd, removed)
	if err != nil {
		return err
	}
	if action == actionSkip {
		fmt.Fprintln(m.Out, "The database has its three servers on other nodes. To replace a lost one, remove its node, and run `setup cluster` here.")
		return nil
	}
	fmt.Fprintf(m.Out, "Starting etcd, Patroni and PostgreSQL %d at %s.\n", c.Version, m.Addr)
	if _, err := systemd.PutFiles(formatEtcdPeers(members, "existing")); err != nil {
		return err
	}
	hadData := exists(postgresDataDir)
	if err := m.startMember(ctx, c, etcd); err != nil {
		return err
	}
	if err := m.startPatroni(ctx, c); err != nil {
		return err
	}
	if !hadData {
		fmt.Fprintln(m.Out, "Copying the database, which can take minutes.")
	} else if m.awaitServer(ctx, catchUpTimeout) != nil {
		if err := m.discardStandby(ctx); err != nil {
			return err
		}
	}
	if err := m.awaitServer(ctx, cloneTimeout); err != nil {
		return err
	}
	if err := completeQuorum(ctx, etcd); err != nil {
		return err
	}
	if _, err := m.ReportEarlierLoss(ctx, c); err != nil {
		return err
	}
	return m.requireStandby(ctx)
}

// Repair rewrites the files of a machine that is a server, and starts its units. It needs no quorum.
func (m Machine) Repair(ctx context.Context, c Cluster) error {
	if !hasEtcdData() {
		return nil
	}
	if err := m.checkServer(ctx, c.Version); err != nil {
		return err
	}
	return errors.Join(m.restartHungEtcd(ctx), m.startEtcd(ctx, c), m.restartHungPatroni(ctx), m.startPatroni(ctx, c))
}

// startMember starts etcd, and waits for its quorum.
func (m Machine) startMember(ctx context.Context, c Cluster, etcd *etcdClient) error {
	if err := m.startEtcd(ctx, c); err != nil {
		return err
	}
	if err := await(ctx, stepTimeout, func(ctx context.Context) error { return etcd.checkMember(ctx, m.Addr) }); err != nil {
		return systemd.AddUnitLog(ctx, fmt.Errorf("etcd has not reached its quorum: %w; %s", err, quorumAdvice), etcdUnit)
	}
	return nil
}

func (m Machine) startEtcd(ctx context.Context, c Cluster) error {
	if err := m.installFilter(ctx, c); err != nil {
		return err
	}
	return m.startUnit(ctx, c, etcdKey, func() []systemd.File { return []systemd.File{formatEtcdUnit(m.Addr)} })
}

func (m Machine) startPatroni(ctx context.Context, c Cluster) error {
	if err := errors.Join(keepPackages(ctx, c.Version), m.retireOtherVersion(ctx, c)); err != nil {
		return err
	}
	observer, err := tls.X509KeyPair(c.Observer, c.Observer)
	if err != nil {
		return fmt.Errorf("the observer's certificate: %w", err)
	}
	ca, err := os.ReadFile(dbcluster.CAFile)
	if err != nil {
		return err
	}
	clients := systemd.File{Path: patroniClientsFile, Content: string(ca) + encodeCertificate(observer.Leaf.Raw)}
	return m.startUnit(ctx, c, postgresKey, func() []systemd.File {
		return append(formatPatroniFiles(m.Addr, c.Version), clients, formatPatroniUnit())
	})
}

// startUnit creates the user and the key of a unit, writes its files, which depend on the form of the
// key, and starts it. It restarts the unit only after a change.
func (m Machine) startUnit(ctx context.Context, c Cluster, key secret, listFiles func() []systemd.File) error {
	ca, err := parseAuthority(c.Authority)
	if err != nil {
		return err
	}
	if err := systemd.CreateUser(ctx, key.user, "Sotto built-in database"); err != nil {
		return err
	}
	pair, _ := key.read(ctx) // an unreadable key is replaced
	isNewKey := !isNodePair(pair, ca, m.Addr)
	if isNewKey {
		if pair, err = issueNodePair(ca, m.Addr); err == nil {
			err = key.write(ctx, pair, m)
		}
		if err != nil {
			return err
		}
	}
	changed, err := systemd.PutFiles(listFiles()...)
	if err != nil {
		return err
	}
	return systemd.EnableUnit(ctx, key.unit, changed || isNewKey)
}

// awaitServer waits until this machine's PostgreSQL is the primary or follows it.
func (m Machine) awaitServer(ctx context.Context, limit time.Duration) error {
	observer := dbcluster.NewObserver()
	return systemd.AddUnitLog(ctx, await(ctx, limit, func(ctx context.Context) error {
		health, err := observer.ReadHealth(ctx)
		switch {
		case err != nil:
			return err
		case !health.FindServer(m.Addr).IsWorking():
			return errors.New("this machine's PostgreSQL is neither the primary nor a standby yet")
		case !health.HasSynchronousStandby() && slices.ContainsFunc(health.Servers, func(s dbcluster.Server) bool { return s.Streaming }):
			return errors.New("no standby is synchronous yet")
		}
		return observer.UpdateHosts(ctx)
	}), patroniUnit)
}

// discardStandby moves the data of a standby aside, so that Patroni clones the primary. That repairs
// damaged data too, which the script watch-standby leaves alone.
func (m Machine) discardStandby(ctx context.Context) error {
	health, err := dbcluster.NewObserver().ReadHealth(ctx)
	if own := health.FindServer(m.Addr); err != nil || own.IsWorking() || own.Cloning {
		return err
	}
	if slices.ContainsFunc(health.Servers, func(s dbcluster.Server) bool { return s.Untracked }) {
		return errors.New("the primary must be repaired first: follow `sotto ctl cluster status`")
	}
	if !health.HasPrimary() { // this machine may have the only copy of acknowledged writes
		return systemd.AddUnitLog(ctx, errors.New("the database has no primary: start the other nodes, or run `sotto setup recover`"), patroniUnit)
	}
	const aside = postgresDataDir + ".discarded"
	fmt.Fprintf(m.Out, "This standby cannot catch up, so it copies the primary again. Its old data is in %s.\n", aside)
	if err := systemd.Control(ctx, "stop", patroniUnit); err != nil {
		return err
	}
	return errors.Join(os.RemoveAll(aside), os.Rename(postgresDataDir, aside), systemd.Control(ctx, "start", patroniUnit))
}

func hasEtcdData() bool { return exists(etcdDataDir + "/member/wal") }

// eraseEtcdData removes the data of an earlier membership, with which etcd would not start.
func eraseEtcdData(ctx context.Context) error {
	if !exists(etcdDataDir) {
		return nil
	}
	if err := systemd.Control(ctx, "stop", etcdUnit); err != nil {
		return err
	}
	// A member with a part of its data could vote without remembering its promises.
	const erased = etcdDataDir + "/erased"
	if err := os.RemoveAll(erased); err != nil || !exists(etcdDataDir+"/member") {
		return err
	}
	if err := os.Rename(etcdDataDir+"/member", erased); err != nil {
		return err
	}
	return errors.Join(atomicfile.Sync(etcdDataDir), os.RemoveAll(erased))
}
