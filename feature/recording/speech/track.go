package speech

import (
	"errors"
	"fmt"

	"github.com/thesyncim/gopus"
)

const (
	ticksPerSample   = 48000 / SampleRate      // RFC 7587 §4.1
	maxPacketSamples = SampleRate * 120 / 1000 // RFC 6716 §3.2.5
	maxPacketBytes   = 1500
	// maxDTXBytes is the size up to which a packet has no audio.
	maxDTXBytes = 2
	// maxConcealedSamples separates packet loss from discontinuous transmission.
	maxConcealedSamples = 3 * windowSamples
	// maxLateSamples separates a reordered packet from a jump of the timestamps.
	maxLateSamples = SampleRate
)

var silence [pauseWindows * windowSamples]int16

// Track finds the speech in one RTP stream of Opus. It is not safe for concurrent use.
type Track struct {
	decoder   *gopus.Decoder
	segmenter segmenter
	started   bool
	expected  uint32 // RTP timestamp
	pcm       [maxPacketSamples]int16
}

// NewTrack returns a Track whose methods call emit with each segment.
func NewTrack(emit func(Segment)) (*Track, error) {
	decoder, err := gopus.NewDecoder(gopus.DecoderConfig{SampleRate: SampleRate, Channels: 1, MaxPacketBytes: maxPacketBytes, MaxPacketSamples: maxPacketSamples})
	if err != nil {
		return nil, fmt.Errorf("create an Opus decoder: %w", err)
	}
	return &Track{decoder: decoder, segmenter: segmenter{emit: emit}}, nil
}

// AddPacket decodes a packet. It skips a late one, and conceals those that are missing.
func (t *Track) AddPacket(timestamp uint32, packet []byte) (err error) {
	defer func() {
		if recover() != nil { // any participant can send any bytes
			t.decoder.Reset()
			err = errors.New("decode Opus: the decoder panicked")
		}
	}()
	// In a pause, DTX sends packets without audio and single frames of background noise. They are too
	// few for a noise floor, and would pass for speech. The first frame of a talkspurt is kept as lead.
	measure := len(packet) > maxDTXBytes
	switch gap := int(int32(timestamp-t.expected)) / ticksPerSample; {
	case len(packet) == 0:
		return errors.New("decode Opus: the packet is empty")
	case !t.started || gap < -maxLateSamples:
	case gap <= -windowSamples:
		return nil
	case gap > maxConcealedSamples:
		t.segmenter.addSamples(silence[:min(gap, len(silence))], false)
		measure = false
	default:
		for range gap / windowSamples {
			_, _ = t.decodePacket(nil, t.pcm[:windowSamples], true) // a short gap can also be left out
		}
	}
	samples, err := t.decodePacket(packet, t.pcm[:], measure)
	t.started, t.expected = true, timestamp+uint32(samples*ticksPerSample)
	return err
}

func (t *Track) decodePacket(packet []byte, pcm []int16, measure bool) (int, error) {
	samples, err := t.decoder.DecodeInt16(packet, pcm)
	if err != nil {
		return 0, fmt.Errorf("decode Opus: %w", err)
	}
	t.segmenter.addSamples(pcm[:samples], measure)
	return samples, nil
}

// Flush ends the open segment. Call it when packets have stopped.
func (t *Track) Flush() { t.segmenter.flush() }

// Reset is Flush, after which no segment contains any of the earlier audio.
func (t *Track) Reset() {
	t.Flush()
	t.decoder.Reset()
	t.segmenter, t.started = segmenter{emit: t.segmenter.emit}, false
}
