package sfu

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/sfu/forward"
)

// trackTable has the tracks of participants 1 to 5. "m1" is a microphone, "c1" a camera, "s1" a screen and "a1" its audio.
type trackTable map[string]*publication

func newTrackTable() trackTable {
	table := trackTable{}
	for i := range uint64(5) {
		owner := &publisher{speakerID: i}
		for letter, source := range map[string]Source{"m": Microphone, "c": Camera, "s": Screen, "a": ScreenAudio} {
			p := &publication{id: TrackID(fmt.Sprint(letter, i+1)), index: len(table), owner: owner, source: source, levels: true, media: &forward.Track{}}
			table[string(p.id)], owner.publications = p, append(owner.publications, p)
		}
	}
	return table
}

func (table trackTable) parseTracks(names string) (tracks []*publication) {
	for name := range strings.FieldsSeq(names) {
		tracks = append(tracks, table[name])
	}
	return tracks
}

// parseSlots makes a slot for each track, or for the words free, unanswered, rejected and other-codec. "(m1)" is paused.
func (table trackTable) parseSlots(k Kind, words string) (slots []*slot) {
	for i, word := range strings.Fields(words) {
		s := &slot{section: section{mid: fmt.Sprint(i), kind: k, negotiated: word != "unanswered"}, pair: i, pauseOrder: uint64(i)}
		s.binding, s.codecs = binding{table[strings.Trim(word, "()")], word[0] == '('}, []forward.CodecMap{{}}
		switch word {
		case "rejected", "unanswered":
			s.codecs = nil
		case "other-codec":
			s.codecs[0].Codec++
		}
		slots = append(slots, s)
	}
	return slots
}

func formatBinding(b binding) string {
	switch {
	case b.track == nil:
		return "free"
	case b.paused:
		return "(" + string(b.track.id) + ")"
	}
	return string(b.track.id)
}

func TestSelectTracks(t *testing.T) {
	const voices, cameras = "m1 m2 m3 m4 m5", "c1 c2 c3 c4 c5"
	for name, c := range map[string]struct{ subscribed, speakers, pinned, hidden, muted, noLevels, unanswered, slots, want string }{
		"all within the limit":      {subscribed: "m4 m2 m1", muted: "m1", want: "m1 m2 m4"},
		"unanswered do not count":   {subscribed: voices, unanswered: "m1 m2", want: "m3 m4 m5"},
		"silence":                   {subscribed: voices},
		"loudest":                   {subscribed: "m1 m2 m3 m4", speakers: "m5 m4 m2 m1 m3", want: "m4 m2 m1"},
		"pins and screens on top":   {subscribed: voices + " a2", pinned: "c5", speakers: "m5 m1 m2 m3 m4", want: "m5 a2 m1 m2 m3"},
		"no audio levels":           {subscribed: voices, noLevels: "m1 m2 m3", muted: "m1", speakers: "m4 m5", want: "m4 m5 m2"},
		"the longest silent leaves": {subscribed: voices, slots: "(m1) (m2) (m3)", speakers: "m4", want: "m4 (m3) (m2)"},
		"first to join":             {subscribed: cameras, want: "c1 c2 c3"},
		"latest speakers":           {subscribed: cameras, speakers: "m5 m1", want: "c5 c1 c2"},
		"pins, screens, speakers":   {subscribed: cameras + " s2", pinned: "m1 c4", speakers: "m5 m3", want: "c4 s2 c5"},
		"hidden and muted yield":    {subscribed: cameras, hidden: "c1", muted: "c2", slots: "c1 c2 c3", want: "c3 c4 c5"},
		"or stay if nobody waits":   {subscribed: cameras, hidden: "c1 c2 c3", slots: "c2 c3", want: "c4 c5 c2"},
	} {
		table := newTrackTable()
		k := table[c.subscribed[:2]].source.Kind()
		in := &selectionInput{kind: k, limit: 3, subscription: &subscription{}, slots: table.parseSlots(k, c.slots), catalog: catalog{}}
		for id, p := range table {
			p.muted, p.levels = strings.Contains(c.muted, id), !strings.Contains(c.noLevels, id)
			if strings.Contains(c.unanswered, id) {
				p.media = nil
			} else {
				in.catalog.add(p)
			}
			pref := preference{strings.Contains(c.subscribed, id), newTile(640, 360, strings.Contains(c.pinned, id))}
			if strings.Contains(c.hidden, id) {
				pref.width = 0
			}
			in.subscription.swapPreference(p, pref)
			in.tracks = append(in.tracks, p)
		}
		for _, p := range table.parseTracks(c.speakers) {
			in.loudest, in.recent = append(in.loudest, p.owner), append(in.recent, p.owner)
		}
		var got []string
		selected := selectTracks(nil, in)
		for i, p := range selected.tracks {
			got = append(got, formatBinding(binding{p, i >= selected.active}))
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: selected %v, want [%s]", name, got, c.want)
		}
	}
}

func TestBindSlots(t *testing.T) {
	for name, c := range map[string]struct{ slots, videoSlots, active, paused, want string }{
		"tracks stay":              {slots: "m1 m2 free", active: "m2 m1"},
		"replacement":              {slots: "m1 m2", active: "m3 m2", want: "0=free 0=m3"},
		"taking turns":             {slots: "m1 (m2)", active: "m2", paused: "m1", want: "0=(m1) 1=m2"},
		"lip sync":                 {slots: "free free free", videoSlots: "c3 free c1", active: "m1 m2 m4", want: "2=m1 1=m2 0=m4"},
		"too few slots":            {slots: "free unanswered", active: "m2 m1", want: "0=m2 waiting=m1"},
		"no slots":                 {active: "m1", want: "waiting=m1"},
		"the client rejects all":   {slots: "rejected rejected", active: "m1"},
		"the client rejects some":  {slots: "rejected m1", active: "m1 m2", want: "waiting=m2"},
		"the client lacks a codec": {slots: "other-codec", active: "m1"},
	} {
		table := newTrackTable()
		slots := append(table.parseSlots(Audio, c.slots), table.parseSlots(Video, c.videoSlots)...)
		selected := selection{table.parseTracks(c.active + " " + c.paused), len(strings.Fields(c.active))}
		changes, waiting := bindSlots(nil, slots, Audio, selected, false)
		var got []string
		for _, change := range changes {
			got = append(got, change.slot.mid+"="+formatBinding(change.binding))
		}
		for _, p := range waiting {
			got = append(got, "waiting="+string(p.id))
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %v, want [%s]", name, got, c.want)
		}
	}
}
