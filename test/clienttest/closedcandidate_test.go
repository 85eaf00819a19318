package clienttest

import (
	"io"
	"net"
	"sync/atomic"
	"testing"

	"github.com/pion/rtp"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// closedCandidateConn fails the first RTP packet with pion's error for a candidate that an ICE restart has closed.
type closedCandidateConn struct {
	net.PacketConn
	failed atomic.Bool
}

func (c *closedCandidateConn) WriteTo(b []byte, to net.Addr) (int, error) {
	if header(b) != nil && !c.failed.Swap(true) {
		return 0, io.ErrClosedPipe
	}
	return c.PacketConn.WriteTo(b, to)
}

func TestWriteToClosedCandidateIsPacketLoss(t *testing.T) {
	t.Parallel()
	m := newMeeting(t)
	conn := &closedCandidateConn{PacketConn: must.Get(net.ListenPacket("udp4", "127.0.0.1:0"))(t)}
	ann := m.join("Ann", with(publish(microphone), func(cfg *client.Config) { cfg.Conn = conn }))
	bob := m.join("Bob", auto)
	track := ann.Local(wire.Microphone)
	must.WaitFor(t, "a failed write", func() bool {
		if err := track.WriteRTP(&rtp.Packet{Header: rtp.Header{Version: 2}, Payload: []byte{0xf8}}); err != nil {
			t.Errorf("write: %v", err)
		}
		return conn.failed.Load()
	})
	talk(t, track, func(w *talker) { w.from = 1 })
	read(t, bob.stream(wire.Microphone), 10)
}
