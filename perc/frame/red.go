package frame

import "encoding/binary"

// The RED payload format (RFC 2198), for Opus blocks only.

const (
	opusPayloadType    = 111 // in every offer of the node
	redFollows         = 0x80
	maxBlockLen        = 1023
	maxRedundantBlocks = 32
)

type redundantBlock struct {
	offset uint32 // the RTP timestamp of the packet minus that of the block
	data   []byte
}

// parseRED fails if the payload is malformed or has a block of another payload type.
func parseRED(payload []byte) (redundant []redundantBlock, primary []byte, ok bool) {
	end := 0
	for end < len(payload) && payload[end] == redFollows|opusPayloadType {
		end += 4
	}
	if end >= len(payload) || payload[end] != opusPayloadType || end > 4*maxRedundantBlocks {
		return nil, nil, false
	}
	rest := payload[end+1:]
	for at := 0; at < end; at += 4 {
		fields := binary.BigEndian.Uint32(payload[at:]) & 0xffffff
		n := int(fields & maxBlockLen)
		if n > len(rest) {
			return nil, nil, false
		}
		redundant, rest = append(redundant, redundantBlock{fields >> 10, rest[:n]}), rest[n:]
	}
	return redundant, rest, true
}

// encodeRED leaves out the redundant blocks whose length does not fit in ten bits.
func encodeRED(redundant []redundantBlock, primary []byte) []byte {
	var headers, blocks []byte
	for _, b := range redundant {
		if len(b.data) <= maxBlockLen {
			headers = binary.BigEndian.AppendUint32(headers, (redFollows|opusPayloadType)<<24|b.offset<<10|uint32(len(b.data)))
			blocks = append(blocks, b.data...)
		}
	}
	return append(append(append(headers, opusPayloadType), blocks...), primary...)
}
