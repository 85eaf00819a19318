package client

import (
	"fmt"
	"time"

	"github.com/pion/rtp"

	irtp "github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/perc/frame"
)

// AudioFrame is one Opus packet with its audio level.
type AudioFrame struct {
	Data     []byte
	Duration time.Duration
	// Gap is the time between the end of the previous frame and the start of this one, for a sender
	// that skips silence.
	Gap time.Duration
	// Level is in -dBov, from 0 (loudest) to 127 (silence). Voice reports speech (RFC 6464 §3).
	// Neither is encrypted end to end.
	Level uint8
	Voice bool
}

// WriteAudioFrame is LocalTrack.WriteFrame with an audio level. The server ranks speakers by their
// levels, and forwards a track without levels only while it has slots to spare. It returns ErrClosed
// once the track is unpublished or the client has ended.
func WriteAudioFrame(t *LocalTrack, f AudioFrame) error {
	if t.ended.Load() {
		return ErrClosed
	}
	if t.codec != frame.Opus {
		return fmt.Errorf("client: %s is not an audio track", t.source)
	}
	if f.Gap > 0 {
		if err := t.WriteFrame(nil, f.Gap); err != nil {
			return err
		}
	}
	packets, err := t.packetizeFrame(0, f.Data, f.Duration)
	if err != nil {
		return fmt.Errorf("client: %s: %w", t.source, err)
	}
	level, err := rtp.AudioLevelExtension{Level: f.Level, Voice: f.Voice}.Marshal()
	if err != nil {
		return fmt.Errorf("client: %s: %w", t.source, err)
	}
	for _, p := range packets {
		p.Marker = f.Gap > 0 // RFC 3551 §4.1
		if id := t.ExtensionID(irtp.URIAudioLevel); id != 0 {
			if err := p.SetExtension(id, level); err != nil {
				return fmt.Errorf("client: %s: %w", t.source, err)
			}
		}
		if err := t.writePacket(0, p); err != nil {
			return err
		}
	}
	return nil
}
