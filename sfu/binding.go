package sfu

import (
	"slices"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/sfu/forward"
)

// slot is an m-section on which the server sends. Its track changes without an offer.
type slot struct {
	section
	pair     int // the audio and the video slot with the same number share a MediaStream
	rtx, fec uint32
	codecs   []forward.CodecMap // that the client accepts; none if it has rejected the slot
	origin   *section           // in a pass-through conference, the publisher's m-section whose SSRC the slot has

	binding
	pauseOrder uint64 // higher for the slots that were paused later

	leg     *forward.Leg // belongs to the shard
	quality *received    // nil: unknown
}

// binding is the content of a slot.
type binding struct {
	track  *publication // nil: the slot is free
	paused bool         // nothing is sent, because the speaker is silent
}

func (b binding) isSending() bool { return b.track != nil && !b.paused }

func (s *slot) acceptsCodec(c rtp.Codec) bool {
	return slices.ContainsFunc(s.codecs, func(m forward.CodecMap) bool { return m.Codec == c })
}

// slotChange is a new binding of a slot.
type slotChange struct {
	slot *slot
	binding
}

// bindSlots returns the changes that put a selection into the slots of a kind, and the tracks that need
// a further slot. A track never moves between slots, which would cost a key frame. With dedicated, a
// slot takes only the track that has its SSRC. bindSlots changes nothing but the empty buffer.
func bindSlots(buffer []slotChange, slots []*slot, k Kind, selected selection, dedicated bool) (changes []slotChange, waiting []*publication) {
	changes = buffer
	bound, free := make([]*publication, 0, maxSections), make([]*slot, 0, maxSections)
	var accepted, rejected bool
	for _, s := range slots {
		if s.kind != k {
			continue
		}
		var next binding
		usable := s.negotiated && len(s.codecs) > 0
		accepted, rejected = accepted || usable, rejected || s.negotiated && !usable
		if i := slices.Index(selected.tracks, s.track); i >= 0 {
			next, bound = binding{s.track, i >= selected.active}, append(bound, s.track)
		} else if usable {
			free = append(free, s)
		}
		if next != s.binding {
			changes = append(changes, slotChange{s, next})
		}
	}
	for _, p := range selected.tracks {
		if slices.Contains(bound, p) {
			continue
		}
		// More slots do not help a client that rejects them all, or whose free ones lack the codec.
		if s := chooseSlot(slots, free, p, dedicated); s != nil {
			changes, free = append(changes, slotChange{s, binding{track: p}}), deleteValue(free, s)
		} else if dedicated || len(free) == 0 && (accepted || !rejected) {
			waiting = append(waiting, p)
		}
	}
	return changes, waiting
}

// chooseSlot returns the best of the free slots for a track, or nil.
func chooseSlot(slots, free []*slot, p *publication, dedicated bool) (best *slot) {
	bestScore := -1
	for _, s := range free {
		if !s.acceptsCodec(p.media.Codec()) || dedicated && !s.isDedicatedTo(p.section) {
			continue
		}
		if score := scoreLipSync(slots, s, p); score > bestScore {
			best, bestScore = s, score
		}
	}
	return best
}

// syncedSources maps each source to the one with which a browser should synchronize it.
var syncedSources = map[Source]Source{Microphone: Camera, Camera: Microphone, Screen: ScreenAudio, ScreenAudio: Screen}

// scoreLipSync returns 2 if the other slot of the pair has the track that belongs to p, 1 if it is free, and otherwise 0.
func scoreLipSync(slots []*slot, s *slot, p *publication) int {
	for _, other := range slots {
		if other.kind == s.kind || other.pair != s.pair || other.track == nil {
			continue
		}
		if other.track.owner == p.owner && other.track.source == syncedSources[p.source] {
			return 2
		}
		return 0
	}
	return 1
}
