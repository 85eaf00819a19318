package rtp

import (
	"iter"
	"strings"
)

// Kind is what a codec carries.
type Kind uint8

// Kinds.
const (
	KindUnknown Kind = iota
	KindAudio
	KindVideo
)

// String returns the media type as SDP writes it.
func (k Kind) String() string {
	switch k {
	case KindAudio:
		return "audio"
	case KindVideo:
		return "video"
	}
	return "unknown"
}

// Codec identifies a row of the codec table. All other payload formats, RTX included, are Unknown.
type Codec uint8

// The codecs. Checkpoints store these numbers, and end-to-end encryption authenticates them, so a
// released number never changes.
const (
	Unknown Codec = 0
	Opus    Codec = 1 // RFC 7587
	VP8     Codec = 2 // RFC 7741
	VP9     Codec = 3 // RFC 9628
	H264    Codec = 4 // RFC 6184
	AV1     Codec = 5 // https://aomediacodec.github.io/av1-rtp-spec/
	RED     Codec = 6 // RFC 2198, with Opus in each block
)

// LayerSource says where a packet names its spatial and temporal layer if it has no dependency
// descriptor.
type LayerSource uint8

// The layer sources.
const (
	NoLayers      LayerSource = iota
	LayersFromVP8             // the payload descriptor of RFC 7741 §4.2
	LayersFromVP9             // the payload descriptor of RFC 9628 §4.2
)

// CodecInfo is a row of the codec table.
type CodecInfo struct {
	// SDP. The payload types are the same in all of the server's offers.
	Name        string // the encoding name
	Kind        Kind
	ClockRate   uint32
	Channels    uint16 // 0 for video
	PayloadType uint8
	RTX         uint8  // the payload type of retransmissions (RFC 4588); 0 for none
	FMTP        string // the format parameters
	// VariantParameter, unless empty, names a format parameter whose values are not interchangeable.
	// The supported value is the one in FMTP.
	VariantParameter string

	// Forwarding.
	Layers     LayerSource
	isKeyFrame func(payload []byte) bool
	frameSize  func(payload []byte) (width, height uint16) // nil if the payload does not give it

	// Recording.
	MatroskaID string // the Codec ID of a video track
	WebM       bool   // WebM allows the codec
	BFrames    bool   // frames may arrive out of presentation order
	FourCC     string // in an IVF file
}

// codecTable describes each codec. docs/design/media.md#codecs says how to add one.
var codecTable = [...]CodecInfo{
	Unknown: {Name: "unknown"},
	Opus: {
		Name: "opus", Kind: KindAudio, ClockRate: 48000, Channels: 2, PayloadType: 111,
		FMTP:       "minptime=10;useinbandfec=1",
		isKeyFrame: isNotEmpty,
	},
	VP8: {
		Name: "VP8", Kind: KindVideo, ClockRate: 90000, PayloadType: 96, RTX: 97,
		Layers: LayersFromVP8, isKeyFrame: keyFrameVP8, frameSize: sizeVP8,
		MatroskaID: "V_VP8", WebM: true, FourCC: "VP80",
	},
	VP9: {
		Name: "VP9", Kind: KindVideo, ClockRate: 90000, PayloadType: 98, RTX: 99,
		FMTP: "profile-id=0", VariantParameter: "profile-id",
		Layers: LayersFromVP9, isKeyFrame: keyFrameVP9, frameSize: sizeVP9,
		MatroskaID: "V_VP9", WebM: true, FourCC: "VP90",
	},
	H264: {
		Name: "H264", Kind: KindVideo, ClockRate: 90000, PayloadType: 102, RTX: 103,
		FMTP: "level-asymmetry-allowed=1;packetization-mode=1;profile-level-id=42e01f", VariantParameter: "packetization-mode",
		isKeyFrame: keyFrameH264, frameSize: sizeH264,
		MatroskaID: "V_MPEG4/ISO/AVC", BFrames: true, FourCC: "H264",
	},
	AV1: {
		Name: "AV1", Kind: KindVideo, ClockRate: 90000, PayloadType: 45, RTX: 46,
		FMTP: "level-idx=5;profile=0;tier=0", VariantParameter: "profile",
		isKeyFrame: keyFrameAV1,
		MatroskaID: "V_AV1", WebM: true, FourCC: "AV01",
	},
	RED: {
		Name: "red", Kind: KindAudio, ClockRate: 48000, Channels: 2, PayloadType: 63,
		FMTP:       "111/111",
		isKeyFrame: isNotEmpty,
	},
}

const codecCount = Codec(len(codecTable))

func isNotEmpty(payload []byte) bool { return len(payload) > 0 }

// Codecs returns all codecs but Unknown, in the order of their numbers.
func Codecs() iter.Seq[Codec] {
	return func(yield func(Codec) bool) {
		for c := Unknown + 1; c < codecCount; c++ {
			if !yield(c) {
				return
			}
		}
	}
}

// Describe returns the row of c, or that of Unknown. The caller must not change it.
func Describe(c Codec) *CodecInfo {
	if c >= codecCount {
		c = Unknown
	}
	return &codecTable[c]
}

// String returns the encoding name as SDP writes it.
func (c Codec) String() string { return Describe(c).Name }

// Kind returns whether the codec carries audio or video.
func (c Codec) Kind() Kind { return Describe(c).Kind }

// ClockRate returns the rate of RTP timestamps in Hz, or 0 for Unknown.
func (c Codec) ClockRate() uint32 { return Describe(c).ClockRate }

// ParseCodec finds a codec by its encoding name ("VP8") or media type ("video/VP8"), ignoring case
// (RFC 4855 §3).
func ParseCodec(mime string) Codec {
	kind, name, ok := strings.Cut(mime, "/")
	if !ok {
		kind, name = "", mime
	}
	for c := range Codecs() {
		if strings.EqualFold(name, c.String()) && (!ok || strings.EqualFold(kind, c.Kind().String())) {
			return c
		}
	}
	return Unknown
}

// CodecByPayloadType returns the codec that has a payload type in the server's offers, or Unknown.
func CodecByPayloadType(payloadType uint8) Codec {
	for c := range Codecs() {
		if codecTable[c].PayloadType == payloadType {
			return c
		}
	}
	return Unknown
}

// KeyFrame reports whether a decoder can start with a payload: a video key frame starts in it, or
// it is audio. The payload has no padding. KeyFrame reads only the bytes that end-to-end encryption
// leaves in the clear.
func KeyFrame(c Codec, payload []byte) bool {
	isKeyFrame := Describe(c).isKeyFrame
	return isKeyFrame != nil && isKeyFrame(payload)
}

// maxSide is the largest plausible width or height. A packet that gives more is damaged, or belongs
// to another codec.
const maxSide = 8192

// PictureSize returns the resolution that the first packet of a key frame gives in the clear, or
// 0, 0. With several spatial layers, it is that of the highest.
func PictureSize(c Codec, payload []byte) (width, height uint16) {
	if frameSize := Describe(c).frameSize; frameSize != nil {
		width, height = frameSize(payload)
	}
	if width == 0 || height == 0 || width > maxSide || height > maxSide {
		return 0, 0
	}
	return width, height
}
