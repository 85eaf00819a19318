package lab

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/test/lab/netns"
)

// errNeedsNamespaces is returned by the network faults of a lab on loopback.
var errNeedsNamespaces = errors.New("lab: this needs Config.Namespaces")

// Machine is the host of a node: its address, its network namespace and the faults of its network.
// It outlives the node's processes.
type Machine struct {
	Addr netip.Addr

	namespace Namespace      // nil in the program's own namespace
	network   *network       // nil without Config.Namespaces
	own       *netns.Machine // the namespace, if network has created it
}

// Do runs f in the machine's network namespace. The sockets that f opens stay there. It must not block.
func (m *Machine) Do(f func()) { runInside(m.namespace, f) }

func (m *Machine) remove() error {
	if m.network == nil {
		return nil
	}
	defer m.own.Close()
	return m.network.detach(m.Addr)
}

// Cut disconnects the machine from everything without notice. Its node's Ctl, Admin and Metrics keep
// working.
func (m *Machine) Cut() error {
	if m.network == nil {
		return errNeedsNamespaces
	}
	return runIP(nil, "link set "+m.network.port(m.Addr)+" nomaster")
}

// Heal undoes Cut and removes the packet filters of the machine.
func (m *Machine) Heal() error {
	if m.network == nil {
		return errNeedsNamespaces
	}
	return errors.Join(m.Filter("-F"), runIP(nil, "link set "+m.network.port(m.Addr)+" master "+m.network.bridge()))
}

// Filter applies iptables commands to the machine's filter table in one transaction, for example
// "-A INPUT -p udp -j DROP". Drop packets in INPUT: a drop in OUTPUT is reported to the sender.
func (m *Machine) Filter(commands ...string) error {
	if m.network == nil {
		return errNeedsNamespaces
	}
	return runScript(m, "*filter\n"+strings.Join(commands, "\n")+"\nCOMMIT", "iptables-restore", "--noflush")
}

// Partition drops all traffic between the given nodes and the other nodes. Clients and the database
// still reach both sides.
func (l *Lab) Partition(side ...*Node) error { return dropBetween(side, l.Others(side...), "") }

// Separate drops all traffic between two nodes. Both still reach all others.
func (l *Lab) Separate(a, b *Node) error { return dropBetween([]*Node{a}, []*Node{b}, "") }

// DropUDP drops the UDP traffic between two nodes.
func (l *Lab) DropUDP(a, b *Node) error { return dropBetween([]*Node{a}, []*Node{b}, "-p udp") }

// Heal undoes all network faults, including Database.Blackhole.
func (l *Lab) Heal() error { return forEachNode(l.Nodes, (*Node).Heal) }

func dropBetween(a, b []*Node, match string) error {
	return forEachNode(slices.Concat(a, b), func(n *Node) error {
		sources := a
		if slices.Contains(a, n) {
			sources = b
		}
		var rules []string
		for _, source := range sources {
			rules = append(rules, fmt.Sprintf("-A INPUT -s %s %s -j DROP", source.Addr, match))
		}
		return n.Filter(rules...)
	})
}
