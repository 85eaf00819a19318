package sfu

import (
	"slices"

	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/forward"
)

// remoteMember is a participant whose endpoint is on another node. The conference's lock guards it.
type remoteMember struct {
	Member
	proxy     *publisher
	pulls     map[TrackID]*forward.Pull // of the answered publications; they belong to the proxy's shard
	lastOffer int
}

// update applies a validated description.
func (r *remoteMember) update(m Member) {
	r.Member = m
	e, c := r.proxy, r.proxy.conf
	for _, p := range slices.Clone(e.publications) {
		if !slices.ContainsFunc(m.Tracks, func(t MemberTrack) bool { return t.ID == p.id }) {
			e.endPublication(p)
			r.closePull(p.id)
		}
	}
	if e.group.name != m.Circle {
		c.updateSubscribers(nil, e.changeGroup(m.Circle)...)
	}
	for _, t := range m.Tracks {
		p := e.findTrack(t.ID)
		if p == nil {
			p = &publication{id: t.ID, source: t.Source, encrypted: t.Encrypted, muted: t.Muted}
			e.addPublication(p)
		}
		if p.muted != t.Muted {
			_ = e.mutePublication(p, t.Muted) // fails only when the node is closed
		}
		if p.media == nil && len(t.Codecs) > 0 {
			r.openPull(p, &t)
		}
	}
}

// openPull gives a publication its track, once the publisher has answered.
func (r *remoteMember) openPull(p *publication, t *MemberTrack) {
	e, c := r.proxy, r.proxy.conf
	cfg := forward.TrackConfig{Kind: p.source.Kind(), Codecs: t.Codecs, RIDs: t.RIDs, Muted: p.muted, User: p, Screen: p.source == Screen}
	if p.levels = t.Levels; p.source == Microphone && p.levels {
		cfg.Speaker, cfg.SpeakerID = newEar(e.shard, c), e.speakerID
	}
	var pull *forward.Pull
	e.shard.finish(func(mono.Time) { pull = e.shard.router.Trunks().NewPull(random64(), cfg) })
	if pull == nil {
		return // the node is closed
	}
	r.pulls[p.id], p.media = pull, pull.Track()
	e.startPublication(p)
}

// updateSources tells the pulls where the tracks are.
func (r *remoteMember) updateSources() {
	node, shard := r.Node, uint16(r.Shard)
	for id, pull := range r.pulls {
		name := trunkName(id, r.Circle)
		r.proxy.shard.post(func(mono.Time) { pull.SetSource(node, shard, name) })
	}
}

func (r *remoteMember) closePull(id TrackID) {
	if pull := r.pulls[id]; pull != nil {
		delete(r.pulls, id)
		r.proxy.shard.post(pull.Close)
	}
}

func (r *remoteMember) close() {
	r.proxy.leaveConference()
	for id := range r.pulls {
		r.closePull(id)
	}
}
