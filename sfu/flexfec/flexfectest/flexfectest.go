// Package flexfectest implements a FlexFEC [Receiver] for tests. It shares no code with package
// flexfec, trusts its input, and supports only the shortest mask.
package flexfectest

import (
	"encoding/binary"
	"slices"
)

// Receiver restores the packets of one stream, for one round of its sequence numbers. The zero value is ready to use.
type Receiver struct {
	media  map[uint16][]byte
	parity [][]byte // that lacks more than one
}

// Media takes in a whole RTP packet.
func (r *Receiver) Media(packet []byte) {
	if r.media == nil {
		r.media = map[uint16][]byte{}
	}
	r.media[binary.BigEndian.Uint16(packet[2:])] = packet
}

// Parity takes in the payload of a parity packet, and returns the packets that are restored by it.
func (r *Receiver) Parity(payload []byte) (restored [][]byte) {
	r.parity = append(r.parity, payload)
	for before := -1; before < len(restored); {
		before = len(restored)
		r.parity = slices.DeleteFunc(r.parity, func(p []byte) bool {
			have, lacks := r.covered(p)
			if len(lacks) == 1 {
				packet := restore(p, have, lacks[0])
				r.Media(packet)
				restored = append(restored, packet)
			}
			return len(lacks) <= 1
		})
	}
	return restored
}

func (r *Receiver) covered(parity []byte) (have [][]byte, lacks []uint16) {
	base, mask := binary.BigEndian.Uint16(parity[16:]), binary.BigEndian.Uint16(parity[18:])
	for i := range uint16(15) {
		switch packet := r.media[base+i]; {
		case mask>>(14-i)&1 == 0:
		case packet == nil:
			lacks = append(lacks, base+i)
		default:
			have = append(have, packet)
		}
	}
	return have, lacks
}

func restore(parity []byte, others [][]byte, seq uint16) []byte {
	packet := slices.Concat(parity[:12], parity[20:])
	length := binary.BigEndian.Uint16(parity[2:])
	for _, o := range others {
		length ^= uint16(len(o) - 12)
		for i, b := range o {
			packet[i] ^= b
		}
	}
	packet[0] = packet[0]&0x3f | 0x80
	binary.BigEndian.PutUint16(packet[2:], seq)
	copy(packet[8:], parity[12:16])
	return packet[:12+length]
}
