// Package frame encrypts and decrypts the media frames of an end-to-end encrypted meeting, as
// docs/reference/e2ee-protocol.md specifies and as browsers do.
//
// Add each epoch to a [KeyRing]. Encrypt the frames of a track with a [Sender] before they are
// packetized, and pass depacketized frames to [KeyRing.Decrypt].
//
// Guarantees:
//   - A KeyRing never uses a counter twice under one KID. Two KeyRings must therefore not send with
//     the same epoch and leaf.
//   - Decrypt returns a frame at most once, and only authenticated media.
package frame

import (
	"errors"

	"github.com/sotto-edge/sotto/internal/media/rtp"
)

// Codec is the format of a frame.
type Codec = rtp.Codec

// The codecs. The number of each but RED is the first byte of the SFrame metadata, so that no frame
// authenticates as another codec's.
const (
	Opus = rtp.Opus
	VP8  = rtp.VP8
	VP9  = rtp.VP9  // one spatial layer per frame
	H264 = rtp.H264 // an access unit in Annex B format
	AV1  = rtp.AV1  // one spatial layer per frame, in the low-overhead bitstream format
	RED  = rtp.RED  // an RFC 2198 payload whose blocks are Opus with payload type 111
)

// Source is what a track captures.
type Source uint8

// The sources, with their numbers in the KID.
const (
	Microphone Source = iota
	Camera
	Screen
	ScreenAudio
)

// Origin is the sender of a frame according to its KID. Any member of the group can forge it.
type Origin struct {
	Participant string
	Source      Source
}

var (
	// ErrMalformed means that a frame is empty, does not parse or has an unknown codec.
	ErrMalformed = errors.New("frame: malformed frame or unknown codec")
	// ErrUnknownKey means that the epoch, leaf or source is unknown, or that the epoch was erased.
	ErrUnknownKey = errors.New("frame: unknown key")
	// ErrForged means that a frame under a known key failed authentication.
	ErrForged = errors.New("frame: authentication failed")
	// ErrRepeated means that an authentic frame was decrypted before or is older than the replay
	// window. RED, retransmission and slot rebinding cause occasional repeats.
	ErrRepeated = errors.New("frame: repeated frame")
)
