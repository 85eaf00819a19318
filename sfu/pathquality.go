package sfu

import (
	"time"

	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/internal/system/mono"
)

// PathQuality describes the network between an endpoint and its node. Unlike the rest of
// [EndpointQuality], it leaves out the loss that other participants' networks have caused.
type PathQuality struct {
	Transport string // udp, tcp or turn; empty without a selected candidate pair
	// The losses are fractions, before retransmission. That of the downlink needs congestion feedback.
	UplinkLoss, DownlinkLoss     float64
	UplinkJitter, DownlinkJitter time.Duration
	// A direction is limited if it carries video at a lower resolution than its receiver wants.
	UplinkLimited, DownlinkLimited bool
}

// measure runs on the endpoint's shard, with the conference's lock held. Jitter is that of the
// steadiest track, because an encoder adds jitter of its own.
func (q *PathQuality) measure(e *endpoint) {
	switch path, selected := e.transport.session.Path(); {
	case !selected:
	case path.Way == udp.Stream:
		q.Transport = "tcp"
	case path.Way == udp.Inside || e.conf.node.lookup.relays.IsRelayed(path.Remote, false):
		q.Transport = "turn"
	default:
		q.Transport = "udp"
	}
	lower := func(lowest *time.Duration, jitter time.Duration) {
		if jitter > 0 && (*lowest == 0 || jitter < *lowest) {
			*lowest = jitter
		}
	}
	var expected, received uint64
	for _, p := range e.publications {
		if p.quality != nil {
			m := &p.quality.latest
			expected, received, q.UplinkLimited = expected+m.expected, received+m.received, q.UplinkLimited || m.limited
			lower(&q.UplinkJitter, m.jitter)
		}
	}
	q.UplinkLoss = measureLoss(expected, received)
	for _, s := range e.slots {
		if s.quality != nil && s.quality.latest.score > 0 {
			q.DownlinkLoss, q.DownlinkLimited = s.quality.last.PathLoss, q.DownlinkLimited || s.quality.latest.limited
			lower(&q.DownlinkJitter, s.quality.latest.jitter)
		}
	}
}

// ReadQuality describes the endpoints of a conference on a node, without their tracks and slots. It
// is cheap enough to call every few seconds.
func ReadQuality(conference string, n *Node) []EndpointInfo {
	n.mu.Lock()
	c := n.conferences[conference]
	n.mu.Unlock()
	if c == nil {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.away || c.over {
		return nil
	}
	infos := make([]EndpointInfo, 0, len(c.endpoints))
	_ = c.shards(func(_ *shard, es []*endpoint, _ mono.Time) error { // only a shard that has ended fails
		for _, e := range es {
			infos = append(infos, EndpointInfo{Participant: e.id, State: e.transport.state, RoundTripNS: int64(e.peer.RoundTrip()), Quality: summarizeQuality(e)})
		}
		return nil
	})
	return infos
}
