package sfu_test

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestUnknownTrailerField(t *testing.T) {
	for _, required := range []bool{false, true} {
		t.Run(fmt.Sprint(required), func(t *testing.T) {
			f, g := start(t, inCluster(t)), start(t, inCluster(t))
			f.join("a", mic).answer(1, func(a *sfu.Answer) { a.Sections[1].Extensions = nil }) // sets the known field
			must.Succeed(t, f.node.Conference("room").SetStandbys(f.ctx, []sfu.StandbyNode{g.asStandby("standby"), {ID: "next"}}))
			var h sfu.Handover
			sfu.WithTrailerField(required, func() { h = f.export(sfu.Copy) })
			if required {
				if _, err := g.node.Import(g.ctx, h); !errors.Is(err, sfu.ErrState) || !strings.Contains(err.Error(), "required field 1000") {
					t.Errorf("import: %v", err)
				}
				sfu.WithTrailerField(true, func() { must.Succeed(t, sfu.Decode(h.Expose())) })
			} else if len(g.takeOver(h)) != 1 || !sfu.LacksAudioFeedback(t, g.export(sfu.Copy))[0] {
				t.Error("the takeover lost the endpoint, or the known field after the unknown one")
			}
			for end := range h.Expose() {
				if sfu.Decode(h.Expose()[:end]) == nil {
					t.Errorf("the first %d bytes are accepted", end)
				}
			}
		})
	}
}

func TestReleasedLayoutIsUnchanged(t *testing.T) {
	for name, want := range readGoldenHandovers(t) {
		if !bytes.Equal(must.Get(sfu.Reencode(want))(t), want) {
			t.Errorf("%s is written differently", name)
		}
	}
}
