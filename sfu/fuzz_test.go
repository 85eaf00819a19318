package sfu_test

import (
	"bytes"
	"errors"
	"testing"

	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/sfu/transport/transporttest"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// taker is a node that takes hand-overs in, with one that it has written itself, and a track that somebody is shown in it.
func taker(t testing.TB) (*fixture, sfu.TrackID, sfu.Handover) {
	t.Helper()
	f := start(t, func(c *sfu.Config) { c.Secret = transporttest.UfragKey(t) })
	a, b := f.join("a", mic, camera), f.join("b", mic)
	a.answer(1)
	b.answer(1)
	shown := a.track(sfu.Camera)
	if err := b.Subscribe(f.ctx, []sfu.TrackID{a.track(sfu.Microphone), shown}); err != nil {
		t.Fatal(err)
	}
	if err := a.Restart(f.ctx); err != nil {
		t.Fatal(err)
	}
	h, err := f.node.Conference("room").Export(f.ctx, sfu.Copy)
	if err != nil {
		t.Fatal(err)
	}
	if err := f.node.Conference("room").Close(f.ctx); err != nil {
		t.Fatal(err)
	}
	return f, shown, h
}

// takeIn lets the node take b in, which is refused as what it is or leaves nothing behind.
func (f *fixture) takeIn(t *testing.T, b []byte) {
	t.Helper()
	s, err := f.node.Import(t.Context(), sfu.NewHandover(b))
	if err == nil {
		var endpoints map[sfu.ParticipantID]*sfu.Endpoint
		if endpoints, err = s.Activate(t.Context()); errors.Is(err, sfu.ErrConflict) { // ICE-only
			err = s.Close(t.Context())
		}
		for _, e := range endpoints {
			_ = e.Close() // never fails
		}
	}
	if err != nil && !errors.Is(err, sfu.ErrState) {
		t.Fatal(err)
	}
	st, err := f.node.Stats(t.Context())
	if err != nil || st.Endpoints+st.Conferences+st.StandbyEndpoints+st.StandbyConferences+st.BuffersInUse != 0 {
		t.Fatalf("left behind: %+v, %v", st, err)
	}
}

// Whatever one byte is wrong, alone or beside a track that is not the one it was, nothing is left and nothing falls over.
func TestHandoverWithAWrongByte(t *testing.T) {
	f, shown, h := taker(t)
	whole, step := h.Expose(), 1
	if !suite.Selected(suite.Media) {
		step = 29
	}
	places := []int{-1}
	for i := range whole { // of the one track that is shown in a slot: in the track table and as a publication
		if bytes.HasPrefix(whole[i:], []byte(shown)) {
			places = append(places, i)
		}
	}
	if len(places) != 3 {
		t.Fatalf("the track stands at %v", places[1:])
	}
	for _, p := range places {
		b := bytes.Clone(whole)
		if p >= 0 {
			b[p] ^= 1
		}
		for i := 0; i < len(b); i += step {
			b[i] ^= 1
			f.takeIn(t, b)
			b[i] ^= 1
		}
	}
}

func FuzzImport(f *testing.F) {
	n, _, h := taker(f)
	f.Add(h.Expose())
	f.Add(h.Expose()[:len(h.Expose())/2])
	f.Add([]byte{})
	sfu.WithTrailerField(false, func() { f.Add(must.Get(sfu.Reencode(h.Expose()))(f)) })
	f.Fuzz(n.takeIn)
}
