package sfu_test

import (
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/sfu"
)

func TestHandoverKeepsDeclinedAudioFeedback(t *testing.T) {
	f, g := pair(t)
	a := f.join("a", mic, camera)
	a.answer(1)

	b := f.join("b", mic, camera)
	offer := b.offer(1)
	b.answer(1, func(answer *sfu.Answer) {
		for i, section := range offer.Sections {
			if section.Kind == sfu.Audio {
				answer.Sections[i].Extensions = slices.DeleteFunc(slices.Clone(section.Extensions), func(x sfu.Extension) bool { return x.URI == rtp.URITransportCC })
			}
		}
	})
	if endpoints := f.handOver(g); len(endpoints) != 2 {
		t.Fatalf("%d endpoints after the takeover", len(endpoints))
	}
	if got := sfu.LacksAudioFeedback(t, g.export(sfu.Copy)); !slices.Equal(got, []bool{false, true}) {
		t.Errorf("declined after the takeover: %v", got)
	}
}
