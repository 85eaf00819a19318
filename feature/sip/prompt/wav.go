package prompt

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"github.com/sotto-edge/sotto/internal/media/codec"
)

// Limits of a WAV file.
const (
	maxSeconds       = 60
	minRate, maxRate = 8000, 192000
	maxChannels      = 8
)

// Format tags (RFC 2361, appendix A).
const (
	formatPCM        = 1
	formatFloat      = 3
	formatALaw       = 6
	formatMuLaw      = 7
	formatExtensible = 0xfffe
)

var le = binary.LittleEndian

// ParseWAV decodes a WAV file of at most 60 seconds and mixes its channels down to one. It accepts
// integer PCM of 8 to 32 bits, floating point, A-law and µ-law, at 8 to 192 kHz.
func ParseWAV(data []byte) (Audio, error) {
	if len(data) < 12 || string(data[:4]) != "RIFF" && string(data[:4]) != "RF64" || string(data[8:12]) != "WAVE" {
		return Audio{}, errors.New("not a WAV file; export it as WAV with 16-bit PCM")
	}
	var format []byte
	for rest := data[12:]; len(rest) >= 8; {
		id, size, body := string(rest[:4]), uint64(le.Uint32(rest[4:])), rest[8:]
		if id == "data" {
			// A program that writes to a pipe cannot go back to fill in the size.
			if size == 0 || size >= 0x7fff0000 {
				size = uint64(len(body))
			}
			if size > uint64(len(body)) {
				return Audio{}, errors.New("the WAV file is truncated")
			}
			return decodeSamples(format, body[:size])
		}
		if size > uint64(len(body)) {
			break
		}
		if id == "fmt " {
			format = body[:size]
		}
		rest = body[min(size+size%2, uint64(len(body))):]
	}
	return Audio{}, errors.New("the WAV file has no data chunk")
}

func decodeSamples(format, data []byte) (Audio, error) {
	if len(format) < 16 {
		return Audio{}, errors.New("the WAV file has no format chunk before its data")
	}
	tag, channels, rate := le.Uint16(format), int(le.Uint16(format[2:])), int64(le.Uint32(format[4:]))
	width := (int(le.Uint16(format[14:])) + 7) / 8
	if tag == formatExtensible && len(format) >= 26 {
		tag = le.Uint16(format[24:])
	}
	decode := sampleDecoder(tag, width)
	switch {
	case decode == nil:
		return Audio{}, fmt.Errorf("unsupported WAV encoding %#x; export it as 16-bit PCM", tag)
	case channels < 1 || channels > maxChannels:
		return Audio{}, fmt.Errorf("the WAV file has %d channels; the limit is %d", channels, maxChannels)
	case rate < minRate || rate > maxRate:
		return Audio{}, fmt.Errorf("the sample rate is %d Hz; it must be %d to %d", rate, minRate, maxRate)
	}
	count := len(data) / (width * channels)
	if count == 0 {
		return Audio{}, errors.New("the WAV file has no samples")
	}
	if int64(count) > maxSeconds*rate {
		return Audio{}, fmt.Errorf("the WAV file is longer than %d seconds", maxSeconds)
	}
	samples := make([]int16, count)
	for i := range samples {
		sum := 0.0
		for range channels {
			sum += decode(data)
			data = data[width:]
		}
		samples[i] = saturate(sum / float64(channels))
	}
	return Audio{Rate: int(rate), Samples: samples}, nil
}

// sampleDecoder returns a function that reads one sample on the scale of int16, or nil if the
// encoding is not supported.
func sampleDecoder(tag uint16, width int) func([]byte) float64 {
	switch {
	case tag == formatPCM && width == 1:
		return func(b []byte) float64 { return (float64(b[0]) - 128) * 256 }
	case tag == formatPCM && width >= 2 && width <= 4:
		return func(b []byte) float64 { return float64(int16(le.Uint16(b[width-2:]))) }
	case tag == formatFloat && width == 4:
		return func(b []byte) float64 { return float64(math.Float32frombits(le.Uint32(b))) * 32768 }
	case tag == formatFloat && width == 8:
		return func(b []byte) float64 { return math.Float64frombits(le.Uint64(b)) * 32768 }
	case tag == formatMuLaw && width == 1:
		return func(b []byte) float64 { return float64(codec.DecodePCMU(b[0])) }
	case tag == formatALaw && width == 1:
		return func(b []byte) float64 { return float64(codec.DecodePCMA(b[0])) }
	}
	return nil
}

func saturate(sample float64) int16 {
	if math.IsNaN(sample) {
		return 0
	}
	return int16(math.Round(max(math.MinInt16, min(math.MaxInt16, sample))))
}
