package bridge

import (
	"slices"

	"github.com/sotto-edge/sotto/client/audioport"
	"github.com/sotto-edge/sotto/feature/sip/playout"
	"github.com/sotto-edge/sotto/internal/media/codec"
)

// source decodes one slot of the active receiver.
type source struct {
	mid, track string // mid is empty from a change of receivers until the track's next frame
	buffer     *playout.Buffer
	idleTicks  int
	// input has the keys of all audio in the buffer and in its decoder's state, the latest one last.
	input input
}

func newSource() (*source, error) {
	buffer, err := playout.New(codec.Opus, codec.Wideband)
	return &source{buffer: buffer, input: input{pcm: make([]int16, codec.MaxFrameSamples)}}, err
}

func (s *source) pushFrame(f *audioport.IncomingFrame) {
	if s.mid != f.MID { // each slot has timestamps of its own
		s.buffer.Restart()
	}
	s.mid, s.track = f.MID, f.Track
	if keys := s.input.keys; len(keys) == 0 {
		s.input.keys = append(keys, f.Key)
	} else if keys[len(keys)-1] != f.Key {
		s.buffer.Isolate()
		s.input.keys = append(slices.DeleteFunc(keys, func(key audioport.KeyID) bool { return key == f.Key }), f.Key)
	}
	s.buffer.Push(f.Timestamp, f.Data)
}

// decodeFrame writes the next frame to the input, and reports whether it has audio.
func (s *source) decodeFrame() bool {
	if in := &s.input; len(in.keys) > 1 && s.buffer.IsIsolated() {
		in.keys = slices.Delete(in.keys, 0, len(in.keys)-1)
		if in.converted == nil || s.idleTicks > 0 { // its history is older than the previous frame
			in.converter = nil
		}
	}
	if s.buffer.Read(s.input.pcm) {
		s.idleTicks = 0
		return true
	}
	s.idleTicks++
	return false
}
