package sfu_test

import (
	"encoding/binary"
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/internal/rtp"
	"github.com/sotto-edge/sotto/sfu"
)

// Only a conference that needs version 14 is written in it, and it still needs it after a takeover.
func TestHandoverKeepsDeclinedAudioFeedback(t *testing.T) {
	f, g := pair(t)
	expectVersion := func(f *fixture, want uint64) {
		t.Helper()
		if got := binary.BigEndian.Uint64(f.export(sfu.Copy).Expose()); got != want {
			t.Fatalf("version %d, want %d", got, want)
		}
	}
	a := f.join("a", mic, camera)
	a.answer(1)
	expectVersion(f, 12)

	b := f.join("b", mic, camera)
	offer := b.offer(1)
	b.answer(1, func(answer *sfu.Answer) {
		for i, section := range offer.Sections {
			if section.Kind == sfu.Audio {
				answer.Sections[i].Extensions = slices.DeleteFunc(slices.Clone(section.Extensions), func(x sfu.Extension) bool { return x.URI == rtp.URITransportCC })
			}
		}
	})
	expectVersion(f, 14)
	if endpoints := f.handOver(g); len(endpoints) != 2 {
		t.Fatalf("%d endpoints after the takeover", len(endpoints))
	}
	expectVersion(g, 14)
}
