package codec

import (
	"errors"
	"fmt"
)

var errPayloadSize = errors.New("codec: payload is empty or longer than 120 ms")

// Encoder encodes one stream.
type Encoder interface {
	// Encode appends the payload for one frame of 20 or 10 ms to dst.
	Encode(dst []byte, pcm []int16) ([]byte, error)
}

// Decoder decodes one stream.
type Decoder interface {
	// CountSamples returns the length of a payload's audio, or 0 if the payload is empty, invalid or
	// longer than 120 ms.
	CountSamples(payload []byte) int
	// Decode writes a payload's audio to pcm, whose length must be CountSamples(payload).
	Decode(pcm []int16, payload []byte) error
	// Conceal fills pcm, of at most 20 ms, in place of lost audio. next is the payload that directly
	// follows pcm, or nil; Opus recovers audio from its in-band FEC.
	Conceal(pcm []int16, next []byte)
}

// NewEncoder returns an encoder for PCM at sampleRate, which is Narrowband or Wideband.
func NewEncoder(c Codec, sampleRate int) (Encoder, error) {
	if err := checkSampleRate(sampleRate); err != nil {
		return nil, err
	}
	if c == Opus {
		return newOpusEncoder(sampleRate)
	}
	e := &waveformEncoder{}
	switch c {
	case PCMU:
		e.encode = appendPCMU
	case PCMA:
		e.encode = appendPCMA
	case G722:
		e.encode = newG722().encode
	default:
		return nil, fmt.Errorf("codec: unknown codec %q", c)
	}
	if sampleRate != c.SampleRate() {
		e.converter = NewRateConverter(sampleRate)
	}
	return e, nil
}

// NewDecoder returns a decoder that produces PCM at sampleRate, which is Narrowband or Wideband.
func NewDecoder(c Codec, sampleRate int) (Decoder, error) {
	if err := checkSampleRate(sampleRate); err != nil {
		return nil, err
	}
	if c == Opus {
		return newOpusDecoder(sampleRate)
	}
	d := &waveformDecoder{samplesPerByte: sampleRate / Narrowband, concealer: newConcealer(sampleRate)}
	switch c {
	case PCMU:
		d.decode = func(pcm []int16, payload []byte) { expandG711(&pcmuSamples, pcm, payload) }
	case PCMA:
		d.decode = func(pcm []int16, payload []byte) { expandG711(&pcmaSamples, pcm, payload) }
	case G722:
		d.decode = newG722().decode
	default:
		return nil, fmt.Errorf("codec: unknown codec %q", c)
	}
	if sampleRate != c.SampleRate() {
		d.converter = NewRateConverter(c.SampleRate())
		d.native = make([]int16, MaxPacketSamples)
	}
	return d, nil
}

func checkSampleRate(rate int) error {
	if rate != Narrowband && rate != Wideband {
		return fmt.Errorf("codec: unsupported sample rate %d Hz", rate)
	}
	return nil
}

// waveformEncoder encodes G.711 or G.722.
type waveformEncoder struct {
	encode    func(dst []byte, pcm []int16) []byte
	converter *RateConverter // nil at the codec's own rate
}

func (e *waveformEncoder) Encode(dst []byte, pcm []int16) ([]byte, error) {
	if e.converter != nil {
		pcm = e.converter.Convert(pcm)
	}
	return e.encode(dst, pcm), nil
}

// waveformDecoder decodes G.711 or G.722, both of which have 8000 bytes per second.
type waveformDecoder struct {
	decode         func(pcm []int16, payload []byte)
	samplesPerByte int
	concealer      *concealer
	converter      *RateConverter // nil at the codec's own rate
	native         []int16        // input of converter
}

func (d *waveformDecoder) CountSamples(payload []byte) int {
	if len(payload) > MaxPacketSamples/2 {
		return 0
	}
	return len(payload) * d.samplesPerByte
}

func (d *waveformDecoder) Decode(pcm []int16, payload []byte) error {
	if len(pcm) == 0 || len(pcm) != d.CountSamples(payload) {
		return errPayloadSize
	}
	if d.converter == nil {
		d.decode(pcm, payload)
	} else {
		native := d.native[:len(payload)*2/d.samplesPerByte]
		d.decode(native, payload)
		copy(pcm, d.converter.Convert(native))
	}
	d.concealer.record(pcm)
	return nil
}

func (d *waveformDecoder) Conceal(pcm []int16, _ []byte) { d.concealer.conceal(pcm) }
