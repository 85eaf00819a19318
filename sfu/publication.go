package sfu

import (
	"cmp"
	"slices"

	"github.com/sotto-edge/sotto/sfu/forward"
)

// publisher is a participant as the others see it, whether its endpoint is on this node or on another.
type publisher struct {
	conf         *conference
	id           ParticipantID
	label        string
	speakerID    uint64 // grows with each join
	group        *breakoutGroup
	shard        *shard // on which its packets arrive
	publications []*publication
}

// publication is a published track. It is announced, then offered, and available once it is answered.
type publication struct {
	id        TrackID
	index     int // in conference.tracks; -1 once it has ended
	owner     *publisher
	source    Source
	codecs    []PayloadFormat
	simulcast bool
	encrypted bool // end to end
	muted     bool
	live      bool
	levels    bool           // audio levels are negotiated (RFC 6464)
	unrated   bool           // a packet had none all the same
	section   *section       // nil if the owner is on another node
	media     *forward.Track // nil unless it is available; it belongs to the owner's shard
	mirrors   map[*shard]*mirrored
	quality   *sent // nil: unknown
}

func (p *publication) listSubscribers() (subscribers []*endpoint) {
	for _, e := range p.owner.conf.endpoints {
		if e.subscription.getPreference(p).subscribed {
			subscribers = append(subscribers, e)
		}
	}
	return subscribers
}

func (o *publisher) findTrack(id TrackID) *publication {
	for _, p := range o.publications {
		if p.id == id {
			return p
		}
	}
	return nil
}

func (o *publisher) findSource(s Source) *publication {
	for _, p := range o.publications {
		if p.source == s {
			return p
		}
	}
	return nil
}

func (o *publisher) addPublication(p *publication) {
	c := o.conf
	p.owner, p.index = o, len(c.tracks)
	o.publications, c.tracks, c.publications[p.id] = append(o.publications, p), append(c.tracks, p), p
}

// startPublication gives a publication that has got its track to the recording and to its subscribers.
func (o *publisher) startPublication(p *publication) {
	o.conf.tap(p)
	o.conf.catalog.add(p)
	subscribers := p.listSubscribers()
	for _, e := range subscribers {
		e.subscription.available[p.source.Kind()]++
	}
	o.conf.updateSubscribers(nil, subscribers...)
}

// endPublication removes a publication, and lets other tracks have its slots.
func (o *publisher) endPublication(p *publication) {
	c, last := o.conf, len(o.conf.tracks)-1
	var affected []*endpoint
	for _, e := range c.endpoints {
		if e.dropTrack(p) {
			affected = append(affected, e)
		}
		e.subscription.moveLast(p.index, last)
	}
	c.tracks[p.index], c.tracks[last].index = c.tracks[last], p.index
	p.index = -1
	o.publications, c.tracks = deleteValue(o.publications, p), slices.Delete(c.tracks, last, last+1)
	delete(c.publications, p.id)
	c.catalog.remove(p)
	p.end() // before the events: what arrives in a slot after them is not of p
	c.updateSubscribers(nil, affected...)
}

func (o *publisher) endPublications() {
	for len(o.publications) > 0 {
		o.endPublication(o.publications[0])
	}
}

// mutePublication stops or resumes forwarding. A muted camera yields its slots to other videos, and so does a
// microphone that speaker detection cannot rank.
func (o *publisher) mutePublication(p *publication, muted bool) error {
	err := p.mute(muted)
	if err == nil && (p.source == Camera || p.source == Microphone && !p.isRanked()) {
		o.reselectSubscribers(p)
	}
	return err
}

func (o *publisher) reselectSubscribers(p *publication) {
	k := p.source.Kind()
	affected := slices.DeleteFunc(p.listSubscribers(), func(e *endpoint) bool { return !o.group.limited[k][e] })
	o.conf.reselectTracks(slices.Values(affected), k, o.conf.node.now())
}

// isRanked reports whether speaker detection decides who receives the track.
func (p *publication) isRanked() bool { return p.source == Microphone && p.levels && !p.unrated }

// listWithoutLevels lets a microphone that sends no audio levels have spare slots. It takes the conference's lock.
func (o *publisher) listWithoutLevels(p *publication) {
	c := o.conf
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.publications[p.id] == p && p.media != nil && p.isRanked() {
		p.unrated = true
		c.catalog.add(p)
		o.reselectSubscribers(p)
	}
}

// leaveConference ends the publications, and removes the participant from speaker detection.
func (o *publisher) leaveConference() {
	o.leaveGroup()
	o.endPublications()
	delete(o.conf.speakers, o.speakerID)
}

// catalog lists available publications in the order in which their owners joined. It leaves out
// microphones with audio levels, which speaker detection ranks instead.
type catalog map[Source][]*publication

func (c catalog) add(p *publication) {
	if !p.isRanked() {
		i, _ := slices.BinarySearchFunc(c[p.source], p, compareJoinOrder)
		c[p.source] = slices.Insert(c[p.source], i, p)
	}
}

func (c catalog) remove(p *publication) { c[p.source] = deleteValue(c[p.source], p) }

func compareJoinOrder(a, b *publication) int {
	return cmp.Or(cmp.Compare(a.owner.speakerID, b.owner.speakerID), cmp.Compare(a.source, b.source))
}

// deleteValue removes the first v from a list.
func deleteValue[T comparable](list []T, v T) []T {
	if i := slices.Index(list, v); i >= 0 {
		return slices.Delete(list, i, i+1)
	}
	return list
}
