package prompt

import (
	"embed"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"

	"github.com/thesyncim/gopus/container/ogg"

	"github.com/sotto-edge/sotto/internal/media/codec"
)

//go:embed audio
var embedded embed.FS

// loadBuiltin returns a built-in prompt. A test decodes all of them, so it cannot fail.
func loadBuiltin(language string, name Name) Audio {
	switch name {
	case EntryTone:
		return synthesizeChime(587, 880)
	case ExitTone:
		return synthesizeChime(784, 523)
	}
	samples, err := decodeOpus("audio/" + language + "/" + string(name) + ".opus")
	if err != nil {
		panic(fmt.Errorf("prompt: decode %s/%s: %w", language, name, err))
	}
	return Audio{Rate: codec.Wideband, Samples: samples}
}

func decodeOpus(path string) (samples []int16, err error) {
	file, err := embedded.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	reader, err := ogg.NewReader(file)
	if err != nil {
		return nil, err
	}
	decoder, err := codec.NewDecoder(codec.Opus, codec.Wideband)
	for err == nil {
		var packet []byte
		if packet, _, err = reader.ReadPacket(); err == nil {
			start := len(samples)
			samples = append(samples, make([]int16, decoder.CountSamples(packet))...)
			err = decoder.Decode(samples[start:], packet)
		}
	}
	if !errors.Is(err, io.EOF) {
		return nil, err
	}
	return slices.Clone(samples), nil // without spare capacity
}

// synthesizeChime returns notes of 150 ms that fade out.
func synthesizeChime(notesHz ...float64) Audio {
	const length, attack = codec.Wideband * 150 / 1000, codec.Wideband * 5 / 1000
	a := Audio{Rate: codec.Wideband}
	for _, hertz := range notesHz {
		for i := range length {
			envelope := min(float64(i)/attack, 1-float64(i)/length)
			a.Samples = append(a.Samples, int16(4000*envelope*math.Sin(2*math.Pi*hertz*float64(i)/codec.Wideband)))
		}
	}
	return a
}
