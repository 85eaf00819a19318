package group

import (
	"slices"
	"time"

	"github.com/sotto-edge/sotto/signaling/wire"
)

func (g *Group) exists() bool {
	return slices.ContainsFunc(g.members, func(m *member) bool { return m.hasLeaf })
}

func (g *Group) hasJoiners() bool {
	return slices.ContainsFunc(g.members, func(m *member) bool { return m.keyPackage != "" })
}

// membershipChanging reports whether a commit that adds or removes a member is due.
func (g *Group) membershipChanging() bool {
	return g.hasJoiners() || len(g.commits.staleLeaves) > 0 && g.exists()
}

// commitDueAt returns when the next commit is to be ordered, if one is needed.
func (g *Group) commitDueAt() (at time.Time, needed bool) {
	s := &g.commits
	switch {
	case g.policy.Level == wire.EncryptionOff:
		return time.Time{}, false
	case !g.exists():
		// After a restart the members enter the new group together, so that their media goes on.
		if slices.ContainsFunc(g.members, func(m *member) bool { return m.keyPackage == "" && m.responsive() }) {
			return s.regroupUntil, g.hasJoiners()
		}
		return time.Time{}, g.hasJoiners()
	case len(s.staleLeaves) > 0:
		return time.Time{}, true
	case g.hasJoiners():
		return s.nextAddAt, true
	}
	return s.epochAt.Add(epochLifetime), true
}

// commitDeadline returns when orderCommit or expireTasks has something to do.
func (g *Group) commitDeadline() time.Time {
	s := &g.commits
	if !s.taskDeadline.IsZero() {
		return s.taskDeadline
	}
	if !s.orderedAt.IsZero() {
		return s.orderedAt.Add(stallTimeout)
	}
	if at, needed := g.commitDueAt(); needed {
		return at
	}
	return time.Time{}
}

// expireTasks passes over a committer that is late, and gives up a group in which none commits.
func (g *Group) expireTasks(now time.Time) {
	s := &g.commits
	if !s.taskDeadline.IsZero() && !now.Before(s.taskDeadline) {
		s.taskDeadline = time.Time{}
		for _, m := range g.members {
			if t, ok := s.tasks[m.id]; ok && t.Task == s.lastTask {
				m.stalled = true
				m.demerits++
				g.out.Count(CommitTimedOut)
			}
		}
	}
	if s.orderedAt.IsZero() || !s.taskDeadline.IsZero() || now.Before(s.orderedAt.Add(stallTimeout)) {
		return
	}
	s.cancelTasks()
	if g.hasJoiners() {
		g.restart(wire.ResetRestart, now)
	}
}

// orderCommit names a committer if a commit is due and no committer is within its time.
func (g *Group) orderCommit(now time.Time) {
	s := &g.commits
	at, needed := g.commitDueAt()
	if !needed || now.Before(at) || !s.taskDeadline.IsZero() || !g.transition.settled {
		return
	}
	if s.orderedAt.IsZero() {
		s.orderedAt, s.tasks = now, map[string]task{}
	}
	create := !g.exists()
	committer := g.chooseCommitter(create)
	if committer == nil {
		return
	}
	s.lastTask++
	t := wire.E2EETask{Task: s.lastTask, Epoch: s.epoch + 1, Create: create}
	if !create {
		t.Remove = slices.Clone(s.staleLeaves)
	}
	for _, m := range g.members {
		if m.keyPackage != "" && m != committer && len(t.Add) < maxAdds {
			t.Add = append(t.Add, wire.E2EEAdd{Participant: m.id, KeyPackage: m.keyPackage})
		}
	}
	if len(t.Add) > 0 {
		s.nextAddAt = now.Add(joinInterval)
	}
	s.tasks[committer.id] = task{E2EETask: t}
	s.taskDeadline = now.Add(commitTimeout + time.Duration(len(g.members))*commitTimeoutPerMember)
	g.out.Send(&t, committer.id)
}

// chooseCommitter returns the connected member without a task that has the best record, and of
// those the one that joined first; nil if there is none.
func (g *Group) chooseCommitter(create bool) *member {
	var best *member
	for _, m := range g.members {
		_, asked := g.commits.tasks[m.id]
		able := m.hasLeaf || create && m.keyPackage != ""
		if asked || !able || !m.connected {
			continue
		}
		if best == nil || best.stalled && !m.stalled || best.stalled == m.stalled && m.demerits < best.demerits {
			best = m
		}
	}
	return best
}
