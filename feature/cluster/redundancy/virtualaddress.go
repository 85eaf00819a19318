package redundancy

import (
	"context"
	"fmt"
	"net/netip"

	"github.com/sotto-edge/sotto/feature/cluster/keepalived"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
)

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
			r.AddSinglePoint(Nodes, found, fmt.Sprintf("run `systemctl start sotto-keepalived` on node %s", self))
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
