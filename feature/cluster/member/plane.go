package member

import (
	"cmp"
	"context"
	"net/netip"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/feature/cluster/cascade"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/net/uplink"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling"
)

// MediaPlane is the part of a node that serves meetings. It is nil on a witness-only node.
type MediaPlane struct {
	Service     *signaling.Service
	Node        *sfu.Node
	Cascade     *cascade.Media   // nil on a single node
	Relay       admin.LocalRelay // drains with the node
	MaxSessions int
	UplinkMbps  int // 0: that of the device
}

// ListMediaAddresses returns the UDP addresses at which clients reach the media port.
func ListMediaAddresses(media *sfu.Node) (addrs []netip.AddrPort) {
	for _, c := range media.Candidates() {
		if !c.TCP {
			addrs = append(addrs, c.Addr)
		}
	}
	return addrs
}

// loadMeter measures the load of the media plane.
type loadMeter struct {
	plane          *MediaPlane
	last           node.Load
	busy, lifetime time.Duration // of all shards at the last measurement
	uplinkReadAt   time.Time
}

func newLoadMeter(plane *MediaPlane) *loadMeter {
	return &loadMeter{plane: plane, last: node.Load{MaxSessions: plane.MaxSessions}}
}

func (m *loadMeter) measure(load *node.Load) {
	ctx, cancel := context.WithTimeout(context.Background(), 250*time.Millisecond)
	defer cancel()
	m.last.Meetings = m.plane.Service.Stats().Rooms
	if time.Since(m.uplinkReadAt) >= time.Minute {
		m.last.UplinkMbps, m.uplinkReadAt = cmp.Or(m.plane.UplinkMbps, int(uplink.FindRate(ListMediaAddresses(m.plane.Node))/1e6)), time.Now()
	}
	media := m.plane.Node.Load()
	m.last.Overload, m.last.Resource, m.last.Used = uint8(media.Overload), string(media.Budget.Resource), media.Budget.Used
	if stats, err := m.plane.Node.Stats(ctx); err == nil { // otherwise the last figures stand
		var busy, lifetime time.Duration
		for _, shard := range stats.Shards {
			busy, lifetime = busy+shard.Busy, lifetime+shard.Lifetime
		}
		// A shard's first moments are start-up work, which would turn new meetings away.
		started := lifetime >= time.Duration(len(stats.Shards))*time.Second
		if started && lifetime > m.lifetime && busy >= m.busy {
			m.last.CPU = min(float64(busy-m.busy)/float64(lifetime-m.lifetime), 1)
		}
		m.last.Sessions, m.busy, m.lifetime = stats.Endpoints, busy, lifetime
	}
	*load = m.last
}
