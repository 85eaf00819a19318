package sfu

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/internal/format/plain"
)

// releasedPreferences is the layout of the lists as every release reads and writes it.
type releasedPreferences struct {
	subscribed []int
	views      []releasedView
}

type releasedView struct {
	track, width, height int
	pinned               bool
}

func (r *releasedPreferences) code(c *plain.Coder) {
	c.UseVarints()
	plain.List(c, &r.subscribed, plain.Int[int])
	plain.List(c, &r.views, func(c *plain.Coder, v *releasedView) {
		plain.Int(c, &v.track)
		plain.Int(c, &v.width)
		plain.Int(c, &v.height)
		c.Bool(&v.pinned)
	})
}

func (r *releasedPreferences) addTrack(track int) { r.subscribed = append(r.subscribed, track) }

func (r *releasedPreferences) addView(track int, t tile) {
	r.views = append(r.views, releasedView{track, int(t.width), int(t.height), t.pinned})
}

func TestEncodedPreferencesFollowEveryChange(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var s subscription
	var tracks []*publication
	for step := range 5000 {
		for len(tracks) < 100 {
			tracks = append(tracks, &publication{source: Camera, index: len(tracks)})
		}
		if p, last := tracks[random.IntN(len(tracks))], len(tracks)-1; random.IntN(4) > 0 {
			s.swapPreference(p, preference{random.IntN(2) == 0, newTile(640*random.IntN(3), 720, random.IntN(8) == 0)})
		} else {
			s.swapPreference(p, defaultPreference)
			s.encodePreferences()
			s.moveLast(p.index, last)
			tracks[p.index], tracks[last].index = tracks[last], p.index
			tracks = tracks[:last]
		}
		var want releasedPreferences
		for _, p := range s.pinned {
			want.addView(p.index, s.getPreference(p).tile)
		}
		for i, p := range tracks {
			pref := s.getPreference(p)
			if pref.subscribed {
				want.addTrack(i)
			}
			if !pref.pinned && pref.tile != defaultPreference.tile {
				want.addView(i, pref.tile)
			}
		}
		w := plain.NewWriter(nil)
		if want.code(w); !bytes.Equal(s.encodePreferences(), w.Bytes()) {
			t.Fatalf("step %d: got %x, want %x", step, s.encodePreferences(), w.Bytes())
		}
	}
}

// The owner does not read unchanged preferences, and a standby stores none.
func TestCheckpointWorkDoesNotGrowWithPreferences(t *testing.T) {
	const tracks = 2000
	var s subscription
	for i := range tracks {
		s.swapPreference(&publication{source: Camera, index: i}, preference{subscribed: true})
	}
	encoded := slices.Clone(s.encodePreferences())
	if s.preferences = nil; !bytes.Equal(s.encodePreferences(), encoded) {
		t.Error("unchanged preferences were encoded again")
	}
	countAllocations := func(preferences []byte) float64 {
		st := &conferenceState{Version: handoverVersion, Tracks: make([]TrackID, tracks)}
		w := plain.NewWriter(nil)
		w.UseVarints()
		st.codeEndpoint(w, &endpointState{Preferences: preferences})
		return testing.AllocsPerRun(10, func() {
			r := plain.NewReader(w.Bytes())
			r.UseVarints()
			var e endpointState
			if st.codeEndpoint(r, &e); r.End() != nil || !bytes.Equal(e.Preferences, preferences) {
				t.Fatalf("the preferences were not read: %v", r.End())
			}
		})
	}
	if none, all := countAllocations(new(subscription).encodePreferences()), countAllocations(encoded); all != none {
		t.Errorf("reading an endpoint takes %v allocations with %d preferences, and %v with none", all, tracks, none)
	}
}

func FuzzReadPreferences(f *testing.F) {
	for _, seed := range []string{
		"", "\x00", "\x00\x00", "\x01\x00", "\x00\x01", "\x02\x08\x00", "\x02\x01\x00", "\x02\x80", "\xfe\xff\xff\xff\xff\xff\xff\xff\x7f\x00",
		"\x04\x00\x06\x02\x02\x80\x14\xa0\x0b\x01rest", "\x00\x02\x08\x00\x00\x00", "\x00\x02\x00\x00\x00\x02", "\x00\x02\x00\x00\x00", "\x00\x02\x00\x01\x01\x00",
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		const tracks = 4
		var got, released, want releasedPreferences
		r := plain.NewReader(b)
		released.code(r)
		valid := r.Err() == nil
		for _, track := range released.subscribed {
			valid = valid && inRange(track, tracks)
			want.addTrack(track)
		}
		for _, v := range released.views {
			valid = valid && inRange(v.track, tracks)
			want.addView(v.track, newTile(v.width, v.height, v.pinned))
		}
		switch size := readPreferences(b, tracks, got.addTrack, got.addView); {
		case valid != (size >= 0):
			t.Errorf("size %d, but valid is %v", size, valid)
		case valid && (size != len(b)-len(r.Bytes()) || !slices.Equal(got.subscribed, want.subscribed) || !slices.Equal(got.views, want.views)):
			t.Errorf("got %v in %d bytes, want %v", got, size, want)
		}
	})
}
