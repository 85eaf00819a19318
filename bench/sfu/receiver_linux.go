package sfu

import (
	"context"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/bench/internal/sink"
	"github.com/sotto-edge/sotto/bench/internal/target"
)

// receiver is one participant that listens to everybody in the room.
type receiver struct {
	seat  target.Seat
	began time.Time
	turns *sink.Turns
	left  *departures
	line  *line   // that it is behind; nil: none
	hears float64 // what it subscribes to, in units of an average publisher

	encrypted bool // end to end

	mu        sync.Mutex
	measuring bool
	latencies []float64 // publisher's stack to receiver's socket
	stays     []float64 // publisher's kernel to receiver's socket
	sounds    []float64 // those of sound
	frames    []float64 // latencies of the last packets of video frames

	frameResidences []float64 // residence times of those packets
}

// opened takes what pion has decrypted: the samples, for their time stamps, and repairs.
func (r *receiver) opened(p target.Packet) {
	at, ok := r.seat.Receiving().Opened(p.SSRC, p.SequenceNumber, p.Repaired, p.Arrived.UnixNano())
	if r.encrypted {
		r.noteEncrypted(p)
		return
	}
	said, stamped := stamp(p.Payload)
	if stamped && p.PayloadType != soundType {
		when := at
		if !ok {
			when = p.Arrived.UnixNano()
		}
		if first, key := begins(p.Payload); first {
			r.seat.Receiving().Began(p.SSRC, key, when)
		}
		if r.line != nil {
			r.line.take(p.Packet, when, said.layer)
		}
	}
	if !ok || !stamped {
		return
	}
	sent := said.at
	left, known := r.left.of(said.number)
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.measuring {
		return
	}
	if p.Marker && p.PayloadType != soundType {
		r.frames = append(r.frames, float64(at-sent)/1e9)
		if known && r.line == nil {
			r.frameResidences = append(r.frameResidences, float64(at-left)/1e9)
		}
		if r.line == nil && p.SequenceNumber%sink.SampleEvery != 0 {
			return // it would bias the packet latencies toward the ends of frames
		}
	}
	r.latencies = append(r.latencies, float64(at-sent)/1e9)
	if known && r.line == nil { // a line is no server
		r.stays = append(r.stays, float64(at-left)/1e9)
		if p.PayloadType == soundType {
			r.sounds = append(r.sounds, float64(at-left)/1e9)
		}
	}
}

func (r *receiver) measure(on bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.measuring = on
}

func (r *receiver) state() sink.State { return r.seat.Receiving().State() }

// sendFeedback sends the receivers' RTCP until the context ends.
func sendFeedback(ctx context.Context, receivers func() []*receiver) {
	target.SendFeedback(ctx, receivers, func(r *receiver) target.Seat { return r.seat })
}
