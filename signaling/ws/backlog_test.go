package ws

import (
	"strings"
	"testing"

	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestLargeEventsArriveWhole(t *testing.T) {
	entry, cluster := newEntryNode(t, nil)
	owner := cluster.owner
	m := owner.meeting()
	for _, node := range []*server{owner, entry} {
		p := node.connect()
		joined := p.join(owner.joinToken(m, "{}"), "Alice")
		for _, bytes := range []int{100, partBytes, 500_000, 100} {
			track := strings.Repeat("t", bytes)
			owner.svc.Event(sfu.Event{Conference: m.Room, Participant: sfu.ParticipantID(joined.Participant), Type: sfu.EventDemand, Track: sfu.TrackID(track)})
			if got := see[*wire.Demand](p).Track; got != track {
				t.Errorf("%d of %d bytes have arrived", len(got), bytes)
			}
		}
	}
}

func TestUnfinishedRequestIsCharged(t *testing.T) {
	s := newServer(t, nil)
	p := s.connect()
	p.join(s.joinToken(s.meeting(), "{}"), "Alice")
	w := must.Get(p.conn.Writer(t.Context(), websocket.MessageText))(t)
	must.Get(w.Write(make([]byte, 60_000)))(t)
	must.WaitFor(t, "the charge", func() bool { return budget.GetBacklogStats().Bytes > 60_000 })
	must.Succeed(t, w.Close())
	must.WaitFor(t, "the refund", func() bool { return budget.GetBacklogStats().Bytes == 0 })
}
