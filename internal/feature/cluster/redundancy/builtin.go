package redundancy

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"sync"

	"github.com/sotto-edge/sotto/internal/feature/cluster/dbcluster"
	"github.com/sotto-edge/sotto/internal/feature/cluster/keepalived"
	"github.com/sotto-edge/sotto/internal/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
)

const (
	firewallRemedy = "check that all machines are running, and allow the TCP ports 8451 to 8454 between them"
	repairRemedy   = "start that machine, or run `sotto setup cluster` on it to repair its database server"
)

// NewBuiltinCheck returns the check of Patroni and etcd under the built-in database.
func NewBuiltinCheck(self node.ID, listNodes func() []node.Info) Check {
	observer := dbcluster.NewObserver()
	return func(ctx context.Context, r *Report) {
		ctx, cancel := context.WithTimeout(ctx, checkTimeout-surveyMargin)
		defer cancel()
		var unreachable, lostPeers []netip.Addr
		var probes sync.WaitGroup
		probes.Go(func() { unreachable = observer.ListUnreachable(ctx, dbcluster.PostgresPort) })
		if r.Interactive { // etcd logs each probe, but version 3.5 takes minutes to notice a silent peer itself
			probes.Go(func() { lostPeers = observer.ListUnreachable(ctx, dbcluster.EtcdPeerPort) })
		}
		health, err := observer.ReadHealth(ctx)
		if err == nil && !health.HasPrimary() {
			err = ctx.Err() // only the primary knows which standbys work
		}
		probes.Wait()
		nodes := listNodes()
		if slices.ContainsFunc(nodes, func(n node.Info) bool { return slices.Contains(lostPeers, n.Link.Addr().Unmap()) }) {
			health.Peers = 0
		}
		found, remedy := findBuiltinWeakness(health, unreachable, self, nodes)
		if err != nil {
			found, remedy = fmt.Sprintf("Patroni does not answer node %s, or etcd has no quorum", self), "start at least two of the database's three machines, and check the firewall between them"
		}
		if found != "" {
			r.addStartObstacle(found)
			r.AddSinglePoint(Database, found, remedy)
		}
	}
}

// findBuiltinWeakness returns a reason why the database might not survive the loss of a machine. Each
// node vouches for its own member of etcd, so three servers on running nodes also mean three votes.
func findBuiltinWeakness(h dbcluster.Health, unreachable []netip.Addr, self node.ID, nodes []node.Info) (found, remedy string) {
	for _, n := range nodes { // first, because this also keeps a standby from following the primary
		if addr := n.Link.Addr().Unmap(); n.ID != self && h.FindServer(addr).IsWorking() && slices.Contains(unreachable, addr) {
			return fmt.Sprintf("node %s cannot reach the database server on node %s", self, n.ID), firewallRemedy
		}
	}
	var working int
	var isServer bool
	for _, s := range h.Servers {
		i := slices.IndexFunc(nodes, func(n node.Info) bool { return n.Link.Addr().Unmap() == s.Addr })
		switch {
		case i < 0: // a retired machine that is still on
		case s.Cloning:
			return fmt.Sprintf("the database server on node %s is copying the primary", nodes[i].ID), "if this lasts, see `journalctl -u sotto-patroni` there"
		case !s.IsWorking():
			return fmt.Sprintf("the database server on node %s is neither the primary nor a standby", nodes[i].ID), repairRemedy
		default:
			working, isServer = working+1, isServer || nodes[i].ID == self
		}
	}
	switch {
	case working < dbcluster.Size:
		return "the database runs on fewer than three nodes", "start a node that is down, or remove it with `sotto ctl node remove`; then join a further node, or run `sotto setup cluster` on one without a working database server"
	case isServer && !h.Votes:
		return fmt.Sprintf("etcd on node %s has no vote", self), repairRemedy
	case isServer && h.Peers < dbcluster.Size-1:
		return fmt.Sprintf("etcd on node %s is not connected to both other members", self), firewallRemedy
	case h.Paused:
		return "Patroni is paused, so it would promote no standby", "run `patronictl -c /etc/sotto-database/patroni resume`"
	case !h.HasSynchronousStandby():
		return "Patroni has no synchronous standby to promote", "if this lasts, see `journalctl -u sotto-patroni` on the primary"
	}
	return "", ""
}

// NewVirtualAddressCheck returns the check of this node's keepalived, if it has a virtual address.
func NewVirtualAddressCheck(self node.ID) Check {
	return func(_ context.Context, r *Report) {
		addr := hostaddr.ReadVirtual()
		if !addr.IsValid() {
			return
		}
		r.AddUnobserved(Balancer, "the DNS records of the cluster's name", fmt.Sprintf("point them at the virtual address %s", addr))
		if local, _ := hostaddr.ListAssigned(); hostaddr.Contains(local, addr) { // doctor reports a failure
			r.VirtualAddress = addr
		}
		if !keepalived.IsRunning() {
			found := fmt.Sprintf("node %s cannot take the virtual address, because keepalived is not running", self)
			r.addStartObstacle(found)
			r.AddSinglePoint(Nodes, found, "run `systemctl start sotto-keepalived` there")
		}
	}
}

// checkVirtualAddresses finds nodes whose keepalived does not hear the other's. reports is parallel to nodes.
func (r *Report) checkVirtualAddresses(nodes []node.Info, reports []Report) {
	holders := map[netip.Addr]node.ID{}
	for i, n := range nodes {
		addr := reports[i].VirtualAddress
		if other, isHeld := holders[addr]; isHeld && addr.IsValid() {
			found := fmt.Sprintf("nodes %s and %s both have the virtual address", other, n.ID)
			r.addStartObstacle(found)
			r.AddSinglePoint(Nodes, found, "allow VRRP (IP protocol 112) and multicast between the nodes")
		}
		holders[addr] = n.ID
	}
}
