package dbsetup

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"path/filepath"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/feature/cluster/dbcluster"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

const dialTimeout = 5 * time.Second

// unitPorts has the ports on which each unit listens.
var unitPorts = map[string][]uint16{
	etcdUnit:    {dbcluster.EtcdClientPort, dbcluster.EtcdPeerPort},
	patroniUnit: {dbcluster.PostgresPort, dbcluster.PatroniPort},
}

// CheckCreate returns an error if this machine cannot be the first server. Otherwise it returns the
// cluster of an earlier attempt, or a new one.
func (m Machine) CheckCreate(ctx context.Context) (c Cluster, err error) {
	if IsInstalled() {
		if c, err = Load(ctx, m.Addr); err == nil && !slices.Equal(c.Hosts, []netip.Addr{m.Addr}) {
			err = fmt.Errorf("this machine has the database of another cluster or address (%v): %s", c.Hosts, removalAdvice)
		}
	} else {
		var observerErr error
		c = Cluster{Version: findNewestPostgres(), Hosts: []netip.Addr{m.Addr}}
		c.Observer, observerErr = newObserver()
		c.Authority, err = newAuthority()
		err = errors.Join(err, observerErr)
	}
	if err != nil {
		return c, err
	}
	return c, m.checkServer(ctx, c.Version)
}

const removalAdvice = "if you no longer need its data, remove it as docs/reference/cluster.md#removing-the-built-in-database describes"

// CheckJoin returns an error if this machine cannot use a cluster's database, or cannot be one of
// its servers although they are too few. removed has the addresses of the nodes that are gone for good.
func (m Machine) CheckJoin(ctx context.Context, c Cluster, removed []netip.Addr) error {
	if IsInstalled() && !c.IsCurrent() && !c.IsSuccessor() {
		return errors.New("this machine has the database of another cluster: " + removalAdvice)
	}
	return m.checkVacancy(ctx, c, removed)
}

// CheckMember is CheckJoin for a node of the cluster, which may take the place of a removed server.
func (m Machine) CheckMember(ctx context.Context, c Cluster, removed []netip.Addr) error {
	local, err := hostaddr.ListUsable()
	if err := errors.Join(err, CheckRecoveryFinished()); err != nil {
		return err
	}
	if i := slices.IndexFunc(c.Hosts, func(host netip.Addr) bool { return hostaddr.Contains(local, host) }); i >= 0 && c.Hosts[i] != m.Addr {
		return fmt.Errorf("a server of the database must keep its address: pass --set cluster.advertise=%s, or replace the node", c.Hosts[i])
	}
	if hasEtcdData() { // Repair needs no quorum, and has its own checks
		return nil
	}
	return m.checkVacancy(ctx, c, removed)
}

// checkVacancy returns an error if the database lacks a server, and this machine cannot be one.
func (m Machine) checkVacancy(ctx context.Context, c Cluster, removed []netip.Addr) error {
	etcd, err := newEtcdClient(c)
	if err != nil {
		return err
	}
	members, err := etcd.listMembers(ctx)
	if err != nil {
		return fmt.Errorf("%w; %s", err, quorumAdvice)
	}
	others := slices.DeleteFunc(slices.Clone(members), func(e etcdMember) bool { return e.addr == m.Addr || slices.Contains(removed, e.addr) })
	if len(others) >= dbcluster.Size {
		return nil
	}
	if err := m.checkServer(ctx, c.Version); err != nil || hasEtcdData() { // a repair needs no working peers
		return err
	}
	if err := checkEtcdVersion(ctx, etcd); err != nil {
		return err
	}
	for _, other := range others {
		if err := checkReachable(ctx, other.addr); err != nil {
			return fmt.Errorf("%w; %s, or finish the join of that node, or, if it is gone for good, run `sotto ctl node remove` on a member", err, firewallAdvice)
		}
	}
	return nil
}

var firewallAdvice = fmt.Sprintf("open the TCP ports %d to %d between the nodes", dbcluster.PostgresPort, dbcluster.EtcdPeerPort)

func checkReachable(ctx context.Context, host netip.Addr) error {
	for _, port := range slices.Concat(unitPorts[etcdUnit], unitPorts[patroniUnit]) {
		conn, err := (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, "tcp", netip.AddrPortFrom(host, port).String())
		if err != nil {
			return fmt.Errorf("a server of the database does not answer: %w", err)
		}
		_ = conn.Close() // nothing was sent
	}
	return nil
}

// checkServer checks the engines, the address and the ports.
func (m Machine) checkServer(ctx context.Context, version int) error {
	if err := findEngines(ctx).check(version); err != nil {
		return err
	}
	if local, err := hostaddr.ListUsable(); err != nil || !hostaddr.Contains(local, m.Addr) || m.Addr.IsLoopback() {
		return errors.Join(err, fmt.Errorf("%s is not an address of this machine at which other nodes can reach it: pass one with --set cluster.advertise=ADDRESS", m.Addr))
	}
	if err := checkFreeSpace(); err != nil {
		return err
	}
	for unit, ports := range unitPorts {
		if systemd.Control(ctx, "is-active", unit) == nil {
			continue
		}
		for _, port := range ports {
			listener, err := net.Listen("tcp", netip.AddrPortFrom(m.Addr, port).String())
			if err != nil {
				return fmt.Errorf("the cluster's database needs the TCP port %d: %w; `ss -tlnp` names the program to stop", port, err)
			}
			_ = listener.Close() // nothing was accepted
		}
	}
	return nil
}

func checkFreeSpace() error {
	dir := dbcluster.DataDir
	if !exists(dir) {
		dir = filepath.Dir(dir)
	}
	free, _, err := health.CheckDisk(dir)
	if err == nil && free < dbcluster.MinFreeMiB<<20 {
		return fmt.Errorf("the cluster's database needs %d MiB of free space in %s, which has %d", dbcluster.MinFreeMiB, dir, free>>20)
	}
	return err
}
