package packetizer

import (
	"bytes"
	"testing"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/media/rtpframe"
)

func TestAllParameterSetsAreSent(t *testing.T) {
	packetizer := New(rtp.H264, 0)
	var assembler rtpframe.Assembler
	for _, types := range [][]byte{{7, 8, 5}, {8, 1}, {7, 8, 8, 5, 5}, {1}} {
		var data []byte
		for i, kind := range types {
			data = append(data, 0, 0, 0, 1, 0x60|kind, 0x80|byte(i))
		}
		var frames []rtpframe.Frame
		for _, p := range packetizer.Packetize(data, data, 3000) {
			frames = assembler.Add(frames, rtpframe.Packet{
				Codec: rtp.H264, SequenceNumber: p.SequenceNumber, Timestamp: p.Timestamp, Marker: p.Marker, Payload: p.Payload,
			})
		}
		if len(frames) != 1 || !bytes.Equal(frames[0].Data, data) {
			t.Errorf("the NAL unit types %v arrive as %+v", types, frames)
		}
	}
}
