package compose

import (
	"context"
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/sfu/record"
)

// TrackError is the warning that the output lacks some of a track.
type TrackError struct {
	Track *record.TrackEntry
	error
}

// player decodes one clip. Its decoder starts when it is first needed.
type player struct {
	*clip
	playback *playback
	opened   bool
	decoder  *decoder // nil before the start and after the end

	consumed int           // samples
	frame    *frame        // the current one
	nextAt   time.Duration // timestamp of the next frame
}

// open starts the decoder once, and reports whether it runs.
func (p *player) open(ctx context.Context) bool {
	if p.opened {
		return p.decoder != nil
	}
	p.opened = true
	input, err := p.clip.open(p.file)
	if err == nil {
		defer input.Close()
		if p.track.Kind == "audio" {
			p.decoder, err = p.playback.ffmpeg.decodeAudio(ctx, input, "ogg")
		} else if p.decoder, err = p.playback.ffmpeg.decodeVideo(ctx, input, "matroska", p.selectSize()); err == nil {
			p.readTimestamp()
		}
	}
	if err != nil {
		p.playback.warn(&TrackError{p.track, fmt.Errorf("%q was left out: %w", p.file.Name, err)})
	}
	return p.decoder != nil
}

// selectSize returns the size to decode at. The manifest has that of the first frame, which is not
// the largest if a screen is resized or a file holds several layers.
func (p *player) selectSize() size {
	s := size{p.file.Width, p.file.Height}
	if s.width < 2 || s.height < 2 || s.width > 1<<16 || s.height > 1<<16 {
		return outputSize
	}
	if largest := s.fit(outputSize); largest.width < s.width || p.track.Source == "screen" || len(p.track.Layers) > len(p.track.Files) {
		return largest
	}
	return size{s.width &^ 1, s.height &^ 1}
}

func (p *player) close() {
	if p.decoder == nil {
		return
	}
	if err := p.decoder.close(); err != nil {
		p.playback.warn(&TrackError{p.track, fmt.Errorf("%q is incomplete: %w", p.file.Name, err)})
	}
	p.decoder = nil
}

func (p *player) readTimestamp() {
	var ok bool
	if p.nextAt, ok = p.decoder.readTimestamp(); !ok {
		p.close()
	}
}

// seekFrame returns the frame that is nearest to now. It stays through a gap.
func (p *player) seekFrame(ctx context.Context, now time.Duration) *frame {
	for p.open(ctx) && p.nextAt <= p.position(now+tickDuration/2) {
		var ok bool
		if p.frame, ok = p.decoder.readFrame(p.frame); ok {
			p.playback.decoded = true
			p.readTimestamp()
		} else {
			p.frame = nil
			p.close()
		}
	}
	return p.frame
}

// mixAudio adds the tick that begins at now. It repeats or drops single samples to follow the
// sender's clock drift.
func (p *player) mixAudio(ctx context.Context, now time.Duration, mix *mixer) {
	toSamples := func(t time.Duration) int { return int(p.position(t).Microseconds() * sampleRate / 1e6) }
	from, to := toSamples(now), toSamples(now+tickDuration)
	for p.open(ctx) && p.consumed < from && !p.decoder.ended { // the file began before the recording
		p.consumed += len(p.decoder.readSamples(min(from-p.consumed, sampleRate))) / channels
	}
	if p.decoder == nil || to <= p.consumed {
		return
	}
	first := p.consumed
	decoded := p.decoder.readSamples(to - first)
	p.consumed, p.playback.decoded = to, p.playback.decoded || len(decoded) > 0
	if p.decoder.ended {
		p.close()
	}
	var samples [tickSamples * channels]int16
	for i := range tickSamples {
		if at := (from + i*(to-from)/tickSamples - first) * channels; at >= 0 && at < len(decoded) {
			copy(samples[i*channels:], decoded[at:at+channels])
		}
	}
	participant := ""
	if p.track.Source == "microphone" {
		participant = p.track.Participant
	}
	mix.add(samples[:], participant)
}
