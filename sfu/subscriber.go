package sfu

import (
	"iter"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
)

// This file runs selectTracks and bindSlots for the subscribers whom a change affects, and carries the
// result to the shards and the clients.

// slotEventInterval is the least time between two EventSlots that report only a change of speakers.
const slotEventInterval = 300 * time.Millisecond

// slotEventState says when a client needs an EventSlots.
type slotEventState struct {
	changed bool      // a binding has changed since an event was last sent or delayed
	delayed bool      // an event waits for slotEventInterval, in conference.delayedEvents
	sentAt  mono.Time // of the last event that reported a change of speakers
}

func (e *endpoint) setSubscribed(p *publication, subscribed bool) {
	e.subscription.swapPreference(p, preference{subscribed, e.subscription.getPreference(p).tile})
}

func (e *endpoint) setTile(p *publication, t tile) {
	e.subscription.swapPreference(p, preference{e.subscription.getPreference(p).subscribed, t})
}

// dropTrack forgets a publication that is about to end, and reports whether the selection may change.
func (e *endpoint) dropTrack(p *publication) (affected bool) {
	k, bound := p.source.Kind(), 0
	if !e.subscription.swapPreference(p, defaultPreference).subscribed || p.media == nil {
		return false
	}
	for _, s := range e.slots {
		if s.track == p { // the end of the track unbinds the leg
			s.binding, e.slotEvents.changed, affected = binding{}, true, true
		} else if s.kind == k && s.track != nil {
			bound++
		}
	}
	// A video may have been among the last N without a slot that takes its codec.
	available, limit := e.subscription.available[k], e.getLimit(k)
	return affected || available == limit || k == Video && available > limit && bound < limit
}

// getLimit returns the limit of a selectionInput.
func (e *endpoint) getLimit(k Kind) int {
	limit := min(e.subscription.maxVideos, e.conf.node.cfg.Videos)
	if k == Audio {
		limit = e.conf.node.cfg.Loudest
	}
	if e.negotiation.clientOffers { // it gets no further slots
		total, _ := e.countSlots(k)
		limit = min(limit, total)
	}
	return limit
}

// updateSubscribers brings the slots of endpoints up to date, and sends the events and offers that are
// due. When it returns, the shard waitFor, which may be nil, has applied the bindings.
func (c *conference) updateSubscribers(waitFor *shard, endpoints ...*endpoint) {
	for _, e := range endpoints {
		for k := Audio; k <= Video; k++ {
			e.group.updateLimited(e, k)
			e.updateSlots(k)
		}
	}
	c.legs.flush(waitFor)
	for _, e := range endpoints {
		if e.slotEvents.changed {
			e.emitSlots()
		}
		e.sendOffer()
	}
}

// reselectTracks is updateSubscribers for a change in the ranking of one kind of tracks. A change of
// video is reported at once, because its tile must show the right name.
func (c *conference) reselectTracks(endpoints iter.Seq[*endpoint], k Kind, now mono.Time) {
	for e := range endpoints {
		e.updateSlots(k)
		switch events := &e.slotEvents; {
		case !events.changed:
		case k == Video:
			e.emitSlots()
		case !e.emitSlotsIfDue(now) && !events.delayed:
			events.delayed, events.changed = true, false
			c.delayedEvents = append(c.delayedEvents, e)
		}
		e.sendOffer()
	}
	c.legs.flush(nil)
}

func (e *endpoint) updateSlots(k Kind) {
	selected := selectTracks(make([]*publication, 0, maxSections), &selectionInput{
		kind: k, limit: e.getLimit(k), subscription: &e.subscription, slots: e.slots,
		tracks: e.conf.tracks, catalog: e.conf.catalog, loudest: e.group.loudest, recent: e.group.recent,
	})
	changes, waiting := bindSlots(make([]slotChange, 0, 8), e.slots, k, selected, e.conf.passThrough)
	for _, change := range changes {
		e.applyBinding(change.slot, change.binding)
	}
	if len(waiting) > 0 {
		e.growSlots(k, waiting)
	}
}

// applyBinding frees, pauses or resumes a slot, or binds a free one. Its leg follows with legQueue.flush.
func (e *endpoint) applyBinding(s *slot, next binding) {
	if s.isSending() {
		e.conf.legs.add(e.shard, legUpdate{slot: s})
		s.track.leave(e.shard)
	}
	if next.isSending() {
		e.conf.legs.add(e.shard, legUpdate{s, next.track.reach(e.shard).track, e.subscription.getView(next.track)})
	}
	if next.paused {
		for _, other := range e.slots {
			s.pauseOrder = max(s.pauseOrder, other.pauseOrder+1)
		}
	}
	e.slotEvents.changed = e.slotEvents.changed || next.track != s.track
	s.binding = next
}

// emitSlots tells the client the bindings of all its slots.
func (e *endpoint) emitSlots() {
	e.slotEvents.changed, e.slotEvents.delayed = false, false
	event := Event{Participant: e.id, Type: EventSlots}
	for _, s := range e.slots {
		if s.negotiated && s.track != nil {
			event.Slots = append(event.Slots, Slot{MID: s.mid, Track: s.track.id, Participant: s.track.owner.id})
		} else if s.negotiated {
			event.Slots = append(event.Slots, Slot{MID: s.mid})
		}
	}
	e.conf.emit(event)
}

func (e *endpoint) emitSlotsIfDue(now mono.Time) bool {
	due := now.Sub(e.slotEvents.sentAt) >= slotEventInterval
	if due {
		e.slotEvents.sentAt = now
		e.emitSlots()
	}
	return due
}

func (c *conference) emitDelayedEvents(now mono.Time) {
	c.delayedEvents = slices.DeleteFunc(c.delayedEvents, func(e *endpoint) bool { return !e.slotEvents.delayed || e.emitSlotsIfDue(now) })
}
