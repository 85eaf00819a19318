package codec

import (
	"slices"
	"sync"
)

const (
	// A listener changes to the shared encoding after followFrames equal frames. The shared encoder runs
	// during the last warmUpFrames of them, so that its state matches the listener's decoder.
	followFrames = 25
	warmUpFrames = 15
	// primingFrames is the past audio with which a listener's own encoder catches up.
	primingFrames = 4
)

// SharedStream is audio that several listeners hear. It encodes each frame at most once per codec.
// The zero value is ready, and it is safe for concurrent use.
type SharedStream struct {
	mu        sync.Mutex
	frame     int64 // number of pcm
	pcm       []int16
	encodings map[Codec]*sharedEncoding
}

type sharedEncoding struct {
	encoder Encoder
	frame   int64
	payload []byte
}

// Write sets the next frame.
func (s *SharedStream) Write(pcm []int16) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.frame++
	s.pcm = append(s.pcm[:0], pcm...)
}

// findFrame returns the number of the current frame, or 0 if that is not pcm or s is nil.
func (s *SharedStream) findFrame(pcm []int16) int64 {
	if s == nil {
		return 0
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if !slices.Equal(s.pcm, pcm) {
		return 0
	}
	return s.frame
}

func (s *SharedStream) appendPayload(dst []byte, c Codec) (_ []byte, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	e := s.encodings[c]
	if e == nil {
		e = &sharedEncoding{}
		if e.encoder, err = NewEncoder(c, len(s.pcm)*FramesPerSecond); err != nil {
			return dst, err
		}
		if s.encodings == nil {
			s.encodings = map[Codec]*sharedEncoding{}
		}
		s.encodings[c] = e
	}
	if e.frame != s.frame {
		if e.payload, err = e.encoder.Encode(e.payload[:0], s.pcm); err != nil {
			return dst, err
		}
		e.frame = s.frame
	}
	return append(dst, e.payload...), nil
}

// SharingEncoder encodes the audio of one listener. While that equals a SharedStream, it copies the
// stream's payloads instead.
type SharingEncoder struct {
	codec     Codec
	own       Encoder
	stateless bool

	stream  *SharedStream
	frame   int64   // of stream, at the last call
	equal   int     // consecutive frames of stream
	skipped []int16 // the last frames that own has not seen
}

// NewSharingEncoder is NewEncoder for a listener.
func NewSharingEncoder(c Codec, sampleRate int) (*SharingEncoder, error) {
	own, err := NewEncoder(c, sampleRate)
	return &SharingEncoder{codec: c, own: own, stateless: c.SampleRate() == Narrowband && sampleRate == Narrowband}, err
}

// Encode appends the payload for pcm to dst. stream may be nil, or have other audio.
func (e *SharingEncoder) Encode(dst []byte, pcm []int16, stream *SharedStream) ([]byte, error) {
	frame := stream.findFrame(pcm)
	if e.equal++; frame != e.frame+1 || stream != e.stream {
		e.equal = 0
	}
	e.stream, e.frame = stream, frame
	switch {
	case e.stateless && frame != 0:
		return stream.appendPayload(dst, e.codec)
	case e.equal >= followFrames:
		e.skipped = append(slices.Delete(e.skipped, 0, max(0, len(e.skipped)-(primingFrames-1)*len(pcm))), pcm...)
		return stream.appendPayload(dst, e.codec)
	case e.equal >= followFrames-warmUpFrames:
		_, _ = stream.appendPayload(dst, e.codec) // an error recurs when the payload is needed
	}
	for past := range slices.Chunk(e.skipped, len(pcm)) {
		_, _ = e.own.Encode(dst, past) // likewise
	}
	e.skipped = e.skipped[:0]
	return e.own.Encode(dst, pcm)
}
