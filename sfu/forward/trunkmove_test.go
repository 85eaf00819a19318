package forward_test

import (
	"net/netip"
	"testing"

	pionrtcp "github.com/pion/rtcp"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/sfu/forward"
	"github.com/sotto-edge/sotto/sfu/transport"
	"github.com/sotto-edge/sotto/sfu/trunk"
)

// The edge keeps addressing shard 0 after the publisher has moved to shard 1.
func TestPulledTrackMovesToAnotherShard(t *testing.T) {
	n, second, link := newNodes(t), newRig(t), forward.NewLink(64)
	n.origin.router.Trunks().Enable(0, &n.toEdge, []*forward.Link{nil, link})
	second.router.Trunks().Enable(1, &n.toEdge, nil)
	n.addKey(2)
	second.router.Trunks().AddKey(trunk.NewKey([trunk.SecretSize]byte{2, 4: 2, 20: 3}, false), "", netip.AddrPort{})
	publisher, viewer := n.origin.join(1, theirs), n.edge.join(2, unreporting)
	track, camera := publisher.video("1", cameraSSRC, cameraRTX)
	leg, pulled := viewer.slot(1, rtp.KindVideo, vp8), n.pull(track, nil).Track()
	sendFrames := func(count int, payload []byte) {
		for range count {
			n.push(camera, payload)
			link.Publish()
			link.Receive(second.router, second.mux, 64, second.now)
			second.run(10 * ms)
		}
	}
	leg.Bind(pulled, n.edge.now)
	sendFrames(5, delta(""))
	sendFrames(1, key(""))

	n.origin.router.MovePeers([]*forward.Peer{publisher.peer}, second.router, nil, second.now)
	transport.MoveSessions([]*transport.Session{publisher.sess}, second.mux)
	publisher.r, second.clients[publisher.Addr] = second, publisher

	sendFrames(700, delta("")) // longer than a feed lasts without a pull
	got := viewer.take()
	if whole(t, got); len(got) != 701 {
		t.Errorf("the subscriber has %d of 701 packets", len(got))
	}
	publisher.pli()
	viewer.report(&pionrtcp.PictureLossIndication{MediaSSRC: 1001})
	if sendFrames(3, delta("")); publisher.pli() == 0 {
		t.Error("the key frame request did not reach the publisher")
	}
	for want, shown := range []*forward.Track{nil, pulled} {
		leg.Bind(shown, n.edge.now)
		if sendFrames(5, key("")); second.router.Trunks().Stats().TracksSent != want {
			t.Errorf("want %d feeds: %+v", want, second.router.Trunks().Stats())
		}
	}
}
