package sfu_test

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// A standby holds exactly its last Handover, while exports and updates of other shapes reuse memory.
func TestRecycledStatesKeepNothing(t *testing.T) {
	f, g := pair(t)
	var handovers []sfu.Handover
	for i := range 6 {
		f.join(sfu.ParticipantID(sfu.ParticipantID(fmt.Sprint("p", i))), []sfu.Publish{mic, {Source: sfu.Camera, Simulcast: true}}[:1+i%2]...).answer(1)
		handovers = append(handovers, f.export(sfu.Copy))
	}
	s, err := g.node.Import(g.ctx, handovers[0])
	must.Succeed(t, err)
	for _, i := range []int{5, 4, 5, 3, 0, 5, 5, 1, 2, 4} {
		want := handovers[i].Expose()
		must.Succeed(t, s.Update(g.ctx, handovers[i]))
		if s.Update(g.ctx, sfu.NewHandover(want[:len(want)-1])) == nil {
			t.Fatal("a truncated Handover was accepted")
		}
		must.Succeed(t, sfu.Decode(f.export(sfu.Copy).Expose()))
		if got, err := sfu.EncodeHeld(s); err != nil || !bytes.Equal(got, want) {
			t.Fatalf("the standby's state differs from Handover %d: %v", i, err)
		}
	}
}
