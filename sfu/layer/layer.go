// Package layer selects, per packet, which layers of a published video reach a receiver, and
// rewrites the remaining packets into a consistent stream.
//
// As in RFC 9628, a frame is one spatial layer, and a picture is all frames with one timestamp.
//
// The package has three parts:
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

// Info describes the frame to which a packet belongs, from the packet's unencrypted bytes. It does
// not refer to the packet's memory. It stays valid until its Parser has read more than two new
// dependency structures, which is enough for one batch of packets.
type Info struct {
	// Key means that a key frame starts with this packet. With spatial layers, it is the lowest layer's.
	Key bool
	// Start and End mark the first and the last packet of a frame. Each spatial layer is a frame.
	Start, End bool
	// Spatial and Temporal are the frame's layer indices, from 0.
	Spatial, Temporal uint8
	// Switch means that a receiver of lower layers may switch up to this layer, or above, at this frame.
	Switch bool

	source         source
	marker         bool // the publisher's marker bit
	firstInPicture bool // the frame is the first of its picture, as far as the parser can tell
	unknown        bool // the layers are unknown: the descriptor is malformed, or its dependency structure is missing
	unknownRefs    bool // the frame's references are unknown
	outOfRange     bool // the frame number is more than frameWindow ahead of the stream
	switchingUp    bool // the U bit of VP9
	layerSync      bool // the Y bit of VP8

	announcedSpatial uint8 // the number of spatial layers in a VP9 scalability structure

	epoch uint32 // increases whenever the stream's frame numbers restart
	frame int64  // the unwrapped frame number, which increases in decoding order

	refs  [maxRefs]uint16 // the distance to each referenced frame, in frame numbers
	nrefs uint8

	// Sets of decode targets. A target's bit is its rank, which orders them by spatial and then temporal layer.
	present    uint64 // the targets that contain the frame
	required   uint64 // the targets that cannot be decoded further without it
	switchable uint64 // the targets to which a receiver may switch here, if it can decode the frame
	active     uint64 // the targets that the publisher is sending

	st             *structure // nil without a dependency descriptor
	activeRaw      uint32     // active, in the descriptor's order instead of by rank
	maskAt         uint16     // the bit offset at which the descriptor has, or would have, the active decode targets bitmask
	descriptorBits uint16     // the length of the descriptor without its padding
	hasMask        bool       // the descriptor has that bitmask
	number         uint16     // the descriptor's frame_number
	hasDescriptor  bool       // the packet has a dependency descriptor

	contiguousIDs bool // VP8: the rewritten picture IDs must have no gaps for dropped frames
	pictureID     uint16
	pictureBits   uint8 // 0, 7 or 15
	pictureAt     uint8 // this and the next two are offsets into the payload; 0 if the field is absent
	tl0At         uint8
	keyAt         uint8
	tl0           uint8
	keyIdx        uint8
}

// source says which descriptor an Info was read from.
type source uint8

const (
	sourceNone source = iota // no layers; only the marker bit and key frames are known
	sourceVP8
	sourceVP9
	sourceDescriptor
)

const maxRefs = 8

// Layers holds a number of spatial and of temporal layers, both 0 while they are unknown. The
// Selector also uses it for a pair of layer indices.
type Layers struct{ Spatial, Temporal uint8 }

// Target names a simulcast stream and the highest of its layers that a leg is to forward. If the
// stream has fewer layers, all of them are forwarded.
type Target struct {
	Stream            int8 // the simulcast stream, where 0 is the lowest; negative to send nothing
	Spatial, Temporal uint8
}

// Top is the highest possible layer index. In a Target, it selects all layers of the stream.
const Top = 7

// None is the Target of a paused leg.
var None = Target{Stream: -1}

// Verdict is the Selector's decision on a packet.
type Verdict uint8

// Verdicts.
const (
	Drop  Verdict = iota // do not forward the packet, and leave no gap in the sequence numbers
	Send                 // forward the packet
	Begin                // forward it as the first packet of another stream, or the first after a pause
)
