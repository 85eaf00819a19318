package dbsetup

import (
	"bytes"
	"context"
	"errors"
	"net/netip"
	"os"
	"slices"

	"github.com/sotto-edge/sotto/feature/cluster/dbcluster"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

// formerCAsFile has Cluster.FormerCAs. Nothing trusts them.
const formerCAsFile = dbcluster.ConfigDir + "/former-cas.pem"

// IsSuccessor reports whether the cluster has replaced the CA that this machine trusts, or has
// outlived a recovery that was interrupted here.
func (c Cluster) IsSuccessor() bool {
	own, err := os.ReadFile(dbcluster.CAFile)
	if _, isUnfinished, _ := ReadUnfinishedRecovery(); isUnfinished { // a damaged file is reported by setup cluster
		former, _ := os.ReadFile(formerCAsFile) // absent until the CA has changed
		ca, _, _ := bytes.Cut(c.Authority, []byte("-----BEGIN PRIVATE"))
		if c.IsCurrent() || len(ca) > 0 && bytes.Contains(former, ca) {
			return true
		}
	}
	return err == nil && len(own) > 0 && bytes.Contains(c.FormerCAs, own) && !c.IsCurrent()
}

// LeaveFormerCluster stops the servers of a machine whose keys were replaced, and sets its data aside.
func (m Machine) LeaveFormerCluster(ctx context.Context) error {
	if err := eraseEtcdData(ctx); err != nil || !exists(systemd.UnitDir+"/"+patroniUnit) {
		return err
	}
	if err := systemd.Control(ctx, "disable", "--now", patroniUnit, etcdUnit); err != nil {
		return err
	}
	return errors.Join(m.setDataAside(ctx), os.RemoveAll(bootstrapFile), FinishRecovery())
}

// Detach is the first step of a recovery that is Alone. It takes this machine out of etcd, so that
// Patroni can no longer change its copy. An interruption leaves a cluster that works, or that needs a
// new recovery.
func (m Machine) Detach(ctx context.Context, c Cluster, r Recovery) error {
	if r.isLive {
		if err := m.dissolveEtcd(ctx, c); err != nil {
			return err
		}
	}
	return eraseEtcdData(ctx)
}

// dissolveEtcd removes the other members, which would otherwise elect a primary of their own.
func (m Machine) dissolveEtcd(ctx context.Context, c Cluster) error {
	etcd, err := newEtcdClient(c)
	if err != nil {
		return err
	}
	etcd.hosts = []netip.Addr{m.Addr}
	var leader string
	if err := await(ctx, stepTimeout, func(ctx context.Context) error {
		members, err := etcd.listMembers(ctx)
		if err != nil {
			return err
		}
		for _, member := range members { // etcd refuses a removal that would cost its quorum, so try each
			if member.addr != m.Addr {
				err = errors.Join(err, etcd.changeMember(ctx, actionRemove, member))
			}
		}
		if err == nil {
			leader, err = etcd.readKey(ctx, patroniKeys+"leader")
		}
		return err
	}); err != nil {
		return err
	}
	if leader != formatName(m.Addr) {
		return errors.New("this machine is no longer the primary: run `sotto setup cluster` on the other servers, and then this command on the primary")
	}
	return nil
}

// StartAlone follows [Machine.Detach]. It gives this machine a new CA and a new etcd, in which Patroni
// promotes its copy. It returns the new cluster. Follow it with [Machine.ReportLoss].
func (m Machine) StartAlone(ctx context.Context, old Cluster, r Recovery, replacePassfiles func() error) (c Cluster, err error) {
	if err := errors.Join(removeOpenCopyFile(ctx), systemd.Control(ctx, "stop", patroniUnit), eraseEtcdData(ctx)); err != nil {
		return c, err
	}
	c = old
	c.Hosts = []netip.Addr{m.Addr}
	trusted, caErr := os.ReadFile(dbcluster.CAFile)
	c.FormerCAs = slices.Concat(old.FormerCAs, trusted)
	var observerErr error
	c.Observer, observerErr = newObserver()
	c.Authority, err = newAuthority()
	if err := errors.Join(caErr, observerErr, err); err != nil {
		return c, err
	}
	if err := r.save(); err != nil {
		return c, err
	}
	if r.FormerData != "" {
		if err := m.restoreFormerData(ctx, r.FormerData); err != nil {
			return c, err
		}
		c.Version = readDataVersion()
	}
	if err := replacePassfiles(); err != nil {
		return c, err
	}
	etcd, err := m.startFirstEtcd(ctx, c)
	if err != nil {
		return c, err
	}
	if err := await(ctx, stepTimeout, func(ctx context.Context) error { return seedEtcd(ctx, etcd, r.System) }); err != nil {
		return c, err
	}
	if err := m.startPatroni(ctx, c); err != nil {
		return c, err
	}
	if err := await(ctx, stepTimeout, func(ctx context.Context) error { return etcd.updateSettings(ctx, allowSingleServer) }); err != nil {
		return c, systemd.AddUnitLog(ctx, err, patroniUnit)
	}
	return c, m.endBootstrap()
}

// seedEtcd keeps Patroni from creating an empty database, and gives it the settings that it has cached.
// If those are lost, it takes the ones of a new cluster.
func seedEtcd(ctx context.Context, etcd *etcdClient, system string) error {
	if err := etcd.writeKey(ctx, patroniKeys+"initialize", system); err != nil {
		return err
	}
	if settings, err := changeSettings(readCachedSettings(), allowSingleServer); err == nil {
		return etcd.writeKey(ctx, patroniKeys+"config", settings)
	}
	return nil
}

// readCachedSettings returns the copy that Patroni keeps of its dynamic configuration, or nothing.
func readCachedSettings() []byte {
	cached, _ := atomicfile.Read(postgresDataDir+"/patroni.dynamic.json", 1<<20) // no caller accepts an empty one
	return cached
}

// allowSingleServer suspends strict mode until a standby has joined.
func allowSingleServer(settings map[string]any) {
	delete(settings, "pause")
	settings["synchronous_mode_strict"], settings["sotto_strict_suspended"] = false, true
}
