package sfu

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/forward"
)

// Member describes a participant of a cascaded conference to other nodes. Its JSON form is sent
// between nodes and stored in a Handover.
type Member struct {
	ID      ParticipantID
	Label   string `json:",omitempty"`
	Node    string // that has the endpoint
	Process uint64 // of that node; see Cascade.Process
	Shard   int    `json:",omitempty"`
	Circle  string `json:",omitempty"`
	Tracks  []MemberTrack
	// Unconfirmed marks a member whose node has not confirmed all changes. The Bridge only stores it.
	Unconfirmed bool `json:",omitempty"`
	// Conference is the ID of the conference on Node that has the endpoint. The Bridge only stores it.
	Conference string `json:",omitempty"`
}

// MemberTrack describes a publication of a Member.
type MemberTrack struct {
	ID        TrackID
	Source    Source
	Muted     bool               `json:",omitempty"`
	Encrypted bool               `json:",omitempty"`
	Levels    bool               `json:",omitempty"` // its packets have audio levels
	Codecs    []forward.CodecMap `json:",omitempty"` // empty until the publisher has answered
	RIDs      []string           `json:",omitempty"`
}

// Bridge holds the participants of a conference whose endpoints are on other nodes. Their tracks
// can be subscribed to and recorded like local ones, and they count for speaker detection. The
// conference lasts at least as long as its Bridge, and a Handover includes it.
//
// Once the conference has been closed or has left this node, methods return ErrClosed or ErrAway.
type Bridge struct {
	conf            *conference // its lock guards the other fields
	self            *Cascade    // nil between a takeover and ResumeBridge
	instance, epoch uint64
	remotes         map[ParticipantID]*remoteMember
	encoded         []byte // cached by encode; nil after a change
}

func newBridge(c *conference, instance, epoch uint64) *Bridge {
	return &Bridge{conf: c, instance: instance, epoch: epoch, remotes: make(map[ParticipantID]*remoteMember)}
}

// ID returns a random number that identifies the bridge across handovers, and an epoch that grows
// with each of them.
func (b *Bridge) ID() (instance, epoch uint64) { return b.instance, b.epoch }

// do runs f under the conference's lock.
func (b *Bridge) do(f func(c *conference) error) error {
	c := b.conf
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.bridge != b:
		return ErrClosed
	case c.away:
		return ErrAway
	}
	return f(c)
}

// Err returns nil while the conference runs on this node.
func (b *Bridge) Err() error { return b.do(func(*conference) error { return nil }) }

// Describe describes a local participant and lets other nodes pull its tracks. Call it again after
// each change of the participant's tracks or breakout group.
func (b *Bridge) Describe(id ParticipantID) (m Member, err error) {
	err = b.do(func(c *conference) error {
		e := c.endpoints[id]
		if e == nil {
			return ErrNotFound
		}
		m = b.describeLocal(e)
		return nil
	})
	return m, err
}

// Members returns all participants in the order in which they joined, and calls Describe for the
// local ones.
func (b *Bridge) Members() (members []Member, err error) {
	err = b.do(func(c *conference) error {
		for _, id := range slices.Sorted(maps.Keys(c.speakers)) {
			o := c.speakers[id]
			if e := c.endpoints[o.id]; e != nil && o == &e.publisher {
				members = append(members, b.describeLocal(e))
			} else {
				members = append(members, b.remotes[o.id].Member)
			}
		}
		return nil
	})
	return members, err
}

// Remotes returns the participants whose endpoints are elsewhere.
func (b *Bridge) Remotes() (members []Member, err error) {
	err = b.do(func(*conference) error {
		for _, r := range b.remotes {
			members = append(members, r.Member)
		}
		return nil
	})
	return members, err
}

// Inspect describes the local endpoints to operators.
func (b *Bridge) Inspect() (endpoints []EndpointInfo, err error) {
	err = b.do(func(c *conference) error {
		info, err := c.info()
		endpoints = info.Endpoints
		return err
	})
	return endpoints, err
}

func (b *Bridge) describeLocal(e *endpoint) Member {
	m := Member{ID: e.id, Label: e.label, Node: b.self.name, Process: b.self.process, Shard: e.shard.index, Circle: e.group.name}
	for _, p := range e.publications {
		t := MemberTrack{ID: p.id, Source: p.source, Muted: p.muted, Encrypted: p.encrypted, Levels: p.levels}
		if media, s, name := p.media, e.shard, trunkName(p.id, m.Circle); media != nil {
			t.Codecs, t.RIDs = media.Formats()
			s.post(func(now mono.Time) { s.router.Trunks().Offer(media, name, now) })
		}
		m.Tracks = append(m.Tracks, t)
	}
	return m
}

// trunkName returns the name by which a track is pulled. It includes the breakout group, so that
// a node that has not yet heard of a move no longer receives the track.
func trunkName(id TrackID, circle string) uint64 {
	sum := sha256.Sum256([]byte(string(id) + "\x00" + circle))
	return binary.BigEndian.Uint64(sum[:])
}

// Set adds or updates a remote participant.
func (b *Bridge) Set(m Member) error {
	return b.do(func(c *conference) error {
		if err := b.validate(&m); err != nil {
			return err
		}
		r := b.remotes[m.ID]
		if r == nil {
			c.speakerN++
			r = b.addRemote(&m, c.speakerN)
		}
		b.encoded = nil
		r.update(m)
		r.updateSources()
		return nil
	})
}

func (b *Bridge) validate(m *Member) error {
	c, r := b.conf, b.remotes[m.ID]
	switch {
	case m.ID == "" || m.Node == "" || m.Shard < 0 || m.Shard > math.MaxUint16:
		return fmt.Errorf("%w: remote participant %q has no valid location", ErrNotFound, m.ID)
	case c.endpoints[m.ID] != nil:
		return fmt.Errorf("%w: remote participant %q is a local one", ErrConflict, m.ID)
	case len(m.Tracks) > maxPublications:
		return fmt.Errorf("%w: tracks of remote participant %q", ErrTooMany, m.ID)
	}
	for i, t := range m.Tracks {
		p := c.publications[t.ID]
		if t.Source.Kind() == 0 || p != nil && (r == nil || p.owner != r.proxy) ||
			slices.ContainsFunc(m.Tracks[:i], func(o MemberTrack) bool { return o.ID == t.ID }) {
			return fmt.Errorf("%w: remote track %q", ErrConflict, t.ID)
		}
	}
	return nil
}

// addRemote adds a participant without tracks. Its tracks will arrive on the shard of an arbitrary
// local endpoint, which keeps a small conference on one shard and spreads a large one.
func (b *Bridge) addRemote(m *Member, speakerID uint64) *remoteMember {
	c := b.conf
	proxy := &publisher{conf: c, id: m.ID, label: m.Label, speakerID: speakerID, shard: c.node.shards[b.instance%uint64(len(c.node.shards))]}
	for _, e := range c.endpoints {
		proxy.shard = e.shard
		break
	}
	proxy.joinGroup(m.Circle)
	r := &remoteMember{proxy: proxy, pulls: make(map[TrackID]*forward.Pull)}
	b.remotes[m.ID] = r
	return r
}

// Remove removes a remote participant, if it is there.
func (b *Bridge) Remove(id ParticipantID) error {
	return b.do(func(*conference) error {
		if r := b.remotes[id]; r != nil {
			delete(b.remotes, id)
			b.encoded = nil
			r.close()
		}
		return nil
	})
}

// Relay emits an event of a remote participant's endpoint as an event of this conference, in order
// with Export. It drops an offer that was emitted before, here or on a previous node.
func (b *Bridge) Relay(e Event) error {
	return b.do(func(c *conference) error {
		r := b.remotes[e.Participant]
		if r == nil {
			return ErrNotFound
		}
		if e.Type == EventOffer {
			if e.Offer == nil || e.Offer.Number <= r.lastOffer {
				return nil
			}
			r.lastOffer, b.encoded = e.Offer.Number, nil
		}
		c.emit(e)
		return nil
	})
}

// Close removes all remote participants. The conference ends if it has no local endpoint.
func (b *Bridge) Close() {
	c := b.conf
	c.mu.Lock()
	defer c.leave()
	if c.bridge == b {
		b.close()
	}
}

// The following methods are called by the conference with its lock held. They accept a nil Bridge.

func (b *Bridge) close() {
	if b == nil {
		return
	}
	b.conf.bridge = nil
	for _, r := range b.remotes {
		r.close()
	}
}

// untap ends the recording of the remote tracks.
func (b *Bridge) untap() {
	if b == nil {
		return
	}
	for _, r := range b.remotes {
		for _, p := range r.pulls {
			r.proxy.shard.finish(p.Track().Untap)
		}
	}
}

// bridgeState is a Bridge in a Handover.
type bridgeState struct {
	Instance, Epoch uint64
	Remotes         []remoteState
}

type remoteState struct {
	Member
	SpeakerID uint64
	LastOffer int
}

// encode returns the bridge's part of a Handover, which is empty without a bridge.
func (b *Bridge) encode() []byte {
	if b == nil {
		return nil
	}
	if b.encoded == nil {
		st := bridgeState{Instance: b.instance, Epoch: b.epoch}
		for _, r := range b.remotes {
			st.Remotes = append(st.Remotes, remoteState{r.Member, r.proxy.speakerID, r.lastOffer})
		}
		slices.SortFunc(st.Remotes, func(x, y remoteState) int { return cmp.Compare(x.SpeakerID, y.SpeakerID) })
		b.encoded, _ = json.Marshal(st) // it has only strings, integers and booleans
	}
	return b.encoded
}

// restoreBridge is the reverse of encode. The local endpoints are restored before it, and their
// slots after it. Nothing is pulled until ResumeBridge. An invalid participant is left out, and
// rejoins, rather than failing the takeover for all.
func restoreBridge(c *conference, encoded []byte, tracks map[*publication]*forward.TrackState) {
	var st bridgeState
	if len(encoded) == 0 || json.Unmarshal(encoded, &st) != nil {
		return
	}
	b := newBridge(c, st.Instance, st.Epoch)
	c.bridge = b
	for _, rs := range st.Remotes {
		if b.validate(&rs.Member) != nil || b.remotes[rs.ID] != nil || c.speakers[rs.SpeakerID] != nil || rs.SpeakerID > c.speakerN {
			continue
		}
		r := b.addRemote(&rs.Member, rs.SpeakerID)
		r.lastOffer = rs.LastOffer
		r.update(rs.Member)
		for _, p := range r.proxy.publications {
			tracks[p] = &forward.TrackState{} // no stream is known: legs start from a key frame
		}
	}
}
