package sfu

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/pion/rtp"

	"github.com/sotto-edge/sotto/bench/internal/runner"
	"github.com/sotto-edge/sotto/bench/internal/target"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// publisher is one participant that sends.
type publisher struct {
	load  load
	seat  target.Seat
	left  *departures
	rate  *atomic.Int64 // of pictures now, in bits a second
	quiet *atomic.Bool  // nothing is sent while it says so
	drift float64       // by what share of it an interval is too long
	sent  atomic.Uint64
}

// pacerTick is the interval at which a paced publisher sends the packets that are due.
const pacerTick = 5 * time.Millisecond

// Payload types that tell a sink's departures apart.
const (
	soundType   = 111
	pictureType = 96
)

// run sends until the context ends. Publishers begin at different phases, so that their pictures do not all leave at once.
func (p *publisher) run(ctx context.Context, phase time.Duration) error {
	if runner.Sleep(ctx, phase) != nil {
		return nil
	}
	failed := make(chan error, 2)
	running := 0
	if out := p.seat.Sound(); out != nil {
		running++
		go func() { failed <- p.sound(ctx, out) }() // awaited below
	}
	if out := p.seat.Pictures(); out != nil {
		running++
		go func() { failed <- p.pictures(ctx, out) }()
	}
	var err error
	for range running {
		if e := <-failed; e != nil && err == nil {
			err = fmt.Errorf("bench: publish: %w", e)
		}
	}
	return err
}

// every is an interval by the publisher's own clock. Were all equal, whose pictures come together would be settled for a whole
// run by when people joined, and with it how long packets take.
func (p *publisher) every(d time.Duration) time.Duration {
	return d + time.Duration(p.drift*float64(d))
}

func (p *publisher) sound(ctx context.Context, out target.Outlet) error {
	if p.load.protected {
		return p.sendEncrypted(ctx, wire.Microphone)
	}
	tick := time.NewTicker(p.every(audioEvery))
	defer tick.Stop()
	seq := uint16(0)
	for n := uint32(0); ; n++ {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
		if p.quiet.Load() {
			continue
		}
		payload := make([]byte, audioPayload)
		payload[0] = 0x78 // RFC 6716 §3.1: CELT, 20 ms
		h := rtp.Header{Version: 2, PayloadType: soundType, SequenceNumber: seq, Timestamp: n * audioClock}
		if err := p.write(ctx, out, 0, &rtp.Packet{Payload: payload, Header: h}); err != nil {
			return err
		}
		seq++
	}
}

func (p *publisher) pictures(ctx context.Context, out target.Outlet) error {
	if p.load.protected {
		return p.sendEncrypted(ctx, wire.Camera)
	}
	frame := p.every(time.Second / time.Duration(p.load.fps))
	tick := time.NewTicker(frame)
	defer tick.Stop()
	seqs, key := make([]uint16, p.load.layers()), true
	for n := uint32(0); ; n++ {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
		if p.quiet.Load() {
			continue
		}
		select {
		case <-out.KeyFrames():
			key = true
		default:
		}
		start, left := time.Now(), frame/2 // for pacing
		for layer := range seqs {
			packets, size := p.load.cut(p.load.layer(int(p.rate.Load()), layer), n)
			size = p.load.varySize(size)
			gap := left / time.Duration(packets*(len(seqs)-layer))
			for i := range packets {
				if p.load.paced && (i > 0 || layer > 0) {
					left -= gap
					if wait := (frame/2 - left).Truncate(pacerTick) - time.Since(start); wait > 0 && runner.Sleep(ctx, wait) != nil {
						return nil
					}
				}
				payload := make([]byte, size)
				describe(payload, i == 0, key)
				h := rtp.Header{
					Version: 2, PayloadType: pictureType, Marker: i == packets-1, SequenceNumber: seqs[layer],
					Timestamp: uint32(uint64(n) * videoClock * uint64(frame) / uint64(time.Second)),
				}
				if err := p.write(ctx, out, layer, &rtp.Packet{Payload: payload, Header: h}); err != nil {
					return err
				}
				seqs[layer]++
			}
		}
		key = false
	}
}

func (p *publisher) write(ctx context.Context, out target.Outlet, layer int, packet *rtp.Packet) error {
	number := p.left.number()
	putStamp(packet.Payload, time.Now(), number, uint8(layer))
	if err := out.WriteLayer(layer, packet); err != nil {
		if ctx.Err() != nil {
			return nil
		}
		return err
	}
	// pion writes at once, in this goroutine, and no other writes this payload type.
	p.left.left(number, p.seat.Sending().Departure(packet.PayloadType))
	p.sent.Add(1)
	return nil
}
