package container

import (
	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/media/rtpframe"
)

// DecryptFunc returns the plaintext of the Data of an rtpframe.Frame, in a new slice.
type DecryptFunc func(frame []byte) (plaintext []byte, ok bool)

// A VideoStream selects the samples of one RTP stream that a decoder can use. After a frame is lost
// or damaged, it skips all samples until the next key frame, because they may refer to that frame.
type VideoStream struct {
	// Decrypt, if not nil, is applied to every frame. A frame that fails is dropped like a lost one.
	Decrypt DecryptFunc
	// Skipped is set when received video is left out. The caller may clear it.
	Skipped bool

	codec     rtp.Codec
	emit      func(*rtpframe.Sample)
	assembler rtpframe.Assembler
	frames    []rtpframe.Frame // reused by Push
	started   bool
	next      int64 // the expected sequence number

	builder   rtpframe.SampleBuilder
	size      int    // of the frames in builder; 0 if no sample is open
	timestamp uint32 // of those frames
	waiting   bool   // for a key frame
	malformed uint64 // samples that builder has refused
}

// NewVideoStream returns a VideoStream that passes its samples to emit, or nil if c is not a video
// codec. A sample is valid only during the call.
func NewVideoStream(c rtp.Codec, emit func(*rtpframe.Sample)) *VideoStream {
	builder := rtpframe.NewSampleBuilder(c)
	if builder == nil {
		return nil
	}
	return &VideoStream{codec: c, emit: emit, assembler: rtpframe.Assembler{MarkerOptional: true}, builder: builder, waiting: true}
}

// Waiting reports whether samples are skipped until the next key frame.
func (s *VideoStream) Waiting() bool { return s.waiting }

// Malformed returns the number of frames that had all their packets and yet did not parse. They are
// encrypted, or the sender violates the payload format.
func (s *VideoStream) Malformed() uint64 { return s.malformed + s.assembler.Malformed() }

// Restart says that the next packet is from another source. An unfinished sample is discarded
// without setting Skipped, and the next sample must be a key frame.
func (s *VideoStream) Restart() {
	s.assembler.MarkLoss()
	s.started, s.size = false, 0
}

// Push takes the next packet with its extended sequence number. The payload has no padding and may
// be empty. A gap in the sequence numbers is a permanent loss, and a duplicate is ignored.
func (s *VideoStream) Push(seq int64, timestamp uint32, marker bool, payload []byte) {
	if s.started && seq < s.next {
		return
	}
	discarded := s.assembler.Discarded()
	if !s.started || seq != s.next {
		s.assembler.MarkLoss()
	}
	s.started, s.next = true, seq+1

	s.frames = s.assembler.AddInOrder(s.frames[:0], rtpframe.Packet{Codec: s.codec, Timestamp: timestamp, Marker: marker, Payload: payload})
	for i := range s.frames {
		s.addFrame(&s.frames[i])
	}
	s.Skipped = s.Skipped || s.assembler.Discarded() != discarded
	if s.assembler.Lost() {
		s.skipToKeyFrame()
	} else if len(payload) > 0 && timestamp != s.timestamp {
		s.finishSample() // it had no marker bit
	}
}

func (s *VideoStream) addFrame(f *rtpframe.Frame) {
	if f.AfterLoss {
		s.skipToKeyFrame()
	} else if f.Timestamp != s.timestamp {
		s.finishSample()
	}
	if s.size == 0 {
		s.builder.Reset()
	}
	s.size, s.timestamp = s.size+max(1, len(f.Data)), f.Timestamp
	ok := s.size <= maxPicture
	if ok && s.Decrypt != nil {
		f.Data, ok = s.Decrypt(f.Data)
	}
	switch {
	case !ok:
		s.skipToKeyFrame()
	case !s.builder.Add(f):
		s.malformed++
		s.skipToKeyFrame()
	case f.Marker:
		s.finishSample()
	}
}

// finishSample emits the open sample, if there is one and it can be decoded.
func (s *VideoStream) finishSample() {
	if s.size == 0 {
		return
	}
	switch sample, ok := s.builder.Build(); {
	case !ok:
		s.malformed++
		s.skipToKeyFrame()
	case sample.Data == nil:
		s.size = 0
	case s.waiting && !sample.Key:
		s.skipToKeyFrame()
	default:
		s.size, s.waiting, sample.Timestamp = 0, false, s.timestamp
		s.emit(&sample)
	}
}

// skipToKeyFrame discards the open sample, and all samples before the next key frame.
func (s *VideoStream) skipToKeyFrame() {
	s.Skipped = s.Skipped || s.size > 0
	s.size, s.waiting = 0, true
}
