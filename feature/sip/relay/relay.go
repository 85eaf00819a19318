// Package relay carries audio between the two legs of a call, and generates the call progress tones.
//
// A frame is 20 ms of mono PCM at 8 or 16 kHz, and its length implies its rate. The legs may differ in
// rate, and may run in any order within a tick of the media clock.
package relay

import (
	"sync"

	"github.com/sotto-edge/sotto/internal/media/codec"
)

const (
	queuedFrames = 5
	// trimReads is the number of reads that must all leave a backlog before it is dropped as needless delay.
	trimReads = 50
	// audibleLevel is in -dBov.
	audibleLevel = 50
)

// Queue carries frames in one direction. The zero value is empty. It is safe for concurrent use.
type Queue struct {
	mu           sync.Mutex
	frames       [queuedFrames][]int16
	first, count int
	backlogged   int // consecutive reads that left a frame
	converter    *codec.RateConverter
	converts     int // the length of the converter's input
}

// Write adds a copy of a frame. A full queue has no reader, so its frames are dropped.
func (q *Queue) Write(frame []int16) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.count == queuedFrames {
		q.count = 0
	}
	slot := &q.frames[(q.first+q.count)%queuedFrames]
	*slot = append((*slot)[:0], frame...)
	q.count++
}

// Read fills out with the oldest frame, or with silence.
func (q *Queue) Read(out []int16) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.backlogged++; q.count <= 1 {
		q.backlogged = 0
	} else if q.backlogged == trimReads {
		q.backlogged = 0
		q.takeFrame()
	}
	if q.count == 0 {
		clear(out)
		return
	}
	frame := q.takeFrame()
	if len(frame) != len(out) {
		if q.converts != len(frame) {
			q.converter, q.converts = codec.NewRateConverter(len(frame)*codec.FramesPerSecond), len(frame)
		}
		frame = q.converter.Convert(frame)
	}
	copy(out, frame)
}

func (q *Queue) takeFrame() []int16 {
	frame := q.frames[q.first]
	q.first, q.count = (q.first+1)%queuedFrames, q.count-1
	return frame
}

// IsAudible reports whether a frame is louder than the noise of a line.
func IsAudible(frame []int16) bool { return codec.MeasureLevel(frame) <= audibleLevel }

// Early is the audio of a call before the answer (RFC 3960). The caller hears the callee's early media
// or, until any is audible, a ringback tone. It is safe for concurrent use.
type Early struct {
	toCaller, toCallee Queue

	mu       sync.Mutex
	ringback *Tone
	heard    bool
	draining bool // audio from before EndMedia may still be queued
}

// StartRingback notes that the callee rings.
func (e *Early) StartRingback(language string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.ringback == nil {
		e.ringback = NewRingback(language)
	}
}

// EndMedia notes that the callee has no early media, so that the ringback tone can resume.
func (e *Early) EndMedia() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.heard, e.draining = false, e.draining || e.heard
}

// ProcessCallee exchanges a frame with the callee's leg.
func (e *Early) ProcessCallee(in, out []int16) {
	e.toCaller.Write(in)
	e.toCallee.Read(out)
}

// ProcessCaller exchanges a frame with the caller's leg. in and out may be the same.
func (e *Early) ProcessCaller(in, out []int16) {
	e.toCallee.Write(in)
	e.toCaller.Read(out)
	e.mu.Lock()
	defer e.mu.Unlock()
	audible := IsAudible(out)
	e.draining = e.draining && audible
	if e.heard = e.heard || audible && !e.draining; !e.heard && !audible && e.ringback != nil {
		e.ringback.Fill(out)
	}
}
