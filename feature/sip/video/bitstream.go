package video

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"strings"

	"github.com/sotto-edge/sotto/internal/media/bits"
	"github.com/sotto-edge/sotto/internal/media/rtp"
)

const (
	macroblockSide   = 16
	macroblockPixels = macroblockSide * macroblockSide

	maxParameterSetBytes = 512
	maxSPSID, maxPPSID   = 31, 255 // ITU-T H.264 §7.4.2
)

var startCode = []byte{0, 0, 0, 1}

// encodedFrame is a VP8 frame, or an H.264 access unit in Annex B format.
type encodedFrame struct {
	codec       rtp.Codec
	data        []byte // nil if there is nothing to decode
	timestamp   uint32
	macroblocks int // zero unless a decoder can start with this frame
}

func (f *encodedFrame) isKeyFrame() bool { return f.macroblocks > 0 }

func countMacroblocks(width, height int) int {
	return (width + macroblockSide - 1) / macroblockSide * ((height + macroblockSide - 1) / macroblockSide)
}

// splitNALUnits returns the units of an Annex B stream. None is empty.
func splitNALUnits(data []byte) (units [][]byte) {
	for unit := range bytes.SplitSeq(data, startCode[1:]) {
		if unit = bytes.TrimRight(unit, "\x00"); len(unit) > 0 {
			units = append(units, unit)
		}
	}
	return units
}

// frameParser recognizes the key frames of one stream. It puts each H.264 parameter set before its first use
// since an IDR frame, because an encoder may send it only once, apart from the frame, or in the SDP.
type frameParser struct {
	sps, pps map[uint32][]byte  // by ID
	inserted [maxPPSID + 1]bool // by PPS ID
	signaled string
}

// loadParameterSets reads sprop-parameter-sets, unless it is unchanged.
func (p *frameParser) loadParameterSets(list string) {
	if list == "" || list == p.signaled {
		return
	}
	p.signaled = list
	for text := range strings.SplitSeq(list, ",") {
		if unit, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(text, "=")); err == nil && len(unit) > 0 {
			p.storeParameterSet(rtp.NewH264Unit(unit))
		}
	}
}

// storeParameterSet ignores a unit that is not a complete SPS or PPS.
func (p *frameParser) storeParameterSet(u rtp.H264Unit) {
	const profileLevelBytes = 3
	if p.sps == nil {
		p.sps, p.pps = map[uint32][]byte{}, map[uint32][]byte{}
	}
	switch {
	case u.Whole == nil || len(u.Whole) > maxParameterSetBytes:
	case u.Type == rtp.H264SPS && len(u.Body) > profileLevelBytes:
		if id := readField(u.Body[profileLevelBytes:], 0); id <= maxSPSID {
			p.sps[id] = bytes.Clone(u.Whole)
		}
	case u.Type == rtp.H264PPS:
		if id := u.PPSID(); id <= maxPPSID && !bytes.Equal(p.pps[id], u.Whole) {
			p.pps[id], p.inserted[id] = bytes.Clone(u.Whole), false
		}
	}
}

// readField returns one of the Exp-Golomb codes with which data starts.
func readField(data []byte, index int) uint32 {
	r := bits.Reader{B: data}
	for range index {
		r.UE()
	}
	return r.UE()
}

// readPPSID takes a slice (ITU-T H.264 §7.3.3), and readSPSID a PPS (§7.3.2.2).
func readPPSID(slice []byte) uint32 { return readField(slice[1:], 2) }
func readSPSID(pps []byte) uint32   { return readField(pps[1:], 1) }

func (p *frameParser) parseFrame(codec rtp.Codec, data []byte, timestamp uint32) encodedFrame {
	f := encodedFrame{codec: codec, data: data, timestamp: timestamp}
	if codec == rtp.H264 {
		f.data, f.macroblocks = p.rewriteAccessUnit(data)
	} else if len(data) >= 10 && data[0]&1 == 0 { // RFC 6386 §9.1
		f.macroblocks = countMacroblocks(int(binary.LittleEndian.Uint16(data[6:])&0x3fff), int(binary.LittleEndian.Uint16(data[8:])&0x3fff))
	}
	return f
}

// rewriteAccessUnit keeps the slices, and drops SEI, delimiters, filler and vendors' units.
func (p *frameParser) rewriteAccessUnit(data []byte) (rewritten []byte, macroblocks int) {
	var coded [][]byte
	for _, unit := range splitNALUnits(data) {
		u := rtp.NewH264Unit(unit)
		if p.storeParameterSet(u); u.Type == rtp.H264Slice || u.Type == rtp.H264IDR {
			coded = append(coded, unit)
		}
	}
	if len(coded) == 0 {
		return nil, 0
	}
	units := [][]byte{nil}
	if first, pps := rtp.NewH264Unit(coded[0]), p.pps[readPPSID(coded[0])]; first.Type == rtp.H264IDR && first.StartsFrame() && pps != nil {
		sps := p.sps[readSPSID(pps)]
		if width, height, ok := rtp.SizeSPS(sps); ok {
			units, macroblocks = append(units, sps), countMacroblocks(width, height)
			clear(p.inserted[:])
		}
	}
	for _, slice := range coded {
		if id := readPPSID(slice); p.pps[id] != nil && !p.inserted[id] {
			units, p.inserted[id] = append(units, p.pps[id]), true
		}
	}
	return bytes.Join(append(units, coded...), startCode), macroblocks
}
