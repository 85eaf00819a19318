// Package codec implements the audio codecs of the SIP gateway: G.711 (PCMU and PCMA), G.722 and
// Opus, with packet loss concealment and sample rate conversion.
//
// Start with [NewEncoder] and [NewDecoder]. Audio is mono 16-bit PCM at [Narrowband] or [Wideband],
// whatever the codec's own rate. Encoders and decoders are not safe for concurrent use.
package codec

import (
	"fmt"
	"strings"
	"time"
)

const (
	// FrameDuration is the duration of one audio frame.
	FrameDuration = 20 * time.Millisecond
	// FramesPerSecond relates a frame's length to its sample rate: rate = length × FramesPerSecond.
	FramesPerSecond = int(time.Second / FrameDuration)

	// Narrowband and Wideband are the supported sample rates, in Hz.
	Narrowband = 8000
	Wideband   = 16000

	// MaxFrameSamples is the length of a wideband frame.
	MaxFrameSamples = Wideband / FramesPerSecond
	// MaxPacketSamples is the wideband length of the longest supported payload, 120 ms.
	MaxPacketSamples = 6 * MaxFrameSamples
)

// Codec identifies an audio codec by its encoding name in SDP.
type Codec string

// The supported codecs.
const (
	PCMU Codec = "PCMU"
	PCMA Codec = "PCMA"
	G722 Codec = "G722"
	Opus Codec = "opus"
)

// Parse returns the codec with the given encoding name, ignoring case.
func Parse(name string) (Codec, error) {
	for _, c := range [...]Codec{PCMU, PCMA, G722, Opus} {
		if strings.EqualFold(name, string(c)) {
			return c, nil
		}
	}
	return "", fmt.Errorf("codec: unknown codec %q: use PCMU, PCMA, G722 or opus", name)
}

// SampleRate returns the lowest supported sample rate that makes full use of the codec.
func (c Codec) SampleRate() int {
	if c == PCMU || c == PCMA {
		return Narrowband
	}
	return Wideband
}

// ClockRate returns the RTP clock rate. That of G.722 is half its sample rate (RFC 3551 §4.5.2).
func (c Codec) ClockRate() int {
	if c == Opus {
		return 48000
	}
	return 8000
}

// Mix adds src to dst with saturation. It stops at the end of the shorter slice.
func Mix(dst, src []int16) {
	for i := range min(len(dst), len(src)) {
		dst[i] = saturate(int32(dst[i]) + int32(src[i]))
	}
}

func saturate(v int32) int16 { return int16(max(-32768, min(32767, v))) }
