package packetizer

import (
	"bytes"

	"github.com/pion/rtp/codecs"

	irtp "github.com/sotto-edge/sotto/internal/media/rtp"
)

// h264Payloader sends all parameter sets of an access unit. Pion's payloader aggregates one SPS with one
// PPS, and drops any others. The zero value is ready.
type h264Payloader struct{ pairs codecs.H264Payloader }

// Payload implements rtp.Payloader.
func (p *h264Payloader) Payload(mtu uint16, data []byte) [][]byte {
	var counts [32]int // by NAL unit type
	for unit := range bytes.SplitSeq(data, []byte{0, 0, 1}) {
		if len(unit) > 0 {
			counts[irtp.NewH264Unit(unit).Type]++
		}
	}
	pps, hasSlice := counts[irtp.H264PPS], counts[irtp.H264Slice]+counts[irtp.H264IDR] > 0
	if hasSlice && (pps > 1 || pps != counts[irtp.H264SPS]) {
		return (&codecs.H264Payloader{DisableStapA: true}).Payload(mtu, data)
	}
	return p.pairs.Payload(mtu, data)
}
