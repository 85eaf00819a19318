package prompt

import (
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/media/codec"
)

const (
	// pause precedes each prompt, and separates sentences.
	pause = 300 * time.Millisecond
	// maxQueued bounds the prompts that wait. Beyond it the oldest one is dropped.
	maxQueued = 8
)

// Player plays prompts into one call. It is safe for concurrent use.
type Player struct {
	library  *Library
	language string
	rate     int
	idle     chan struct{}

	mu    sync.Mutex
	queue []queued
}

// queued is what remains to be played of a prompt.
type queued struct {
	name    Name // empty for a tone
	pause   int  // samples of silence before it
	samples []int16
}

// NewPlayer returns a player of prompts in a language, at a sample rate in Hz.
func (l *Library) NewPlayer(language string, rate int) *Player {
	return &Player{library: l, language: language, rate: rate, idle: make(chan struct{}, 1)}
}

// Play queues prompts.
func (p *Player) Play(names ...Name) {
	for _, name := range names {
		if samples := p.library.Samples(p.language, name, p.rate); samples != nil {
			p.enqueue(queued{name: name, samples: samples})
		}
	}
}

// PlayTone plays a prompt at once and without lowering the call's audio, unless another is playing.
func (p *Player) PlayTone(name Name) {
	if p.MeasureQueue() == 0 {
		p.PlaySamples(p.library.Samples(p.language, name, p.rate))
	}
}

// PlaySamples queues audio at the player's rate, without a pause and without lowering the call's audio.
func (p *Player) PlaySamples(samples []int16) { p.enqueue(queued{samples: samples}) }

// Wait queues silence.
func (p *Player) Wait(d time.Duration) { p.enqueue(queued{pause: p.countSamples(d)}) }

// MeasureQueue returns how long the player has yet to play.
func (p *Player) MeasureQueue() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	samples := 0
	for _, q := range p.queue {
		samples += len(q.samples) + q.pause
	}
	return time.Duration(samples) * time.Second / time.Duration(p.rate)
}

func (p *Player) enqueue(q queued) {
	if q.name != "" {
		q.pause = p.countSamples(pause)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.queue = append(p.queue, q); len(p.queue) > maxQueued {
		p.queue = p.queue[1:]
	}
	p.clearIdle()
}

// Cancel discards a prompt, also if it is playing. It does not signal Idle.
func (p *Player) Cancel(name Name) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.queue = slices.DeleteFunc(p.queue, func(q queued) bool { return q.name == name })
}

// Stop discards the current prompt and the queue. It does not signal Idle.
func (p *Player) Stop() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.queue = nil
	p.clearIdle()
}

// Interrupt is Stop, except that it keeps notices about recording, which a caller must not miss.
func (p *Player) Interrupt() {
	p.mu.Lock()
	defer p.mu.Unlock()
	isOptional := func(q queued) bool { return q.name != RecordingStarted && q.name != RecordingStopped }
	p.queue = slices.DeleteFunc(p.queue, isOptional)
	p.clearIdle()
}

// Idle returns a channel that signals once when the last queued prompt has been played.
func (p *Player) Idle() <-chan struct{} { return p.idle }

// Mix adds the next samples of the current prompt to a frame, and lowers the frame's own audio by
// 12 dB meanwhile. It does not allocate.
func (p *Player) Mix(frame []int16) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.queue) == 0 {
		return
	}
	q := &p.queue[0]
	skipped := min(q.pause, len(frame))
	q.pause, frame = q.pause-skipped, frame[skipped:]
	frame = frame[:min(len(frame), len(q.samples))]
	if q.name != "" {
		for i := range frame {
			frame[i] /= 4
		}
	}
	codec.Mix(frame, q.samples)
	if q.samples = q.samples[len(frame):]; q.pause+len(q.samples) > 0 {
		return
	}
	if p.queue = p.queue[1:]; len(p.queue) == 0 {
		select {
		case p.idle <- struct{}{}:
		default:
		}
	}
}

func (p *Player) countSamples(d time.Duration) int {
	return int(d * time.Duration(p.rate) / time.Second)
}

func (p *Player) clearIdle() {
	select {
	case <-p.idle:
	default:
	}
}
