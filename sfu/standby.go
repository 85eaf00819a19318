package sfu

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/system/bufpool"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/transport"
)

// probeInterval is how often at most an Update makes a standby check the clients that have no validated
// pair with it.
const probeInterval = 3 * time.Second

// Standby is a conference of another node that this node can take over. It keeps a candidate pair with
// each client valid and holds the last Handover; tracks, legs and SRTP contexts are built only by
// Activate, so that an Update is cheap. Its methods may be called from any goroutine, one
// at a time.
type Standby struct {
	node *Node
	conf *conference // holds the id and the lock; nil after a failed Import

	*standbyCopy // behind a pointer, so that Standby is comparable
}

// standbyCopy is the content of a Standby, guarded by the conference's lock. The standby is open while
// conference.standby refers to it.
type standbyCopy struct {
	sessions map[transport.SessionID]*standbySession
	digest   [32]byte
	probedAt mono.Time
	raw      []byte           // the last Handover, unless it was ICE-only
	state    *conferenceState // decoded from raw
}

// standbySession is one session of a Standby.
type standbySession struct {
	participant ParticipantID
	shard       *shard
	ice         *transport.Standby // belongs to the shard's thread
}

// Import makes this node a standby for a conference. It is best done before a client gets its first
// offer, and repeated with Update after every change. The Standby keeps a copy of h's bytes.
// ErrConflict says that the conference is already on this node.
func (n *Node) Import(ctx context.Context, h Handover) (*Standby, error) {
	s := &Standby{node: n, standbyCopy: &standbyCopy{sessions: make(map[transport.SessionID]*standbySession)}}
	return s, s.Update(ctx, h)
}

// Update applies a later Handover of the same conference, of any mode. Validated pairs stay, and the keys
// of the previous Handover are wiped. If h cannot be parsed nothing changes; if one of its sessions is
// refused the Standby is closed, and a further Update imports the conference again.
func (s *Standby) Update(ctx context.Context, h Handover) error {
	raw := append(bufpool.Get(len(h.b)), h.b...)
	st, err := decodeHandover(raw)
	defer func() { // of this Handover, or of the one that it has replaced
		if bufpool.Put(raw); st != nil {
			recycleState(st)
		}
	}()
	if err != nil {
		return err
	}
	if s.conf != nil && s.conf.id != st.ID {
		return fmt.Errorf("%w: the handover is of another conference", ErrConflict)
	}
	c, err := s.node.enter(ctx, st.ID, true)
	if err != nil {
		return err
	}
	defer c.leave()
	if c.standby != s {
		if s.sessions == nil || len(c.endpoints) > 0 || c.bridge != nil || c.away {
			return fmt.Errorf("%w: the conference is already on this node", ErrConflict)
		}
		c.standby, c.away, s.conf = s, true, c
		countStandbyConference(s.node, 1)
	}
	if err := s.updateSessions(st, h.ICEDigest()); err != nil {
		s.discard()
		return err
	}
	if st.Media {
		s.raw, raw = raw, s.raw
		s.state, st = st, s.state
	} else {
		s.wipe()
	}
	return nil
}

// updateSessions makes the sessions those of st. It involves the shards only if their ICE state has
// changed or a probe is due.
func (s *Standby) updateSessions(st *conferenceState, digest [32]byte) error {
	n := s.node
	changed, now := digest != s.digest, n.now()
	if !changed && now.Sub(s.probedAt) < probeInterval {
		return nil
	}
	s.digest, s.probedAt = digest, now
	wanted := make(map[transport.SessionID]bool, len(st.Sessions))
	for _, x := range st.Sessions {
		wanted[x.ID] = true
	}
	s.closeSessions(func(id transport.SessionID) bool { return !wanted[id] })

	counts := make([]int, len(n.shards))
	for _, ss := range s.sessions {
		counts[ss.shard.index]++
	}
	on := make(map[*shard][]*sessionState)
	for i := range st.Sessions {
		x := &st.Sessions[i]
		if s.sessions[x.ID] == nil {
			sh, err := placeStandby(n, x.ID, counts)
			if err != nil {
				return err
			}
			s.sessions[x.ID] = &standbySession{shard: sh}
		}
		ss := s.sessions[x.ID]
		ss.participant, on[ss.shard] = x.Participant, append(on[ss.shard], x)
	}
	probe := !st.Media || !sameAddresses(ownAddresses(n), st.Origin) // an inherited socket has its pairs
	for sh, list := range on {
		err := sh.call(func(now mono.Time) error {
			for _, x := range list {
				ss := s.sessions[x.ID]
				if changed {
					if err := ss.update(x, now); err != nil {
						return fmt.Errorf("%w: %w", ErrState, err)
					}
				}
				if probe {
					ss.ice.Probe(now)
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// update opens or updates the session on the shard's thread.
func (ss *standbySession) update(x *sessionState, now mono.Time) (err error) {
	cp := transport.NewCheckpoint(x.Transport)
	if ss.ice != nil {
		return ss.ice.Update(cp, now)
	}
	if ss.ice, err = transport.NewStandby(ss.shard.mux, cp, now); err == nil && ss.ice.Session().ID() != x.ID {
		return transport.ErrCheckpoint
	}
	return err
}

// closeSessions closes the sessions for which gone is true, and waits for their shards.
func (s *Standby) closeSessions(gone func(transport.SessionID) bool) {
	on := make(map[*shard][]*transport.Standby)
	for id, ss := range s.sessions {
		if !gone(id) {
			continue
		}
		if ss.ice != nil {
			on[ss.shard] = append(on[ss.shard], ss.ice)
		}
		releaseStandby(ss.shard, id, false)
		delete(s.sessions, id)
	}
	for sh, list := range on {
		sh.finish(func(mono.Time) {
			for _, b := range list {
				b.Session().Close()
			}
		})
	}
}

// wipe overwrites the last Handover.
func (s *Standby) wipe() {
	clear(s.raw)
	s.raw, s.state = nil, nil
}

// discard closes the standby. The caller holds the conference's lock and calls leave.
func (s *Standby) discard() {
	s.wipe()
	s.closeSessions(func(transport.SessionID) bool { return true })
	s.conf.standby, s.digest = nil, [32]byte{}
	countStandbyConference(s.node, -1)
}

// lock takes the conference's lock if the standby is open, and reports whether it is.
func (s *Standby) lock() bool {
	if s.conf == nil {
		return false
	}
	if s.conf.mu.Lock(); s.conf.standby != s {
		s.conf.mu.Unlock()
		return false
	}
	return true
}

// Unreached returns the connected participants who have no validated pair with this node, or only one
// through the owner's TURN server, sorted. A pair takes a round trip to validate after the Update that
// announces it.
func (s *Standby) Unreached() []ParticipantID { return s.listUnreached(true) }

// ReachesAll reports whether every connected participant has a validated pair with this node, if only through
// the owner's TURN server. Such a participant follows a takeover with an ICE restart.
func (s *Standby) ReachesAll() bool { return len(s.listUnreached(false)) == 0 }

func (s *Standby) listUnreached(withoutOwnerRelay bool) []ParticipantID {
	if !s.lock() {
		return nil
	}
	defer s.conf.leave()
	on := make(map[*shard][]*standbySession)
	for _, ss := range s.sessions {
		on[ss.shard] = append(on[ss.shard], ss)
	}
	var ownerRelay transport.LostRelay
	if s.state != nil && withoutOwnerRelay {
		ownerRelay = s.node.lookup.relays.findRelay(s.state.Origin, ownAddresses(s.node))
	}
	var out []ParticipantID
	for sh, list := range on {
		sh.finish(func(now mono.Time) {
			for _, ss := range list {
				if ss.ice.Unreached(now) || ownerRelay.Isolates(ss.ice, now) {
					out = append(out, ss.participant)
				}
			}
		})
	}
	slices.Sort(out)
	return out
}

// Close drops the conference and wipes its keys. It does nothing after Activate.
func (s *Standby) Close(context.Context) error {
	if s.lock() {
		defer s.conf.leave()
		s.discard()
	}
	return nil
}

// Activate makes the conference live on this node and returns its endpoints. It nominates the pair that
// each client keeps with this node; a Freeze from a process whose media port this one has inherited
// continues on the selected pairs instead. Then it emits:
//   - EventSlots for every endpoint, and EventDemand for every simulcast track;
//   - an ICE restart for clients that cannot follow: those without a validated pair that they
//     would select and that avoids the previous owner's TURN server;
//   - StateFailed, as soon as the client is heard, for sessions whose DTLS handshake was not complete;
//   - EventData with data.Moved for endpoints with data channels, whose SCTP association is restarted;
//   - EventRecording if the conference was being recorded: a new recording, or the end of the old one.
//
// There is no lease until the first Copy. An ICE-only standby is refused with ErrConflict and stays.
func (s *Standby) Activate(ctx context.Context) (map[ParticipantID]*Endpoint, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if !s.lock() {
		return nil, fmt.Errorf("%w: %w: the standby is closed or active", ErrConflict, ErrClosed)
	}
	c := s.conf
	defer c.leave()
	if s.state == nil {
		return nil, fmt.Errorf("%w: an ICE-only standby has no keys", ErrConflict)
	}
	defer s.wipe()
	placeholders, _ := s.state.listPlaceholders()
	s.closeSessions(func(id transport.SessionID) bool { return placeholders[id] })
	sessions := s.sessions
	c.standby, s.sessions = nil, nil
	countStandbyConference(s.node, -1)
	for id, ss := range sessions {
		releaseStandby(ss.shard, id, true)
	}
	t := takeover{conf: c, state: s.state, shared: map[sharedReference]*sharedTransport{}}
	if err := t.run(sessions); err != nil {
		c.close()
		return nil, err
	}
	out := make(map[ParticipantID]*Endpoint, len(c.endpoints))
	for _, e := range c.endpoints {
		out[e.id] = &Endpoint{e: e}
	}
	return out, nil
}
