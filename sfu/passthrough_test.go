package sfu_test

import (
	"errors"
	"testing"

	"github.com/sotto-edge/sotto/sfu"
)

func (f *fixture) joinPassThrough(id sfu.ParticipantID, publish ...sfu.Publish) *member {
	f.t.Helper()
	e, err := f.node.Conference("room").Join(f.ctx, sfu.JoinOptions{Participant: id, Publish: publish, PassThrough: true})
	if err != nil {
		f.t.Fatal(err)
	}
	return &member{e, f, id}
}

func sendingSSRCs(ssrcs ...uint32) func(*sfu.Answer) {
	return func(a *sfu.Answer) { a.Sections[0].SSRCs = ssrcs }
}

func TestPassThroughSSRCsAreUnique(t *testing.T) {
	f := start(t)
	camera := sfu.Publish{Source: sfu.Camera}
	ann, bob, cat := f.joinPassThrough("ann", camera), f.joinPassThrough("bob", camera), f.joinPassThrough("cat")
	ann.answer(1, sendingSSRCs(7))
	cat.answer(1)
	track := ann.track(sfu.Camera)
	if err := cat.Subscribe(f.ctx, []sfu.TrackID{track}); err != nil {
		t.Fatal(err)
	}
	if slot := cat.answer(2).Sections[1]; slot.SSRC != 7 || slot.FECSSRC != 0 || cat.slots()[slot.MID] != track {
		t.Errorf("slot %+v, bindings %v", slot, cat.slots())
	}

	refuse := func(what string, ssrcs ...uint32) {
		t.Helper()
		if err := bob.Answer(f.ctx, 1, accept(bob.offer(1), sendingSSRCs(ssrcs...))); !errors.Is(err, sfu.ErrBadAnswer) {
			t.Errorf("%s: %v", what, err)
		}
	}
	refuse("no SSRC")
	refuse("an SSRC in use", 7)
	if err := ann.Close(); err != nil {
		t.Fatal(err)
	}
	refuse("a retired SSRC that a participant has received", 7)
	bob.answer(1, sendingSSRCs(8))
}

func TestPassThroughConferenceIsExclusive(t *testing.T) {
	f := start(t)
	room, ann := f.node.Conference("room"), f.joinPassThrough("ann")
	if _, err := room.Join(f.ctx, sfu.JoinOptions{Participant: "bob"}); !errors.Is(err, sfu.ErrConflict) {
		t.Errorf("an ordinary endpoint joins: %v", err)
	}
	if _, err := room.Export(f.ctx, sfu.Copy); !errors.Is(err, sfu.ErrConflict) {
		t.Errorf("Export: %v", err)
	}
	if err := ann.Close(); err != nil {
		t.Fatal(err)
	}
	f.join("bob")
	if _, err := room.Join(f.ctx, sfu.JoinOptions{Participant: "cat", PassThrough: true}); !errors.Is(err, sfu.ErrConflict) {
		t.Errorf("a pass-through endpoint joins: %v", err)
	}
}
