package codec

import (
	"errors"
	"fmt"
	"slices"

	"github.com/thesyncim/gopus"
)

const (
	// maxOpusFrameBytes bounds one encoded frame, far above the bitrates in use.
	maxOpusFrameBytes = 400
	// maxOpusPacketBytes bounds a received packet.
	maxOpusPacketBytes = 1500
	// opusComplexity is the highest without delayed-decision quantization, which takes a third more time.
	opusComplexity = 1
	// opusSettleFrames is the number of silent frames after which the encoder's output is silent too.
	opusSettleFrames = 10
)

// opusEncoder repeats its last payload while the input is digital silence, which saves nearly all
// of the CPU time of a call in a quiet meeting.
type opusEncoder struct {
	encoder      *gopus.Encoder
	payload      []byte
	silentFrames int
	economy      bool
}

func newOpusEncoder(sampleRate int) (Encoder, error) {
	e, err := gopus.NewEncoder(gopus.EncoderConfig{SampleRate: sampleRate, Channels: 1, Application: gopus.ApplicationVoIP})
	if err == nil {
		err = errors.Join(
			e.SetFrameSize(sampleRate/FramesPerSecond),
			e.SetBitrate(8000+sampleRate), // 16 or 24 kbit/s (RFC 7587 §3.1.1)
			e.SetComplexity(opusComplexity),
			e.SetSignal(gopus.SignalVoice),
		)
	}
	if err != nil {
		return nil, fmt.Errorf("codec: create Opus encoder: %w", err)
	}
	return &opusEncoder{encoder: e, payload: make([]byte, 0, maxOpusFrameBytes)}, nil
}

// SetEconomy switches an Opus encoder to CELT at the lowest complexity (RFC 6716 §4.3), or back. That
// takes under half of the CPU time, and codes speech less well. Other encoders do not change.
func SetEconomy(encoder Encoder, economy bool) error {
	e, ok := encoder.(*opusEncoder)
	if !ok || e.economy == economy {
		return nil
	}
	mode, complexity := gopus.EncoderModeAuto, opusComplexity
	if e.economy = economy; economy {
		mode, complexity = gopus.EncoderModeCELT, 0
	}
	if err := errors.Join(e.encoder.SetMode(mode), e.encoder.SetComplexity(complexity)); err != nil {
		return fmt.Errorf("codec: set Opus mode: %w", err)
	}
	return nil
}

func (e *opusEncoder) Encode(dst []byte, pcm []int16) ([]byte, error) {
	if len(pcm) != e.encoder.FrameSize() || slices.ContainsFunc(pcm, func(sample int16) bool { return sample != 0 }) {
		e.silentFrames = 0
	} else if e.silentFrames == opusSettleFrames {
		return append(dst, e.payload...), nil
	} else {
		e.silentFrames++
	}
	if len(pcm) != e.encoder.FrameSize() {
		if err := e.encoder.SetFrameSize(len(pcm)); err != nil {
			return dst, fmt.Errorf("codec: encode Opus: %w", err)
		}
	}
	n, err := e.encoder.EncodeInt16(pcm, e.payload[:maxOpusFrameBytes])
	if err != nil {
		e.silentFrames = 0
		return dst, fmt.Errorf("codec: encode Opus: %w", err)
	}
	e.payload = e.payload[:n]
	return append(dst, e.payload...), nil
}

// opusDecoder decodes directly at the output rate and downmixes stereo.
type opusDecoder struct {
	decoder    *gopus.Decoder
	sampleRate int
	concealed  [MaxFrameSamples]float32
}

func newOpusDecoder(sampleRate int) (Decoder, error) {
	d, err := gopus.NewDecoder(gopus.DecoderConfig{
		SampleRate: sampleRate, Channels: 1, MaxPacketBytes: maxOpusPacketBytes, MaxPacketSamples: MaxPacketSamples * sampleRate / Wideband,
	})
	if err != nil {
		return nil, fmt.Errorf("codec: create Opus decoder: %w", err)
	}
	return &opusDecoder{decoder: d, sampleRate: sampleRate}, nil
}

// CountSamples reads the TOC byte and the frame count (RFC 6716 §3.1).
func (d *opusDecoder) CountSamples(payload []byte) int {
	if len(payload) == 0 || len(payload) > maxOpusPacketBytes {
		return 0
	}
	frames := 2
	switch payload[0] & 3 {
	case 0:
		frames = 1
	case 3:
		if len(payload) < 2 {
			return 0
		}
		frames = int(payload[1] & 0x3f)
	}
	samples := frames * gopus.ParseTOC(payload[0]).FrameSize
	if samples > MaxPacketSamples*Opus.ClockRate()/Wideband {
		return 0
	}
	return samples * d.sampleRate / Opus.ClockRate()
}

func (d *opusDecoder) Decode(pcm []int16, payload []byte) (err error) {
	if len(pcm) == 0 || len(pcm) != d.CountSamples(payload) {
		return errPayloadSize
	}
	defer d.recoverPanic(&err)
	if _, err := d.decoder.DecodeInt16(payload, pcm); err != nil {
		return fmt.Errorf("codec: decode Opus: %w", err)
	}
	return nil
}

func (d *opusDecoder) Conceal(pcm []int16, next []byte) {
	clear(pcm)
	var err error
	defer d.recoverPanic(&err)
	step := d.sampleRate / 400 // Opus conceals in multiples of 2.5 ms
	concealed := d.concealed[:(len(pcm)+step-1)/step*step]
	n, err := d.decoder.DecodeWithFEC(next, concealed, next != nil)
	if err != nil {
		return
	}
	for i := range min(n, len(pcm)) {
		pcm[i] = saturate(int32(concealed[i] * 32768))
	}
}

// recoverPanic turns a decoder's panic into an error. The decoder parses payloads from untrusted
// peers on a goroutine that serves many calls.
func (d *opusDecoder) recoverPanic(err *error) {
	if cause := recover(); cause != nil {
		d.decoder.Reset()
		*err = fmt.Errorf("codec: Opus decoder panicked: %v", cause)
	}
}
