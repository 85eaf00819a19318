package sfu

import (
	"context"
	"time"

	"github.com/pion/rtp/codecs"

	"github.com/sotto-edge/sotto/bench/internal/target"
	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// The start of a frame, as far as the packetizer, the frame encryption and the SFU parse it.
const (
	opusHeader     = "\x78"
	vp8KeyHeader   = "\x10\x02\x00\x9d\x01\x2a\x40\x01\xb4\x00"
	vp8DeltaHeader = "\x11\x02\x00"
)

// sendEncrypted publishes a track with end-to-end encryption. The client encrypts and packetizes
// whole frames, so they are sent as bursts and carry no timestamp that a receiver could read.
func (p *publisher) sendEncrypted(ctx context.Context, source wire.Source) error {
	track := target.Client(p.seat).Local(source)
	interval := audioEvery
	if source == wire.Camera {
		interval = time.Second / time.Duration(p.load.fps)
	}
	interval = p.every(interval)
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for key := true; ; {
		select {
		case <-ctx.Done():
			return nil
		case <-track.KeyFrames():
			key = true
		case <-tick.C:
			if p.quiet.Load() {
				continue
			}
			if err := p.writeFrame(track, source, key, interval); err != nil && ctx.Err() == nil {
				return err
			}
			key = false
		}
	}
}

func (p *publisher) writeFrame(track *client.LocalTrack, source wire.Source, key bool, interval time.Duration) error {
	header, size := opusHeader, audioPayload
	if source == wire.Camera {
		header, size = vp8DeltaHeader, p.load.varySize(p.load.bitrate/8/p.load.fps)
		if key {
			header = vp8KeyHeader
		}
	}
	frame := make([]byte, size)
	copy(frame, header)
	p.sent.Add(uint64((size + maxPayload - 1) / maxPayload)) // an estimate of what the packetizer produces
	return track.WriteFrame(frame, interval)
}

// noteEncrypted tells the receiver's socket of the start of a video frame. The first byte of a VP8
// frame is not encrypted, so a key frame can be recognized.
func (r *receiver) noteEncrypted(p target.Packet) {
	var vp8 codecs.VP8Packet
	if data, err := vp8.Unmarshal(p.Payload); p.PayloadType != soundType && err == nil && vp8.S == 1 && len(data) > 0 {
		r.seat.Receiving().Began(p.SSRC, data[0]&1 == 0, p.Arrived.UnixNano())
	}
}
