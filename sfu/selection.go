package sfu

import (
	"cmp"
	"math"
	"slices"
)

// selectionInput is all that decides which tracks of one kind a subscriber gets.
type selectionInput struct {
	kind            Kind
	limit           int // the N of last-N, or the number of voices
	subscription    *subscription
	slots           []*slot        // with the present bindings
	tracks          []*publication // of the conference
	catalog         catalog
	loudest, recent []*publisher // see breakoutGroup
}

// selection is the tracks that should have a slot, the most important first.
type selection struct {
	tracks []*publication
	active int // the tracks after this many keep their slots, but are paused
}

// selectTracks chooses all subscribed tracks if they are within the limit, and otherwise the loudest
// voices or the last N videos. It changes nothing but the empty buffer, which holds the result.
func selectTracks(buffer []*publication, in *selectionInput) selection {
	switch {
	case in.subscription.available[in.kind] <= in.limit:
		buffer = in.appendTracks(buffer, math.MaxInt, in.tracks...)
		slices.SortFunc(buffer, compareJoinOrder)
	case in.kind == Audio:
		return in.selectLoudest(buffer)
	default:
		buffer = in.selectLastN(buffer)
	}
	return selection{buffer, len(buffer)}
}

// selectLoudest chooses pinned participants, screen audio up to the limit, and voices up to the limit.
func (in *selectionInput) selectLoudest(tracks []*publication) selection {
	for _, p := range in.subscription.pinned {
		tracks = in.appendTracks(tracks, math.MaxInt, p.owner.findSource(Microphone), p)
	}
	tracks = in.appendTracks(tracks, len(tracks)+in.limit, in.catalog[ScreenAudio]...)
	end := len(tracks) + in.limit
	for _, speaker := range in.loudest {
		tracks = in.appendTracks(tracks, end, speaker.findSource(Microphone))
	}
	for _, p := range in.catalog[Microphone] { // without audio levels, so they may be speaking
		if !p.muted {
			tracks = in.appendTracks(tracks, end, p)
		}
	}

	// Silent speakers keep the remaining slots, so that taking turns causes no events.
	active, silent := len(tracks), make([]*slot, 0, maxSections)
	for _, s := range in.slots {
		if s.track != nil && s.track.source == Microphone && !slices.Contains(tracks, s.track) {
			silent = append(silent, s)
		}
	}
	slices.SortStableFunc(silent, func(a, b *slot) int { return cmp.Compare(b.pauseOrder, a.pauseOrder) })
	for _, s := range silent[:min(len(silent), end-active)] {
		tracks = in.appendTracks(tracks, end, s.track)
	}
	return selection{tracks, active}
}

// selectLastN chooses pinned videos, screens, the cameras of the latest speakers, and those of the first to join.
func (in *selectionInput) selectLastN(tracks []*publication) []*publication {
	tracks = in.appendTracks(tracks, in.limit, in.subscription.pinned...)
	tracks = in.appendTracks(tracks, in.limit, in.catalog[Screen]...)
	for i := 0; i < len(in.recent) && len(tracks) < in.limit; i++ {
		tracks = in.appendVisible(tracks, in.recent[i].findSource(Camera))
	}
	for i, cameras := 0, in.catalog[Camera]; i < len(cameras) && len(tracks) < in.limit; i++ {
		tracks = in.appendVisible(tracks, cameras[i])
	}
	for _, s := range in.slots { // a muted or hidden video keeps its slot until another needs it
		tracks = in.appendTracks(tracks, in.limit, s.track)
	}
	return tracks
}

func (in *selectionInput) appendVisible(tracks []*publication, p *publication) []*publication {
	if p == nil || p.muted || in.subscription.getView(p).Pixels == 0 {
		return tracks
	}
	return in.appendTracks(tracks, in.limit, p)
}

// appendTracks appends, up to a length of end, the candidates that are new, of the right kind,
// subscribed and available. A candidate may be nil.
func (in *selectionInput) appendTracks(tracks []*publication, end int, candidates ...*publication) []*publication {
	for _, p := range candidates {
		if len(tracks) >= end {
			break
		}
		if p != nil && in.subscription.getPreference(p).subscribed && p.source.Kind() == in.kind && p.media != nil && !slices.Contains(tracks, p) {
			tracks = append(tracks, p)
		}
	}
	return tracks
}
