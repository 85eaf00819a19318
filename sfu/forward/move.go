package forward

import "github.com/sotto-edge/sotto/internal/system/mono"

// MovePeers moves peers to another Router. No other goroutine may use either Router meanwhile. The
// peers' tracks must have no mirrors on other shards, and no leg may connect a moving peer with one
// that stays. newSpeakers replaces the TrackConfig.Speaker of each track that has one.
//
// Buffers belong to their shard's pool, so queued packets are sent first and the retransmission
// history is dropped.
func (r *Router) MovePeers(peers []*Peer, to *Router, newSpeakers func() Speakers, now mono.Time) {
	for _, p := range peers {
		p.SendAll(now)
	}
	to.layerN = max(to.layerN, r.layerN) // a layer must not get one of its earlier IDs again
	for _, p := range peers {
		r.timers.remove(p)
		delete(r.peers, p)
		p.router, to.peers[p] = to, struct{}{}
		to.timers.set(p, now)
		for _, t := range p.tracks {
			if t.speaker != nil {
				t.speaker = newSpeakers()
			}
			for _, l := range t.layers {
				if l.ring != nil {
					l.ring.Release()
					l.keyFrameCache.forget()
					r.histories, to.histories = r.histories-1, to.histories+1
				}
			}
		}
	}
	r.trunks.moveTracks(&to.trunks)
	r.dropForeignSpans()
	to.dropForeignSpans()
	to.reviewDemand(now)
}

// HasClearLink reports whether the peer has neither queued packets nor recent loss. Otherwise MovePeers
// could freeze its video, by a burst or by a retransmission that fails.
func (p *Peer) HasClearLink(now mono.Time) bool {
	for _, l := range p.legs {
		if now < l.lossyUntil {
			return false
		}
	}
	return !p.out.pace.hasQueued()
}

// dropForeignSpans keeps a NACK for a leg's earlier track from reading another shard's history.
func (r *Router) dropForeignSpans() {
	for p := range r.peers {
		for _, l := range p.legs {
			l.rewriter.seq.releaseForeignLayers(r)
		}
	}
}
