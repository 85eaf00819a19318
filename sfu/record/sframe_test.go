package record

import (
	"math/rand/v2"
	"testing"

	"github.com/sotto-edge/sotto/internal/media/rtp"
)

// Every Opus packet with the TOC byte 0x78, which browsers send for speech, parses as an SFrame header.
func TestOpusIsNotMistakenForSFrame(t *testing.T) {
	var d sframeDetector
	random, passed := rand.New(rand.NewPCG(1, 2)), 0
	count := func(p *packet) {
		if p.encrypted || p.number != int64(passed) {
			t.Fatalf("packet %d at index %d: encrypted %t", p.number, passed, p.encrypted)
		}
		passed++
	}
	const packets = 50 * 3600
	data := make([]byte, 60)
	for i := range packets {
		data[0], data[1] = 0x78, byte(0x80+random.IntN(16))
		d.push(&packet{codec: rtp.Opus, number: int64(i), ts: uint32(960 * i), data: data, to: len(data)}, count)
	}
	if d.flush(count); passed != packets {
		t.Errorf("%d of %d packets were passed on", passed, packets)
	}
}
