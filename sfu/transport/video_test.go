package transport_test

import (
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/perc/srtp"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// CommitVideo records the payload type of a packet that is committed as video.
func (o *memory) CommitVideo(n int, p udp.Path) {
	o.video = append(o.video, o.buf[1])
	o.Commit(n, p)
}

func TestNegotiatedTypesDecideWhatIsVideo(t *testing.T) {
	w := newWorld(t)
	n := w.node(1)
	n.way = udp.Inside
	s, _ := w.connect(n, 1, 1000, srtp.AEADAES128GCM)
	s.AddAudioPayloadType(96)
	stream := must.Get(s.Stream(serverSSRC, 0))(t)
	for i, payloadType := range []uint8{96, 111, 109, 63} {
		must.Succeed(t, s.SendRTP(stream, uint64(i+1), rtp.AppendHeader(nil, false, payloadType, uint16(i+1), 0, serverSSRC, false), []byte("x")))
	}
	if !slices.Equal(n.out.video, []uint8{111, 109, 63}) {
		t.Errorf("sent as video: %v", n.out.video)
	}
}
