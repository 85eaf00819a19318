package client

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pion/rtp"

	"github.com/sotto-edge/sotto/client/internal/e2ee"
	"github.com/sotto-edge/sotto/client/internal/packetizer"
	irtp "github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/media/rtpframe"
	"github.com/sotto-edge/sotto/perc/frame"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	keyFrameRequestInterval = 500 * time.Millisecond
	maxLayers               = 3
)

// Frame is one encoded frame of a Stream.
type Frame struct {
	// Data is an Opus packet, a VP8 frame, one spatial layer of a VP9 frame, an H.264 access unit in
	// Annex B format, or AV1 OBUs in the low-overhead format.
	Data  []byte
	Codec frame.Codec
	// Timestamp is the RTP timestamp. Like KeyFrame, it is not authenticated end to end.
	Timestamp uint32
	KeyFrame  bool
	// Encrypted reports that the frame was encrypted and authenticated end to end. Participant and
	// Source then come from its key, and otherwise from the server.
	Encrypted   bool
	Participant string
	Source      wire.Source
}

// frameReader is the state of Stream.ReadFrame.
type frameReader struct {
	rejected atomic.Int64

	mu           sync.Mutex
	assembler    rtpframe.Assembler
	assembled    []rtpframe.Frame
	decryptor    *e2ee.Decryptor // nil without Config.E2EE
	decodable    bool            // no video was dropped since the last key frame
	keyRequested time.Time
}

// ReadFrame returns the next whole frame, or io.EOF once the stream has ended. It consumes Packets,
// so use only one of the two. An encrypting client decrypts the frame, and skips any that is not
// authentic or arrives a second time.
//
// Video starts with a key frame. A missing packet is waited for up to 500 ms; after a loss,
// ReadFrame requests a key frame and skips to it. Audio is returned as it arrives.
func (s *Stream) ReadFrame(ctx context.Context) (Frame, error) {
	r := s.frames
	r.mu.Lock()
	defer r.mu.Unlock()
	for {
		for len(r.assembled) > 0 {
			next := r.assembled[0]
			r.assembled = r.assembled[1:]
			if f, ok := s.acceptFrame(next); ok {
				return f, nil
			}
		}
		if err := s.assembleFrames(ctx); err != nil {
			return Frame{}, err
		}
	}
}

// Rejected returns the number of frames that ReadFrame skipped because they could not be decrypted
// or arrived a second time.
func (s *Stream) Rejected() int64 { return s.frames.rejected.Load() }

// assembleFrames waits for one packet, or until a missing one is overdue.
func (s *Stream) assembleFrames(ctx context.Context) error {
	r := s.frames
	var overdue <-chan time.Time
	if len(s.packets.ch) == 0 { // the missing packet may be queued
		if deadline := r.assembler.Deadline(); !deadline.IsZero() {
			overdue = time.After(time.Until(deadline))
		}
	}
	select {
	case <-ctx.Done():
		return ctx.Err()
	case now := <-overdue:
		r.assembled = r.assembler.Flush(r.assembled, now)
	case p, open := <-s.packets.ch:
		if !open {
			return io.EOF
		}
		r.assembled = r.assembler.Add(r.assembled, rtpframe.Packet{
			Codec: irtp.CodecByPayloadType(p.PayloadType), SequenceNumber: p.SequenceNumber, Timestamp: p.Timestamp, Marker: p.Marker,
			Payload: p.Payload, Arrived: p.Arrived,
		})
	}
	if len(r.assembled) == 0 && r.assembler.Lost() {
		s.requestKeyFrameSoon()
	}
	return nil
}

func (s *Stream) acceptFrame(in rtpframe.Frame) (Frame, bool) {
	r := s.frames
	data, origin, encrypted := in.Data, e2ee.Origin{Participant: s.Participant, Source: s.Track.Source}, false
	if owner := s.slot.m.session; owner.encryption != nil {
		if r.decryptor == nil {
			origin.Participant = cmp.Or(owner.room.publisherOf(s.Track.ID), s.Participant) // as the roster shows it
			r.decryptor = e2ee.NewDecryptor(owner.encryption.group, origin, owner.link.isConnected)
		}
		data, origin, encrypted = r.decryptor.Decrypt(e2ee.Input{
			Codec: in.Codec, Data: in.Data, KeyFrame: in.KeyFrame, Redundant: in.Redundant, Arrived: in.Arrived,
		})
	}
	usable := len(data) > 0
	if !usable {
		r.rejected.Add(1)
	}
	if in.Codec != frame.Opus {
		usable = usable && (in.KeyFrame || r.decodable && !in.AfterLoss)
		if r.decodable = usable; !usable {
			s.requestKeyFrameSoon()
		}
	}
	return Frame{
		Data: data, Codec: in.Codec, Timestamp: in.Timestamp, KeyFrame: in.KeyFrame, Encrypted: encrypted, Participant: origin.Participant, Source: origin.Source,
	}, usable
}

func (s *Stream) requestKeyFrameSoon() {
	if time.Since(s.frames.keyRequested) < keyFrameRequestInterval {
		return
	}
	s.frames.keyRequested = time.Now()
	if err := s.RequestKeyFrame(); err != nil {
		s.slot.m.session.log.Debug("client: key frame request failed", slog.Any("error", err))
	}
}

// frameWriter is the state of LocalTrack.WriteLayerFrame.
type frameWriter struct {
	encrypts atomic.Bool // encryptor is set

	mu          sync.Mutex
	encryptor   *e2ee.Encryptor // of the current session; nil unless the client encrypts the track
	overhead    uint16          // bytes that PERC adds to each packet
	packetizers [maxLayers]*packetizer.Packetizer
	dropped     bool // the previous frame, for lack of a key
	encrypted   bool // the previous frame
}

// WriteFrame packetizes and sends one encoded frame with the given duration, in a format that
// Frame.Data lists, and encrypts it unless the client has joined in plaintext. While the client has no
// key to send with, frames are dropped without an error; while it awaits consent, with ErrNoConsent.
// KeyFrames signals afterwards, and when the client starts to send plaintext.
func (t *LocalTrack) WriteFrame(frame []byte, lasts time.Duration) error {
	return t.WriteLayerFrame(0, frame, lasts)
}

// WriteLayerFrame is WriteFrame for a simulcast layer, where 0 is the lowest.
func (t *LocalTrack) WriteLayerFrame(layer int, data []byte, duration time.Duration) error {
	if layer < 0 || layer >= maxLayers {
		return fmt.Errorf("client: layer %d is out of range", layer)
	}
	packets, err := t.packetizeFrame(layer, data, duration)
	if err != nil {
		return fmt.Errorf("client: %s: %w", t.source, err)
	}
	for _, p := range packets {
		if err := t.writePacket(layer, p); err != nil {
			return err
		}
	}
	return nil
}

func (t *LocalTrack) packetizeFrame(layer int, data []byte, duration time.Duration) (_ []*rtp.Packet, err error) {
	w := &t.frames
	w.mu.Lock()
	defer w.mu.Unlock()
	sent, codec := data, t.codec
	if w.encryptor != nil && len(data) > 0 {
		if sent, err = w.encryptor.Encrypt(codec, data); err != nil {
			return nil, err
		}
		// A receiver without keys may have taken ciphertext for a key frame, and would never ask for another.
		plaintext := bytes.Equal(sent, data)
		if (w.dropped && sent != nil || w.encrypted && plaintext) && codec != frame.Opus {
			t.signalKeyFrame()
		}
		w.dropped, w.encrypted = sent == nil, sent != nil && !plaintext
	}
	if w.packetizers[layer] == nil {
		w.packetizers[layer] = packetizer.New(codec, w.overhead)
	}
	packets := w.packetizers[layer].Packetize(data, sent, uint32(duration.Seconds()*float64(codec.ClockRate())+0.5)) // a dropped frame advances the clock too
	if w.encryptor != nil && len(data) > 0 && sent == nil && w.encryptor.AwaitsConsent() {
		return nil, ErrNoConsent
	}
	return packets, nil
}
