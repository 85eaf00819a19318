package gossip

import (
	"bytes"
	"math"
	"time"
)

// Every node relays each announcement several times, so a node with a steady load makes few.
const (
	maxAnnouncementAge = 5 * time.Second
	minLoadChange      = 0.05
)

// announcement is the metadata that this node has gossiped last.
type announcement struct {
	process
	at time.Time
}

// isOutdated reports whether the node must announce its current metadata.
func (a announcement) isOutdated(current process, now time.Time) bool {
	if math.Abs(current.Load.CPU-a.Load.CPU) < minLoadChange {
		current.Load.CPU = a.Load.CPU
	}
	if math.Abs(current.Load.Used-a.Load.Used) < minLoadChange && current.Load.Overload == 0 {
		current.Load.Used, current.Load.Resource = a.Load.Used, a.Load.Resource
	}
	return now.Sub(a.at) >= maxAnnouncementAge || !bytes.Equal(encodeMeta(current), encodeMeta(a.process))
}
