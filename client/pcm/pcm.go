// Package pcm lets a program hear and speak in a meeting without a codec of its own. Audio is mono, at
// [SampleRate], in signed 16-bit samples.
//
// Give each audio stream of a client to [NewReader], and its microphone track to [NewWriter]. Neither
// type is safe for concurrent use.
package pcm

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/internal/media/codec"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// SampleRate is the number of samples in a second.
const SampleRate = 16000

const (
	frameSamples   = SampleRate / codec.FramesPerSecond
	ticksPerSample = 48000 / SampleRate // RFC 7587 §4.1
	// maxJitter is how late a frame may be before the time counts as a pause.
	maxJitter = 100 * time.Millisecond
	// maxConcealed separates packet loss from discontinuous transmission.
	maxConcealed = 3 * frameSamples
	// maxVoiceLevel is the level of the quietest frame that counts as speech, in -dBov.
	maxVoiceLevel = 50
)

// Reader decodes one participant's audio.
type Reader struct {
	readFrame func(context.Context) (client.Frame, error)
	decoder   codec.Decoder
	due       time.Time // of the next frame; zero before the first
	next      uint32    // RTP timestamp after the last frame
	filled    int       // samples of silence since then
}

// NewReader takes over reading an audio stream.
func NewReader(s *client.Stream) (*Reader, error) {
	if s.Track.Kind != wire.KindAudio {
		return nil, fmt.Errorf("pcm: %s is not an audio track", s.Track.Source)
	}
	decoder, err := codec.NewDecoder(codec.Opus, SampleRate)
	return &Reader{readFrame: s.ReadFrame, decoder: decoder}, err
}

// Read returns the next samples, usually 20 ms of them, or io.EOF once the stream has ended. It conceals lost
// packets. While the sender pauses it returns silence in real time, so that a recognizer finds the end of the speech.
func (r *Reader) Read(ctx context.Context) ([]int16, error) {
	for {
		frame, err := r.awaitFrame(ctx)
		if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
			r.due, r.filled = r.due.Add(codec.FrameDuration), r.filled+frameSamples
			return make([]int16, frameSamples), nil
		} else if err != nil {
			return nil, err
		}
		if samples := r.decodeFrame(frame); samples != nil {
			return samples, nil
		}
	}
}

func (r *Reader) awaitFrame(ctx context.Context) (client.Frame, error) {
	if r.due.IsZero() {
		return r.readFrame(ctx)
	}
	// A caller that has been busy must first get the frames that have arrived meanwhile.
	ctx, cancel := context.WithTimeout(ctx, max(time.Until(r.due.Add(maxJitter)), time.Millisecond))
	defer cancel()
	return r.readFrame(ctx)
}

// decodeFrame returns nil for a frame that is invalid, or that a later one has overtaken.
func (r *Reader) decodeFrame(f client.Frame) []int16 {
	length, gap := r.decoder.CountSamples(f.Data), int(int32(f.Timestamp-r.next))/ticksPerSample
	if r.due.IsZero() || gap < -SampleRate {
		gap = 0
	}
	if length == 0 || gap <= -frameSamples/2 {
		return nil
	}
	missing := min(max(gap-r.filled, 0), SampleRate)
	samples := make([]int16, missing+length)
	for at := 0; gap <= maxConcealed && at+frameSamples <= missing; at += frameSamples {
		var following []byte
		if at+frameSamples == missing {
			following = f.Data
		}
		r.decoder.Conceal(samples[at:at+frameSamples], following)
	}
	if r.decoder.Decode(samples[missing:], f.Data) != nil {
		return nil
	}
	r.next, r.filled, r.due = f.Timestamp+uint32(length*ticksPerSample), 0, time.Now().Add(time.Duration(length)*time.Second/SampleRate)
	return samples
}

// Writer encodes and paces a client's audio.
type Writer struct {
	writeFrame func(client.AudioFrame) error
	encoder    codec.Encoder
	pending    []int16   // less than a frame
	due        time.Time // of the next frame
}

// NewWriter takes over writing an audio track.
func NewWriter(t *client.LocalTrack) (*Writer, error) {
	if t == nil || t.Source() != wire.Microphone && t.Source() != wire.ScreenAudio {
		return nil, errors.New("pcm: the client has not published this audio track")
	}
	encoder, err := codec.NewEncoder(codec.Opus, SampleRate)
	return &Writer{writeFrame: func(f client.AudioFrame) error { return client.WriteAudioFrame(t, f) }, encoder: encoder}, err
}

// Write sends samples in real time, so it takes as long as they last. Cancel ctx to stop speaking, which discards
// the rest. Less than 20 ms at the end wait for the next call. A pause between calls is heard as silence.
func (w *Writer) Write(ctx context.Context, samples []int16) error {
	samples, w.pending = append(w.pending, samples...), nil
	for ; len(samples) >= frameSamples; samples = samples[frameSamples:] {
		if !run.Sleep(ctx, time.Until(w.due)) {
			return ctx.Err()
		}
		if err := w.sendFrame(samples[:frameSamples]); err != nil {
			return err
		}
	}
	w.pending = samples
	return nil
}

func (w *Writer) sendFrame(samples []int16) (err error) {
	f := client.AudioFrame{Duration: codec.FrameDuration, Level: codec.MeasureLevel(samples)}
	if w.due.IsZero() {
		w.due = time.Now()
	} else if late := time.Since(w.due); late > maxJitter {
		f.Gap = late.Truncate(codec.FrameDuration)
	}
	w.due, f.Voice = w.due.Add(f.Gap+f.Duration), f.Level <= maxVoiceLevel
	if f.Data, err = w.encoder.Encode(nil, samples); err != nil {
		return err
	}
	return w.writeFrame(f)
}
