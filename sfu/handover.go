package sfu

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/format/plain"
	"github.com/sotto-edge/sotto/internal/system/bufpool"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/record"
	"github.com/sotto-edge/sotto/sfu/transport"
	"github.com/sotto-edge/sotto/sfu/transport/handshake"
)

// ErrState is the error of a Handover that this version cannot read.
var ErrState = errors.New("sfu: malformed handover state")

// Lease is the number of packets of each stream that a node may send after a Copy. The node that takes
// over from that copy skips as many, so that no SRTP index is used twice. A receiver follows a gap of
// less than 2^15 (RFC 3711 §3.3.1).
const Lease = 4096

// Handover is a serialized conference: all that another node needs to continue it, hop-by-hop keys
// included. It cannot be printed or marshalled by accident; Expose returns the bytes.
type Handover struct {
	b    []byte
	copy uint64 // identifies a Copy in the process that made it; else 0

	Parts []plain.Part // of an Export, for the replication of changes
}

// NewHandover takes bytes that came from Expose.
func NewHandover(b []byte) Handover { return Handover{b: b} }

// Expose returns the bytes, not a copy. They decrypt and forge the media of every session.
func (h Handover) Expose() []byte { return h.b }

// ICE returns the ICE-only copy of the same export. It is empty, and refused by Import, if h is
// malformed.
func (h Handover) ICE() Handover {
	if state := findICEState(h.b); state != nil {
		return Handover{b: encodeICEOnly(state)}
	}
	return Handover{}
}

// ICEDigest returns a hash that changes only when an ICE-only standby needs an update.
func (h Handover) ICEDigest() [32]byte {
	if state := findICEState(h.b); state != nil {
		return sha256.Sum256(state)
	}
	return sha256.Sum256(h.b)
}

// String hides the bytes.
func (Handover) String() string { return "handover(redacted)" }

// GoString hides the bytes.
func (Handover) GoString() string { return "handover(redacted)" }

// MarshalText fails.
func (Handover) MarshalText() ([]byte, error) { return nil, transport.ErrSecret }

// MarshalJSON fails.
func (Handover) MarshalJSON() ([]byte, error) { return nil, transport.ErrSecret }

// MarshalBinary fails.
func (Handover) MarshalBinary() ([]byte, error) { return nil, transport.ErrSecret }

// HandoverMode says what an Export contains and what becomes of the conference.
type HandoverMode uint8

// The modes of Export.
const (
	// Copy leaves the conference running for Lease more packets of each stream, and longer with every
	// Renew. A node that is cut off therefore falls silent and shares no index with its successor.
	Copy HandoverMode = iota
	// Freeze stops the conference: it sends, receives and emits nothing more, not even when it is closed.
	// The next owner continues with the very next sequence numbers.
	Freeze
	// ICEOnly exports what a standby needs to keep its candidate pairs valid. It contains no SRTP keys,
	// leaves the lease alone and cannot be activated.
	ICEOnly
)

// copies numbers the Copy exports of this process.
var copies atomic.Uint64

// Export serializes the conference for another node and emits EventExported. Closed endpoints are left
// out, and so are failed ones whose client makes the offers.
func (c *Conference) Export(ctx context.Context, mode HandoverMode) (Handover, error) {
	conf, err := c.node.enter(ctx, c.id, false)
	if err != nil {
		return Handover{}, err
	}
	defer conf.leave()
	switch {
	case mode > ICEOnly:
		return Handover{}, fmt.Errorf("sfu: unknown handover mode %d", mode)
	case conf.standby != nil, conf.away && mode != Freeze:
		return Handover{}, ErrAway
	case conf.passThrough:
		return Handover{}, fmt.Errorf("%w: a pass-through conference cannot be exported", ErrConflict)
	}
	var number uint64
	if mode == Copy { // first: even a failed export has moved the lease that a Renew would grant
		number = copies.Add(1)
		conf.succession.lastCopy = number
	}
	st, err := captureState(conf, mode)
	defer st.releaseCapture()
	if err != nil {
		return Handover{}, err
	}
	st.Version = handoverVersion
	h, err := st.encode(conf.succession.lastSize)
	if h.copy = number; err != nil {
		return Handover{}, err
	}
	conf.succession.lastSize, conf.succession.unchanged = len(h.b), true
	c.node.mail.put(Event{Conference: c.id, Type: EventExported})
	return h, nil
}

// emitChanged emits EventChanged if it is the first change since an Export.
func emitChanged(c *conference) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.succession.unchanged && !c.over {
		c.succession.unchanged = false
		c.emit(Event{Type: EventChanged})
	}
}

// Renew says that the standby has acknowledged h, so the lease counts from there. Only the last Copy can
// be renewed: make the next one when this one is acknowledged or given up. Evict a standby before
// another node gets a Copy.
func (c *Conference) Renew(ctx context.Context, h Handover) error {
	return c.changeLease(ctx, &h, (*transport.Session).Renew, (*handshake.Pool).Renew)
}

// Release lifts the lease until the next Copy. Call it only when no node can take over any more.
func (c *Conference) Release(ctx context.Context) error {
	return c.changeLease(ctx, nil, (*transport.Session).Release, (*handshake.Pool).Release)
}

// changeLease applies change to all sessions, provided that last, unless nil, is the last Copy. It does
// not wait for the shards, which run it before any later Export.
func (c *Conference) changeLease(ctx context.Context, last *Handover, change func(*transport.Session), changeDTLS func(*handshake.Pool, transport.SessionID)) error {
	conf, err := c.node.enter(ctx, c.id, false)
	if err != nil {
		return err
	}
	defer conf.leave()
	switch {
	case conf.away:
		return ErrAway
	case last != nil && (last.copy == 0 || last.copy != conf.succession.lastCopy):
		return fmt.Errorf("%w: only the last copy can be renewed", ErrConflict)
	}
	sessions := make([][]*transport.Session, len(c.node.shards))
	for _, e := range conf.endpoints {
		sessions[e.shard.index] = append(sessions[e.shard.index], e.transport.session)
		changeDTLS(e.shard.dtls, e.transport.id)
	}
	for i, list := range sessions {
		if len(list) > 0 {
			c.node.shards[i].post(func(mono.Time) {
				for _, s := range list {
					change(s)
				}
			})
		}
	}
	return nil
}

// Abandon drops the conference from this node without sending anything or emitting events, because
// another node owns it or may. A recording is finished, and the keys are wiped. It does nothing to a
// Standby.
func (c *Conference) Abandon() {
	conf, err := c.node.enter(context.Background(), c.id, false)
	if err != nil {
		return
	}
	defer conf.leave()
	if conf.standby != nil {
		return
	}
	conf.away = true
	var used []*shard
	_ = conf.shards(func(s *shard, es []*endpoint, _ mono.Time) error { // a shard that has ended sends nothing
		for _, e := range es {
			e.transport.session.Freeze()
		}
		used = append(used, s)
		return nil
	})
	conf.stopRecording(record.Moved)
	conf.close()
	for _, s := range used { // the sessions are gone on return, so that this node can import them again
		s.finish(func(mono.Time) {})
	}
}

// captureState reads the conference's state. Only what belongs to the shards is read on their threads.
func captureState(c *conference, mode HandoverMode) (*conferenceState, error) {
	if mode == Freeze {
		c.node.Candidates() // refreshes them: a successor process recognizes the socket by them
	}
	st := newConferenceState(c.succession.lastSize)
	st.ID, st.Media, st.SpeakerN, st.Origin = c.id, mode != ICEOnly, c.speakerN, ownAddresses(c.node)
	if c.recording != nil {
		st.Recording = recordingHandover{RecordOptions: c.recordedAs, ID: c.recording.Info().ID, CheckpointAt: time.Now().UnixNano()}
	}
	switch mode {
	case Copy:
		st.Lease = Lease
	case Freeze:
		c.freeze()
	}
	type captured struct {
		e   *endpoint
		ice sessionState
	}
	all := make([]captured, 0, len(c.endpoints))
	err := c.shards(func(_ *shard, es []*endpoint, now mono.Time) error {
		for _, e := range es {
			if state := e.transport.session.State(); state > StateFailed || state == StateFailed && e.negotiation.clientOffers {
				continue
			}
			x := captured{e: e, ice: e.transport.shared.captureSession(e)}
			if st.Media {
				captureMedia(st, e, x.ice, now)
			}
			all = append(all, x)
		}
		return nil
	})
	slices.SortFunc(all, func(a, b captured) int { return cmp.Compare(a.e.speakerID, b.e.speakerID) })
	if st.Media {
		// Speaker IDs are unique, so both lists get the same order.
		slices.SortFunc(st.Endpoints, func(a, b endpointState) int { return cmp.Compare(a.SpeakerID, b.SpeakerID) })
		for _, p := range c.tracks {
			st.Tracks = append(st.Tracks, p.id)
		}
		st.Standbys, st.Bridge = st.indexRanking(c.succession.ranking), c.bridge.encode()
	}
	for i, x := range all {
		st.Sessions = append(st.Sessions, x.ice)
		if st.Media {
			st.Endpoints[i].Ranking = st.indexRanking(x.e.transport.ranking)
			captureControl(x.e, &st.Endpoints[i])
			st.Endpoints[i].Preferences = x.e.subscription.encodePreferences()
		}
	}
	return st, err
}

// captureMedia appends an endpoint's session, tracks and legs on the shard's thread, and sets the lease.
func captureMedia(st *conferenceState, e *endpoint, ice sessionState, now mono.Time) {
	st.Endpoints = append(st.Endpoints, endpointState{SpeakerID: e.speakerID, Session: ice.ID, Transport: ice.Transport, Peer: e.peer.State()})
	es := &st.Endpoints[len(st.Endpoints)-1]
	st.reuseLists(es)
	es.Own = append(es.Own, make([]publicationState, len(e.publications))...)
	es.Sections = append(es.Sections, make([]sectionState, len(e.negotiation.sections))...)
	if e.transport.shared.isFirst(e) {
		es.Transport = transport.AppendCheckpoint(bufpool.Get(768+96*len(e.negotiation.sections)+e.transport.shared.estimateStateBytes()), e.transport.session, now, st.Lease)
	}
	for i, p := range e.publications {
		if p.media != nil {
			es.Own[i].Open, es.Own[i].Track = true, p.media.State(now)
		}
	}
	for i, s := range e.negotiation.sections {
		if s.slot != nil {
			es.Sections[i].Leg = s.slot.leg.State(now)
		}
	}
}

// captureControl adds what the conference's lock guards.
func captureControl(e *endpoint, es *endpointState) {
	es.ID, es.Label, es.State, es.Videos = e.id, e.label, e.transport.state, e.subscription.maxVideos
	es.Circle, es.SpeakerRank = e.group.name, slices.Index(e.group.recent, &e.publisher)+1
	es.Negotiation = e.negotiation.negotiationState
	es.Certificate, es.Ufrag, es.Pwd = e.transport.fingerprint, e.transport.remote.Ufrag, e.transport.remote.Pwd
	es.Client = Fingerprint{Algorithm: e.transport.remote.Fingerprint.Algorithm(), Value: e.transport.remote.Fingerprint.Value()}
	if e.transport.shared != nil {
		es.Data = e.transport.shared.encodeReference()
	} else if e.data != nil || !e.negotiation.clientOffers && !e.conf.node.cfg.NoData { // the client may request data channels later
		es.DTLS = e.shard.dtls.Export(e.transport.id)
	}
	if e.data != nil {
		es.Data = e.data.Export()
	}

	for i, p := range e.publications {
		ps := &es.Own[i]
		ps.ID, ps.Source, ps.Simulcast, ps.Encrypted, ps.Muted = p.id, p.source, p.simulcast, p.encrypted, p.muted
		ps.Track.Live = p.live // if EventTrackLive is still to come, the next owner emits it
		ps.Codecs = make([]string, len(p.codecs))
		for j := range p.codecs {
			ps.Codecs[j] = p.codecs[j].Name
		}
	}
	for i, s := range e.negotiation.sections {
		x := &es.Sections[i]
		if s.wasSimulcast {
			es.WasSimulcast |= 1 << i
		}
		x.MID, x.Kind, x.Source, x.Own, x.Track = s.mid, s.kind, s.source, slices.Index(e.publications, s.pub), -1
		x.Slot, x.Negotiated, x.Deferred, x.Lost = s.slot != nil, s.negotiated, s.deferred, s.lost
		if x.Slot && s.slot.track != nil {
			x.Track, x.Paused = s.slot.track.index, s.slot.paused
		}
	}
}
