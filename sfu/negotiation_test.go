package sfu

import (
	"errors"
	"fmt"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestNegotiation(t *testing.T) {
	var n negotiation
	var answer Answer
	first, second := &publication{id: "first", source: Camera, codecs: videoCodecs}, &publication{id: "second", source: Camera, codecs: videoCodecs}
	apply := func(number, wantStarted int) {
		g := must.Get(n.checkAnswer(number, &answer))(t)
		if n.applyAnswer(g); len(g.publications) != wantStarted {
			t.Errorf("answer %d starts %d tracks", number, len(g.publications))
		}
	}
	refuse := func(number int, a Answer, want error) {
		if _, err := n.checkAnswer(number, &a); !errors.Is(err, want) {
			t.Errorf("answer %d: %v, want %v", number, err, want)
		}
	}
	for _, step := range []struct {
		name  string
		input func()
		offer string
	}{
		{"answer without an offer", func() { refuse(0, answer, ErrStaleOffer) }, ""},
		{"publish", func() { must.Succeed(t, n.assignSection(first)) }, "1 restart=false 0:recvonly:first"},
		{"replace before the answer", func() { n.releaseSection(first); must.Succeed(t, n.assignSection(second)) }, ""},
		{"restart before the answer", n.requestICERestart, ""},
		{"answer without m-sections", func() { refuse(1, Answer{SetupActive: true}, ErrBadAnswer) }, ""},
		{"answer for the replaced track", func() { apply(1, 0) }, "2 restart=true 0:recvonly:second"},
		{"repeated answer", func() { refuse(1, answer, ErrStaleOffer) }, ""},
		{"answer", func() { apply(2, 1) }, ""},
		{"unpublish", func() { n.releaseSection(second) }, "3 restart=false 0:inactive:"},
	} {
		step.input()
		var got string
		if offer, restart := n.createOffer("cname", 0); offer != nil {
			got, answer = fmt.Sprint(offer.Number, " restart=", restart), Answer{SetupActive: true}
			for _, s := range offer.Sections {
				got += fmt.Sprintf(" %s:%s:%s", s.MID, s.Direction, s.Track)
				answer.Sections = append(answer.Sections, AnswerSection{MID: s.MID, Direction: SendOnly, Codecs: s.Codecs})
			}
		}
		if got != step.offer {
			t.Fatalf("%s: offer %q, want %q", step.name, got, step.offer)
		}
	}
}

func TestInactiveSectionKeepsItsRIDs(t *testing.T) {
	for _, simulcast := range []bool{true, false} {
		var n negotiation
		screen := &publication{source: Screen, simulcast: simulcast}
		must.Succeed(t, n.assignSection(screen))
		n.releaseSection(screen)
		if offer, _ := n.createOffer("cname", 0); offer.Sections[0].Direction != Inactive || (len(offer.Sections[0].RIDs) > 0) != simulcast {
			t.Errorf("simulcast %v: %+v", simulcast, offer.Sections[0])
		}
	}
}
