package rtpframe

import "github.com/sotto-edge/sotto/internal/media/rtp"

// A format is the payload parser of one video codec. Each is in the file of its codec.
type format struct {
	newDepacketizer  func() depacketizer
	newSampleBuilder func() SampleBuilder
	locateCiphertext func(payload []byte) (rest []byte, startsFrame bool)
}

var formats = map[rtp.Codec]format{rtp.VP8: vp8Format, rtp.VP9: vp9Format, rtp.H264: h264Format, rtp.AV1: av1Format}

// A depacketizer joins the payloads of one frame. It reads only the RTP payload format, and not the
// frame, which may be encrypted. No payload is empty.
type depacketizer interface {
	// startsFrame reports whether a payload is the first of a frame, whatever came before it.
	startsFrame(payload []byte) bool
	// reset starts a new frame.
	reset()
	// add appends the next payload. It returns false if that is malformed or cannot come next.
	add(payload []byte) bool
	// endsFrame reports whether the last payload, which had the given marker bit, ends the frame.
	endsFrame(marker bool) bool
	// frame returns the frame, which is valid until reset, and whether its last fragment is there.
	frame() (data []byte, complete bool)
}

// A Sample is all frames with one timestamp, in the form that Matroska and ISO BMFF store.
type Sample struct {
	Data      []byte
	Timestamp uint32
	Key       bool
	// A key frame has its resolution and, for H.264 and AV1, the decoder configuration record.
	Width, Height int
	Private       []byte
	// Implausible means that no encoder writes such headers, so the frames are probably encrypted.
	Implausible bool
}

// A SampleBuilder converts the plaintext frames of one stream to samples. It keeps the stream's
// parameter sets from one sample to the next.
type SampleBuilder interface {
	// Reset starts a new sample.
	Reset()
	// Add adds a frame to the sample. It returns false if the frame is malformed.
	Add(f *Frame) bool
	// Build returns the sample without its Timestamp, or false if it cannot be decoded. Data is valid
	// until Reset, and is nil if the frames held only parameter sets.
	Build() (Sample, bool)
}

// NewSampleBuilder returns a SampleBuilder for c, or nil if c is not a video codec.
func NewSampleBuilder(c rtp.Codec) SampleBuilder {
	if f, ok := formats[c]; ok {
		return f.newSampleBuilder()
	}
	return nil
}

// LocateCiphertext reports whether a frame starts in an RTP payload. If so, it returns the bytes
// from the offset at which package perc/frame puts the SFrame header of an encrypted frame.
func LocateCiphertext(c rtp.Codec, payload []byte) (rest []byte, startsFrame bool) {
	if len(payload) == 0 {
		return nil, false
	}
	if c == rtp.Opus {
		return payload, true
	}
	if f, ok := formats[c]; ok {
		return f.locateCiphertext(payload)
	}
	return nil, true
}
