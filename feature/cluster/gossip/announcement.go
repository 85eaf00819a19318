package gossip

import (
	"bytes"
	"math"
	"time"
)

// Every node relays each announcement several times, so a node with a steady load makes few.
const (
	maxAnnouncementAge = 30 * time.Second
	minLoadChange      = 0.05
	// A change of the sessions by this share of the capacity does not wait for the node's turn.
	urgentLoadChange = 0.1
)

// computeLoadInterval returns the time between a node's announcements of its load. In each gossip interval,
// memberlist sends 3 datagrams of 1400 bytes, and from 10 to 99 nodes it relays each announcement of about
// 400 bytes 8 times. The cluster makes one in every second interval, and leaves the rest to failures.
func computeLoadInterval(nodes int, gossipInterval time.Duration) time.Duration {
	return 2 * gossipInterval * time.Duration(nodes)
}

// announcement is the metadata that this node has gossiped last.
type announcement struct {
	process
	at time.Time
}

// isOutdated reports whether the node must announce its current metadata. An ordinary change of the
// load waits until loadInterval has passed.
func (a announcement) isOutdated(current process, now time.Time, loadInterval time.Duration) bool {
	surge := math.Abs(float64(current.Load.Sessions-a.Load.Sessions)) >= max(1, urgentLoadChange*float64(a.Load.MaxSessions))
	if now.Sub(a.at) < loadInterval && !surge {
		load := a.Load
		load.Overload, load.StrandedClients, load.MaxSessions = current.Load.Overload, current.Load.StrandedClients, current.Load.MaxSessions
		current.Load = load
	}
	if math.Abs(current.Load.CPU-a.Load.CPU) < minLoadChange {
		current.Load.CPU = a.Load.CPU
	}
	if math.Abs(current.Load.Used-a.Load.Used) < minLoadChange && current.Load.Overload == 0 {
		current.Load.Used, current.Load.Resource = a.Load.Used, a.Load.Resource
	}
	return now.Sub(a.at) >= max(maxAnnouncementAge, loadInterval) || !bytes.Equal(encodeMeta(current), encodeMeta(a.process))
}
