package replica

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
)

// succession is the ordered list of a meeting's standbys. Their ICE candidates have been offered
// with priorities in this order, so a standby keeps its position for as long as it is usable.
type succession struct {
	followers   []*follower
	inherited   []node.ID             // the previous owner's list, until the first choice
	passedOver  map[node.ID]time.Time // until when
	unannounced bool                  // the meeting does not have this list yet
	refreshing  int                   // participants whose ICE restart is under way
	home        homeward
	lot         float64 // random; decides whether the meeting takes an observer
}

// follower is a standby as the owner sees it.
type follower struct {
	info node.Info
	conn *conn

	witnessRefusals map[node.ID]int // how often it could not reach each proposed witness
	nodeWitnessAt   time.Time       // until then, the database is preferred to a third node
	registration    *registration   // of its next term with the database; may be nil

	acknowledged kind      // the last request that it accepted
	sent         iceState  // of the last ICE-only checkpoint; zero if it holds keys
	sentAt       time.Time // of the last checkpoint of any kind
	unreached    []string  // participants that have no validated pair with it
	failed       bool
	refused      bool // it is passed over for refusalBackoff
	observer     bool // see addObserver
}

type iceState struct {
	digest     [32]byte
	generation uint64
}

// choose returns the standbys that the meeting should have now.
func (s *succession) choose(m *Manager, meeting Meeting) (wanted []*follower) {
	if m.suspended.Load() || !meeting.Movable() || !m.peers.settled() {
		return nil
	}
	now := time.Now()
	for _, f := range s.followers {
		if f.refused {
			if s.passedOver == nil {
				s.passedOver = map[node.ID]time.Time{}
			}
			s.passedOver[f.info.ID] = now.Add(refusalBackoff)
		}
		// The connection decides whether the node is alive; gossip may be wrong about that.
		info, ok := m.cfg.Members.Get(f.info.ID)
		if f.observer = false; info.Avoided() || len(wanted) == maxStandbys {
			continue
		}
		if ok && info.State != node.Draining && info.State != node.Left && !f.failed && !f.conn.closed() && m.cfg.AllowStandby(meeting.Room(), info) {
			wanted = append(wanted, f)
		}
	}
	add := func(info node.Info) {
		known := slices.ContainsFunc(wanted, func(f *follower) bool { return f.info.ID == info.ID })
		if known || len(wanted) == maxStandbys {
			return
		}
		if f := s.newFollower(m, meeting.Room(), info); f != nil {
			wanted = append(wanted, f)
		}
	}
	for _, id := range s.inherited {
		if info, ok := m.cfg.Members.Get(id); ok {
			add(info)
		}
	}
	if len(wanted) < maxStandbys {
		for _, info := range m.cfg.Rank(meeting.Room()) {
			add(info)
		}
	}
	if detoured := m.cfg.IsDetoured; detoured != nil && len(wanted) > 1 && detoured(meeting.Room(), wanted[0].info.ID) && !detoured(meeting.Room(), wanted[1].info.ID) {
		wanted[0], wanted[1] = wanted[1], wanted[0]
	}
	s.home.review(m, meeting.Room())
	region := cmp.Or(s.home.getDestination(), m.cfg.Members.Self().Region)
	return s.addObserver(m, meeting.Room(), s.preferRegion(m, meeting.Room(), region, wanted))
}

// newFollower returns nil if a node cannot become a standby now.
func (s *succession) newFollower(m *Manager, room string, info node.Info) *follower {
	c := m.peers.get(info.ID)
	if c == nil || !info.Eligible() || time.Now().Before(s.passedOver[info.ID]) || !m.cfg.AllowStandby(room, info) {
		return nil
	}
	return &follower{info: info, conn: c}
}

// preferRegion replaces a hot standby outside the meeting's region, with which a cut of the site would interrupt
// the meeting. A node of that region first takes the second position, until it has accepted a checkpoint.
func (s *succession) preferRegion(m *Manager, room, region string, wanted []*follower) []*follower {
	if len(wanted) < 2 || wanted[0].info.Region == region {
		return wanted
	}
	isPreferred := func(n node.Info) bool {
		return n.Region == region && (m.cfg.IsDetoured == nil || !m.cfg.IsDetoured(room, n.ID))
	}
	if next := wanted[1]; isPreferred(next.info) {
		if !next.sentAt.IsZero() {
			return wanted[1:]
		}
		return wanted
	}
	for _, info := range m.cfg.Rank(room) {
		if f := s.newFollower(m, room, info); f != nil && isPreferred(info) {
			return []*follower{wanted[0], f}
		}
	}
	return wanted
}

// replace makes wanted the list. It returns the standbys whose node is no longer in it.
func (s *succession) replace(wanted []*follower) (removed []*follower, changed bool) {
	for _, old := range s.followers {
		if !slices.ContainsFunc(wanted, func(f *follower) bool { return f.info.ID == old.info.ID }) {
			removed = append(removed, old)
		}
	}
	changed = !slices.Equal(s.followers, wanted) || s.inherited != nil
	s.followers, s.inherited = wanted, nil
	return removed, changed
}

func (s *succession) ids() []node.ID {
	out := make([]node.ID, len(s.followers))
	for i, f := range s.followers {
		out[i] = f.info.ID
	}
	return out
}

func (s *succession) infos() []node.Info {
	out := make([]node.Info, len(s.followers))
	for i, f := range s.followers {
		out[i] = f.info
	}
	return out
}

// refresh restarts ICE for the participants that could not follow the first standby.
func (s *succession) refresh(ctx context.Context, meeting Meeting) {
	s.refreshing, _ = meeting.RefreshStandby(ctx, s.followers[0].unreached) // fails only if the meeting has ended
}

// followable reports whether every participant would follow the first standby.
func (s *succession) followable() bool {
	return len(s.followers) > 0 && s.refreshing == 0 && len(s.followers[0].unreached) == 0
}
