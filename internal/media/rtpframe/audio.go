package rtpframe

import (
	"encoding/binary"
	"slices"

	"github.com/sotto-edge/sotto/internal/media/rtp"
)

// audioHistory is the number of timestamps that are remembered to drop repeated frames.
const audioHistory = 64

func (a *Assembler) addAudio(out []Frame, p Packet) []Frame {
	blocks := []Frame{{Data: p.Payload, Timestamp: p.Timestamp}}
	if p.Codec == rtp.RED {
		blocks = splitRED(p.Payload, p.Timestamp)
	}
	for _, b := range blocks {
		// A redundant block is of use only if it is later than the frame returned last.
		stale := b.Redundant && (len(a.audioSeen) == 0 || int32(b.Timestamp-a.audioSeen[len(a.audioSeen)-1]) <= 0)
		if stale || len(b.Data) == 0 || slices.Contains(a.audioSeen, b.Timestamp) {
			continue
		}
		a.audioSeen = append(a.audioSeen[max(0, len(a.audioSeen)+1-audioHistory):], b.Timestamp)
		b.Codec, b.Arrived = rtp.Opus, p.Arrived
		out = append(out, b)
	}
	return out
}

// splitRED returns the blocks of a payload (RFC 2198 §3), the primary one last, or nil if it is
// malformed.
func splitRED(payload []byte, timestamp uint32) (blocks []Frame) {
	end := 0
	for end < len(payload) && payload[end]&0x80 != 0 {
		end += 4
	}
	if end >= len(payload) {
		return nil
	}
	rest := payload[end+1:]
	for header := range slices.Chunk(payload[:end], 4) {
		fields := binary.BigEndian.Uint32(header)
		n := int(fields & 0x3ff)
		if n > len(rest) {
			return nil
		}
		blocks, rest = append(blocks, Frame{Data: rest[:n:n], Timestamp: timestamp - fields>>10&0x3fff, Redundant: true}), rest[n:]
	}
	return append(blocks, Frame{Data: rest, Timestamp: timestamp})
}
