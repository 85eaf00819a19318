package compose

import (
	"encoding/binary"
	"math"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/media/rtp"
)

// Live media reaches a decoder in containers that need no buffering: IVF for video, and Matroska
// (RFC 9559) with one block per cluster for Opus. Both count milliseconds.

func formatIVFHeader(codec rtp.Codec) []byte {
	b := append([]byte("DKIF\x00\x00\x20\x00"), rtp.Describe(codec).FourCC...)
	for _, field := range []uint32{uint32(outputSize.height<<16 | outputSize.width), 1000, 1, 0, 0} {
		b = binary.LittleEndian.AppendUint32(b, field)
	}
	return b
}

func formatIVFFrame(at time.Duration, data []byte) []byte {
	b := binary.LittleEndian.AppendUint32(nil, uint32(len(data)))
	return append(binary.LittleEndian.AppendUint64(b, uint64(at.Milliseconds())), data...)
}

func formatElement(id string, content ...[]byte) []byte {
	body := slices.Concat(content...)
	return append(binary.BigEndian.AppendUint64([]byte(id), 1<<56|uint64(len(body))), body...)
}

func formatOpusHeader() []byte {
	const unknownSizeSegment = "\x18\x53\x80\x67\xff"
	return slices.Concat(
		formatElement("\x1a\x45\xdf\xa3", formatElement("\x42\x82", []byte("webm"))), // EBML, DocType
		[]byte(unknownSizeSegment),
		formatElement("\x15\x49\xa9\x66", formatElement("\x2a\xd7\xb1", []byte{0x0f, 0x42, 0x40})), // Info, TimestampScale
		formatElement("\x16\x54\xae\x6b", formatElement("\xae", // Tracks, TrackEntry
			formatElement("\xd7", []byte{1}), // TrackNumber
			formatElement("\x83", []byte{2}), // TrackType
			formatElement("\x86", []byte("A_OPUS")),
			formatElement("\x63\xa2", []byte("OpusHead\x01\x02\x00\x00\x80\xbb\x00\x00\x00\x00\x00")), // RFC 7845 §5.1
			formatElement("\xe1", // Audio: SamplingFrequency, Channels
				formatElement("\xb5", binary.BigEndian.AppendUint64(nil, math.Float64bits(sampleRate))), formatElement("\x9f", []byte{channels})))))
}

func formatOpusCluster(at time.Duration, packet []byte) []byte {
	return formatElement("\x1f\x43\xb6\x75",
		formatElement("\xe7", binary.BigEndian.AppendUint64(nil, uint64(at.Milliseconds()))), // Timestamp
		formatElement("\xa3", []byte{0x81, 0, 0, 0x80}, packet))                              // SimpleBlock
}

// opusSilence lasts 20 ms.
var opusSilence = []byte{0xfc, 0xff, 0xfe}

// parseOpusDuration returns the duration of a packet (RFC 6716 §3.1), or 0 if it is invalid.
func parseOpusDuration(packet []byte) time.Duration {
	if len(packet) == 0 || packet[0]&3 == 3 && len(packet) < 2 {
		return 0
	}
	var each time.Duration
	switch config := packet[0] >> 3; {
	case config < 12:
		each = [4]time.Duration{10, 20, 40, 60}[config&3] * time.Millisecond
	case config < 16:
		each = 10 * time.Millisecond << (config & 1)
	default:
		each = 2500 * time.Microsecond << (config & 3)
	}
	frames := [4]time.Duration{1, 2, 2, time.Duration(packet[min(1, len(packet)-1)] & 63)}[packet[0]&3]
	if frames*each > 120*time.Millisecond {
		return 0
	}
	return frames * each
}
