package sfu_test

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/internal/lab/must"
	"github.com/sotto-edge/sotto/sfu"
)

func TestUnknownTrailerField(t *testing.T) {
	for _, c := range []struct {
		standby  string
		required bool
		version  byte
	}{{"new", false, 15}, {"new", true, 15}, {"old", false, 14}, {"old", true, 15}} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			g := start(t, inCluster(t))
			f := start(t, inCluster(t), func(c *sfu.Config) { c.Internal.ReadsTrailer = func(id string) bool { return id == "new" } })
			f.join("a", mic).answer(1, func(a *sfu.Answer) { a.Sections[1].Extensions = nil }) // sets the known field
			must.Succeed(t, f.node.Conference("room").SetStandbys(f.ctx, []sfu.StandbyNode{g.asStandby(c.standby), {ID: "next"}}))
			var h sfu.Handover
			sfu.WithTrailerField(c.required, func() { h = f.export(sfu.Copy) })
			if full, ice := h.Expose()[7], h.ICE().Expose()[7]; full != c.version || ice != 12 {
				t.Fatalf("version %d, and %d for the next standby", full, ice)
			}
			if c.required {
				if _, err := g.node.Import(g.ctx, h); !errors.Is(err, sfu.ErrState) || !strings.Contains(err.Error(), "required field 1000") {
					t.Errorf("import: %v", err)
				}
				sfu.WithTrailerField(true, func() { must.Succeed(t, sfu.Decode(h.Expose())) })
			} else if len(g.takeOver(h)) != 1 || g.export(sfu.Copy).Expose()[7] != 14 {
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

// Each released layout is still written byte for byte, and the trailer's version loses nothing of it.
func TestReleasedLayoutsAreUnchanged(t *testing.T) {
	for name, want := range readGoldenHandovers(t) {
		if version := int(want[7]); version > 11 {
			withTrailer := must.Get(sfu.Reencode(want, 15))(t)
			if !bytes.Equal(must.Get(sfu.Reencode(withTrailer, version))(t), want) {
				t.Errorf("%s is written differently", name)
			}
		}
	}
}
