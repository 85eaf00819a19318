package forward

import (
	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/system/prefetch"
	"github.com/sotto-edge/sotto/sfu/bwe"
	"github.com/sotto-edge/sotto/sfu/transport"
)

// listMemory notes where the state is that a packet to or from p needs. It runs with every report,
// so the lists follow a change within a second; a stale list only costs time.
func listMemory(p *Peer) {
	if p.sess == nil {
		return
	}
	p.sent = prefetch.List{}
	transport.ListSendMemory(&p.sent, p.sess)
	bwe.ListMemory(&p.sent, p.out.est)

	var received prefetch.List
	if p.twcc != nil {
		prefetch.AddFields(&received, &p.router, &p.ext)
		prefetch.AddFields(&received, &p.in, &p.deadline)
		prefetch.Add(&received, &p.twcc.Skipped)
	}
	for _, t := range p.tracks[:min(len(p.tracks), 2)] {
		prefetch.Add(&received, t)
		prefetch.Add(&received, t.layers[0])
		prefetch.Add(&received, t.layers[0].ring)
	}
	if len(p.in) > 0 {
		prefetch.Add(&received, &p.in[0])
	}
	transport.SetReceiveMemory(p.sess, received)
}

// prefetchPending requests the place of a packet that has arrived, and if it ends its frame, the held
// packets and the first leg.
func (l *Layer) prefetchPending(endsFrame bool) {
	if n := len(l.pending); n < cap(l.pending) {
		prefetch.Object(&l.pending[:n+1][n])
	}
	if !endsFrame || len(l.track.legs) == 0 {
		return
	}
	for i := range min(len(l.pending), 8) {
		prefetch.Object(&l.pending[i])
		l.pending[i].buf.Prefetch()
	}
	prefetch.Object(&l.track.legs[0].peer)
}

// prefetchStages is the number of steps in which the state of a receiver is requested. Each step
// reads addresses from memory that the step before it requested.
const prefetchStages = 3

// prefetchAhead runs one step for each of the receivers that follow the one at index i.
func (f *fan) prefetchAhead(i int) {
	if p := f.receiverAt(i + 3); p != nil {
		prefetch.Fields(&p.sent, &p.out.pace)
		for n := p.turns.first; n != 0; n = f.turns[n-1].next {
			if l := f.turns[n-1].leg; l.kind == rtp.KindVideo {
				prefetch.Fields(&l.peer, &l.selection.view)
			} else {
				prefetch.Fields(&l.peer, &l.rewriter.lastSentAt)
			}
		}
	}
	if p := f.receiverAt(i + 2); p != nil {
		p.sent.Fetch()
		for n := p.turns.first; n != 0; n = f.turns[n-1].next {
			prefetch.Object(f.turns[n-1].leg.rewriter.stream)
		}
	}
	if p := f.receiverAt(i + 1); p != nil {
		bwe.PrefetchRecord(p.out.est)
	}
}

func (f *fan) receiverAt(i int) *Peer {
	if i < 0 || i >= len(f.receivers) {
		return nil
	}
	return f.receivers[i]
}
