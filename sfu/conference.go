package sfu

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"sort"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/data"
	"github.com/sotto-edge/sotto/sfu/forward"
	"github.com/sotto-edge/sotto/sfu/record"
)

// Conference is a handle of one conference of a Node. It exists, with a room for state, from its first endpoint to its last.
type Conference struct {
	node *Node
	id   string
}

// ID returns the conference's id.
func (c *Conference) ID() string { return c.id }

// Join adds an endpoint. Its first offer comes as an event. A participant that has one gets ErrConflict.
func (c *Conference) Join(ctx context.Context, opts JoinOptions) (*Endpoint, error) {
	conf, err := c.node.enter(ctx, c.id, true)
	if err != nil {
		return nil, err
	}
	defer conf.leave()
	if err := conf.succession.applyJoin(opts.Standbys); err != nil {
		return nil, err
	}
	e, err := conf.join(opts)
	if err != nil {
		return nil, err
	}
	return &Endpoint{e: e}, nil
}

// Close ends the conference: every endpoint is closed.
func (c *Conference) Close(ctx context.Context) error {
	conf, err := c.node.enter(ctx, c.id, false)
	if errors.Is(err, ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	defer conf.leave()
	conf.close()
	return nil
}

// conference is what is true of a conference, whichever shards carry its media. Its lock covers all of it, the endpoints and
// publications included, but what is said to be a shard's.
type conference struct {
	node *Node
	id   string
	age  conferenceAge

	startingOn *shard // see load.starting; guarded by Node.mu

	mu           sync.Mutex
	endpoints    map[ParticipantID]*endpoint
	publications map[TrackID]*publication
	tracks       []*publication // the same as a table, to which a Handover refers by index

	speakers map[uint64]*publisher // by speakerID, those on other nodes included
	speakerN uint64
	heardAt  mono.Time // the last level
	lookedAt mono.Time // the last look for the speaker

	catalog       catalog
	groups        map[string]*breakoutGroup
	legs          legQueue
	delayedEvents []*endpoint // see slotEventState

	data   *data.Room
	bridge *Bridge // nil unless the conference is cascaded

	passThrough bool // see passthrough.go

	recording  *record.Recording // nil: nobody records
	recordedAs RecordOptions     // of the last one
	held       bool              // a recording outlasts the last endpoint

	away bool // another node has it: this one stands by for it, or has given it up. Nothing is said of it here.

	succession succession
	standby    *Standby // not nil: the conference only holds the id for this standby, and has no endpoints
	over       bool     // it is in the node's table no more
}

func newConference(n *Node, id string) *conference {
	c := &conference{
		node: n, id: id, age: conferenceAge{startedAt: time.Now()},
		endpoints: make(map[ParticipantID]*endpoint), publications: make(map[TrackID]*publication),
		speakers: make(map[uint64]*publisher), catalog: catalog{}, groups: make(map[string]*breakoutGroup), legs: newLegQueue(),
		data: n.data.Room(id), succession: succession{ranking: &ranking{}},
	}
	c.data.Watch(func() { n.notices.put(notice{dirty: c}) })
	return c
}

// emit queues an event of the conference.
func (c *conference) emit(e Event) {
	if c.away {
		return
	}
	e.Conference = c.id
	c.node.mail.put(e)
}

// shards calls f on the thread of each shard with the endpoints that live there. The first error ends it.
func (c *conference) shards(f func(s *shard, es []*endpoint, now mono.Time) error) error {
	on := make(map[*shard][]*endpoint)
	for _, e := range c.endpoints {
		on[e.shard] = append(on[e.shard], e)
	}
	for s, es := range on {
		if err := s.call(func(now mono.Time) error { return f(s, es, now) }); err != nil {
			return err
		}
	}
	return nil
}

// freeze stops the conference for good: another node goes on with it.
func (c *conference) freeze() {
	c.away = true
	c.stopRecording(record.Moved)
	// What has arrived is not sent again by who published it, so it all goes out first: what is on its way between shards, and what
	// waits for room on a receiver's link. Only a shard that has ended fails, and that one sends nothing.
	_ = c.shards(func(_ *shard, es []*endpoint, _ mono.Time) error {
		for _, e := range es {
			e.transport.session.StopReceiving()
		}
		return nil
	})
	_ = c.shards(func(s *shard, es []*endpoint, now mono.Time) error {
		for left := linkRoom; left > 0; { // other conferences go on meanwhile
			n := s.readLinks(now)
			if n == 0 {
				break
			}
			left -= n
		}
		for _, e := range es {
			e.peer.SendAll(now)
			e.transport.session.Freeze()
		}
		return nil
	})
	for _, e := range c.endpoints {
		if e.data != nil {
			e.data.Close() // it can still be exported
		}
	}
}

func (c *conference) join(opts JoinOptions) (*endpoint, error) {
	e, err := c.admit(opts.Participant, opts.Label, opts.PassThrough, func(e *endpoint) error { return e.begin(opts) })
	if err != nil {
		return nil, err
	}
	e.sendOffer()
	return e, nil
}

// admit takes a new endpoint in, which begin opens.
func (c *conference) admit(id ParticipantID, label string, passThrough bool, begin func(e *endpoint) error) (*endpoint, error) {
	if c.away {
		return nil, ErrAway
	}
	if _, ok := c.endpoints[id]; ok {
		return nil, fmt.Errorf("%w: the participant has already joined", ErrConflict)
	}
	if len(c.endpoints) >= c.node.cfg.MaxEndpoints {
		return nil, ErrTooMany
	}
	if err := checkPassThrough(c, passThrough); err != nil {
		return nil, err
	}
	c.speakerN++
	e := &endpoint{
		publisher:    publisher{conf: c, id: id, label: label, speakerID: c.speakerN},
		transport:    endpointTransport{state: StateConnecting, ssrcs: map[uint32]bool{}, fingerprint: c.node.fingerprint, ranking: c.succession.ranking},
		subscription: subscription{maxVideos: c.node.cfg.Videos},
	}
	if err := begin(e); err != nil {
		e.endPublications()
		return nil, err
	}
	c.endpoints[e.id] = e
	e.joinGroup("")
	return e, nil
}

func (c *conference) close() {
	c.stopRecording(record.Emptied)
	if c.standby != nil {
		c.standby.discard()
	}
	for _, e := range c.endpoints { // or every departure would rebind the slots of the others
		e.subscription = subscription{}
	}
	for _, e := range c.endpoints {
		e.close()
	}
	c.bridge.close()
}

// wentLive says that the first packet of p has arrived.
func (c *conference) wentLive(p *publication) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.publications[p.id] == p && !p.live {
		p.live = true
		c.emit(Event{Participant: p.owner.id, Type: EventTrackLive, Track: p.id})
	}
}

// demanded says which layers of p are of use, and their bitrate limit.
func (c *conference) demanded(p *publication, top int, limit forward.LayerLimit) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.publications[p.id] == p {
		c.emit(Event{Participant: p.owner.id, Type: EventDemand, Track: p.id, Layers: top + 1, MaxBitrate: int(limit.Rate), FullLayers: limit.Layer})
	}
}

// moved takes the state of e's transport.
func (c *conference) moved(e *endpoint, to State) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.endpoints[e.id] == e && e.transport.state != to {
		e.transport.state = to
		c.emit(Event{Participant: e.id, Type: EventState, State: to})
	}
}

// hear takes levels in.
func (c *conference) hear(levels []level) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range levels {
		l := &levels[i]
		e := c.speakers[l.id]
		if e == nil {
			continue
		}
		if l.remove {
			e.group.detector.Remove(l.id)
			continue
		}
		e.group.detector.Level(l.id, l.loud, l.voice, l.at)
		c.heardAt = max(c.heardAt, l.at)
	}
	c.lookedAt = 0 // look now
}

// findSpeaker looks who speaks and says so when that changed. It returns false when nothing can change before somebody is heard again.
func (c *conference) findSpeaker(now mono.Time) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.over:
		return false
	case c.away:
		return now.Sub(c.heardAt) < speakerSilence
	case now.Sub(c.lookedAt) < speakerInterval/2:
		return true
	}
	c.lookedAt = now
	speaks := false
	for _, g := range c.groups {
		id, changed := g.detector.Tick(now)
		if changed {
			ev := Event{Type: EventSpeaker, Circle: g.name}
			if e := c.speakers[id]; e != nil {
				ev.Speaker = e.id
			}
			c.emit(ev)
		}
		if g.updateLoudest(c.speakers) {
			c.reselectTracks(maps.Keys(g.limited[Audio]), Audio, now)
		}
		if g.updateRecent(c.speakers[id], now) {
			c.reselectTracks(maps.Keys(g.limited[Video]), Video, now)
		}
		speaks = speaks || id != 0
	}
	c.emitDelayedEvents(now)
	return speaks || now.Sub(c.heardAt) < speakerSilence || len(c.delayedEvents) > 0
}

// ConferenceInfo describes a conference to operators.
type ConferenceInfo struct {
	ID        string
	Endpoints []EndpointInfo
}

// EndpointInfo describes an endpoint to operators.
type EndpointInfo struct {
	Participant ParticipantID
	State       State
	Cipher      string // SRTP protection profile; empty before the handshake
	RoundTripNS int64  // 0: not measured
	Tracks      []TrackInfo
	Slots       []SlotInfo
	Quality     EndpointQuality
}

// TrackInfo describes a publication.
type TrackInfo struct {
	ID        TrackID
	Source    Source
	Codec     string
	Muted     bool
	Live      bool
	Receivers int
	Packets   uint64
	Bytes     uint64
	Forwarded uint64
	Layers    []LayerInfo
}

// LayerInfo describes one stream of a publication.
type LayerInfo struct {
	RID               string
	Packets, Bytes    uint64
	Spatial, Temporal int // layers that the stream has of its own (SVC), at least one of each; 0: nothing is known yet
	Width, Height     int // of its largest pictures; 0: nothing told it
}

// SlotInfo describes a slot and how its receiver fares.
type SlotInfo struct {
	MID          string
	Track        TrackID
	Resting      bool // nothing is sent: whose track it is does not speak
	Packets      uint32
	Lost         int32
	FractionLost uint8
	Sends        *SentLayers // of a picture that is sent
}

// SentLayers says what is sent of a picture: which simulcast stream, and up to which of its own layers, each from 0.
type SentLayers struct{ Stream, Spatial, Temporal int }

// Conferences describes the conferences that this node serves, in the order of their ids. Standby
// and frozen conferences are left out.
func (n *Node) Conferences(ctx context.Context) ([]ConferenceInfo, error) {
	var out []ConferenceInfo
	for _, c := range n.live() {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		c.mu.Lock()
		if c.away {
			c.mu.Unlock()
			continue
		}
		info, err := c.info()
		c.mu.Unlock()
		if err != nil {
			return nil, err
		}
		if len(info.Endpoints) > 0 {
			out = append(out, info)
		}
	}
	sort.Slice(out, func(i, j int) bool { return out[i].ID < out[j].ID })
	return out, nil
}

func (c *conference) info() (ConferenceInfo, error) {
	info := ConferenceInfo{ID: c.id}
	elsewhere := make(map[TrackID]uint64) // packets that mirrors have sent
	err := c.shards(func(s *shard, es []*endpoint, _ mono.Time) error {
		for _, e := range es {
			info.Endpoints = append(info.Endpoints, e.info())
		}
		for id, p := range c.publications {
			if m := p.mirrors[s]; m != nil && m.mirror != nil {
				_, _, sent := m.track.Stats()
				elsewhere[id] += sent
			}
		}
		return nil
	})
	for _, e := range info.Endpoints {
		for i := range e.Tracks {
			e.Tracks[i].Forwarded += elsewhere[e.Tracks[i].ID]
		}
	}
	sort.Slice(info.Endpoints, func(i, j int) bool { return info.Endpoints[i].Participant < info.Endpoints[j].Participant })
	return info, err
}
