package sfu

import "github.com/sotto-edge/sotto/sfu/forward"

// subscription is what a participant has asked to receive.
type subscription struct {
	preferences [Video + 1]map[*publication]preference // by kind, unless they are the default
	available   [Video + 1]int                         // counts the subscribed tracks that are available
	pinned      []*publication                         // in the order of pinning
	maxVideos   int
}

// preference is what a participant wants of one track. Its tile outlasts a subscription.
type preference struct {
	subscribed bool
	tile
}

// tile is how a participant displays a track.
type tile struct {
	width, height uint16 // in pixels; 0: it is hidden
	pinned        bool
}

var defaultPreference = preference{tile: tile{width: 1280, height: 720}}

func newTile(width, height int, pinned bool) tile {
	const maxSide = 1 << 14
	return tile{uint16(max(0, min(width, maxSide))), uint16(max(0, min(height, maxSide))), pinned}
}

func (s *subscription) getPreference(p *publication) preference {
	if pref, ok := s.preferences[p.source.Kind()][p]; ok {
		return pref
	}
	return defaultPreference
}

// swapPreference sets the preference for a track, and returns the previous one.
func (s *subscription) swapPreference(p *publication, pref preference) preference {
	k, old := p.source.Kind(), s.getPreference(p)
	switch {
	case pref == defaultPreference:
		delete(s.preferences[k], p)
	case s.preferences[k] == nil:
		s.preferences[k] = map[*publication]preference{p: pref}
	default:
		s.preferences[k][p] = pref
	}
	if p.media != nil && pref.subscribed && !old.subscribed {
		s.available[k]++
	} else if p.media != nil && old.subscribed && !pref.subscribed {
		s.available[k]--
	}
	if pref.pinned && !old.pinned {
		s.pinned = append(s.pinned, p)
	} else if old.pinned && !pref.pinned {
		s.pinned = deleteValue(s.pinned, p)
	}
	return old
}

// countAvailable counts a track that has become available, and reports whether it is subscribed.
func (s *subscription) countAvailable(p *publication) bool {
	subscribed := s.getPreference(p).subscribed
	if subscribed {
		s.available[p.source.Kind()]++
	}
	return subscribed
}

// listPreferences iterates over the preferences that are not the default.
func (s *subscription) listPreferences(yield func(*publication, preference) bool) {
	for _, preferences := range s.preferences {
		for p, pref := range preferences {
			if !yield(p, pref) {
				return
			}
		}
	}
}

// getView returns what layer selection needs to know of a track's tile.
func (s *subscription) getView(p *publication) forward.View {
	t := s.getPreference(p).tile
	return forward.View{Pixels: uint32(t.width) * uint32(t.height), Pinned: t.pinned, Screen: p.source == Screen}
}
