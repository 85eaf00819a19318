// Package layer selects, per packet, which layers of a published video reach a receiver, and
// rewrites the remaining packets into a consistent stream.
//
// It has three parts:
//   - A [Parser], one per received stream, reads frame information from a packet's unencrypted
//     bytes: the payload descriptors of VP8 (RFC 7741) and VP9 (RFC 9628), and for any codec the
//     dependency descriptor (https://aomediacodec.github.io/av1-rtp-spec/, appendix A).
//   - A [Selector], one per leg, decides whether each packet is forwarded. It switches down
//     immediately, and up only at a switching point.
//   - A [Stamp] is a small value that describes how to rewrite a packet: picture ID, TL0PICIDX,
//     KEYIDX, frame number, marker bit and active decode targets.
//
// Guarantees:
//   - A receiver never gets a frame whose references were withheld.
//   - The rewritten counters keep increasing across drops, switches and rebindings.
//   - A retransmitted packet has the same bytes as the original.
//   - No input causes a panic or an allocation.
//   - The payload after the descriptor is not needed.
//
// Package sfu/forward assigns sequence numbers, keeps time and requests key frames; sfu/bwe chooses
// a receiver's target layers. All state belongs to one shard.
package layer

// Info is what a packet's clear bytes say of the frame that it is part of. It holds no view of the packet, and is good for as long
// as the Parser that made it meets no more than two new structures: that is, for a batch.
type Info struct {
	// Key: a key frame begins with this packet. With spatial layers it is the lowest one's.
	Key bool
	// Start and End: the first and the last packet of a frame; with spatial layers, of a layer's frame.
	Start, End bool
	// Spatial and Temporal name the layer, from 0.
	Spatial, Temporal uint8
	// Switch: a receiver that had only lower layers may have this one, or higher ones, from this frame on.
	Switch bool

	source  source
	marker  bool // as the publisher has it
	first   bool // the first frame of its picture, as far as is known
	unknown bool // of a structure that has not been seen
	blind   bool // what it refers to is not known
	astray  bool // its number does not go on from the others', see reach
	up      bool // VP9: U
	sync    bool // VP8: Y

	announced uint8 // VP9: number of spatial layers that a structure names

	epoch uint32 // a new one when the numbers of the stream began anew
	frame int64  // number of the frame, unwrapped; it grows in decoding order

	refs  [maxRefs]uint16 // how far back in frame numbers what it refers to lies
	nrefs uint8

	// Sets of decode targets. Targets are ranked: the higher the bit the more there is to see.
	present uint64 // the frame is part of
	need    uint64 // of these, those that do not do without
	begin   uint64 // those that may begin here if the frame can be decoded
	active  uint64 // those that the publisher is sending

	st        *structure // nil without a dependency descriptor
	activeRaw uint32     // active, in the order of the descriptor
	maskAt    uint16     // bit in the descriptor at which the active decode targets stand, or would stand
	used      uint16     // bits of the descriptor that have a meaning
	masked    bool       // they stand there
	number    uint16     // frame number on the wire
	described bool       // there is a descriptor

	gapless     bool // VP8: picture ids close over dropped frames
	pictureID   uint16
	pictureBits uint8 // 0, 7 or 15
	pictureAt   uint8 // offsets into the payload; 0: absent
	tl0At       uint8
	keyAt       uint8
	tl0         uint8
	keyIdx      uint8
}

// source is where the knowledge of an Info comes from.
type source uint8

const (
	sourceNone source = iota // no layers: marker and key frames only
	sourceVP8
	sourceVP9
	sourceDescriptor
)

const maxRefs = 8

// Layers are numbers of layers: 0 when nothing is known yet.
type Layers struct{ Spatial, Temporal uint8 }

// Target names what a leg is to have: the highest layers, of one simulcast stream. A stream that has fewer gives what it has.
type Target struct {
	Stream            int8 // 0 is the lowest; below 0: nothing is sent
	Spatial, Temporal uint8
}

// Top is a layer above all there are: a Target of Top is whatever the stream has.
const Top = 7

// None is the Target of a leg that is paused.
var None = Target{Stream: -1}

// Verdict is what a leg does with a packet.
type Verdict uint8

// Verdicts.
const (
	Drop  Verdict = iota // it is not sent; the leg's numbers close over it
	Send                 // it is sent
	Begin                // it is sent, and the leg's numbers and timestamps begin anew here: another stream, or the first after a pause
)
