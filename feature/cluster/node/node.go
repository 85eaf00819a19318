// Package node defines the description of a cluster node that the other cluster packages share.
package node

import (
	"net/netip"
	"slices"
)

// ID is the name of a node: unique in its cluster, and the subject of its certificate.
type ID string

// State is the membership state of a node, as seen through gossip. It is a hint for placement and
// for operators, and never decides a takeover.
type State string

// The membership states.
const (
	Alive    State = "alive"
	Draining State = "draining" // reachable, but takes no new meeting and no new standby role
	Failed   State = "failed"
	Left     State = "left"
)

// Info describes a node.
type Info struct {
	ID          ID
	Incarnation uint64 // random; differs for each process
	State       State
	Version     string // of the binary
	Region      string
	Zone        string // failure domain; empty: the node is a failure domain of its own
	WitnessOnly bool   // serves no meetings

	Link  netip.AddrPort   // of the mutual-TLS links (TCP) and of gossip (UDP)
	Media []netip.AddrPort // at which clients reach the media port over UDP

	Load Load
	// LastResort keeps a node eligible although clients cannot reach it, because no other one is.
	LastResort bool
}

// Load is the utilization of a node. It is about a second old on other nodes.
type Load struct {
	Meetings        int     // that the node owns
	Sessions        int     // media sessions that it serves
	StandbySessions int     // media sessions for which it is the hot standby
	MaxSessions     int     // its capacity
	CPU             float64 // utilization of its media threads, from 0 to 1
	// StrandedClients is positive while clients cannot reach the node: the number of those that reach
	// another node instead.
	StrandedClients int
	// Overload is its sfu.Overload: above 0, it takes no new meeting.
	Overload uint8
	// Resource is its scarcest sfu.Resource, and Used the used share of that.
	Resource string
	Used     float64
	// UplinkMbps is the rate of its uplink, or 0 if that is unknown.
	UplinkMbps int
}

// Reachable reports whether the node is believed to be running.
func (i Info) Reachable() bool { return i.State == Alive || i.State == Draining }

// Eligible reports whether the node may take a new meeting or standby role.
func (i Info) Eligible() bool { return i.State == Alive && !i.WitnessOnly && !i.Avoided() }

// Avoided reports whether other nodes should serve this one's clients, because those cannot reach it.
func (i Info) Avoided() bool { return i.Load.StrandedClients > 0 && !i.LastResort }

// MarkLastResorts keeps the nodes that clients cannot reach eligible if no other one in the list is.
func MarkLastResorts(list []Info) {
	if !slices.ContainsFunc(list, Info.Eligible) {
		for i := range list {
			list[i].LastResort = list[i].Load.StrandedClients > 0
		}
	}
}
