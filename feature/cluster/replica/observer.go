package replica

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
)

// observedMeetings is roughly how many meetings of a node have an observer.
const observedMeetings = 8

// addObserver appends a node that clients cannot reach, if there is one. It exchanges ICE checks with
// them and so notices its repair, but gets neither keys nor the meeting.
func (s *succession) addObserver(m *Manager, room string, wanted []*follower) []*follower {
	candidates := slices.DeleteFunc(slices.Clone(m.cfg.Members.List()), func(n node.Info) bool {
		return !n.Avoided() || n.State != node.Alive || m.peers.get(n.ID) == nil || time.Now().Before(s.passedOver[n.ID]) ||
			!m.cfg.AllowStandby(room, n) || slices.ContainsFunc(wanted, func(f *follower) bool { return f.info.ID == n.ID })
	})
	if s.lot == 0 {
		s.lot = rand.Float64()
	}
	if len(candidates) == 0 || s.lot*float64(m.cfg.Members.Self().Load.Meetings) > observedMeetings {
		return wanted
	}
	for _, f := range s.followers {
		if !f.failed && !f.conn.closed() && slices.ContainsFunc(candidates, func(n node.Info) bool { return n.ID == f.info.ID }) {
			f.observer = true
			return append(wanted, f)
		}
	}
	info := candidates[rand.IntN(len(candidates))]
	if c := m.peers.get(info.ID); c != nil {
		wanted = append(wanted, &follower{info: info, conn: c, observer: true})
	}
	return wanted
}

// hasSuccessor reports whether the first of the followers may take the meeting over.
func hasSuccessor(followers []*follower) bool { return len(followers) > 0 && !followers[0].observer }
