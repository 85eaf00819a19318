package group

import (
	"slices"
	"time"

	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	joinInterval           = 200 * time.Millisecond // between two commits that only add members
	maxAdds                = 32                     // in one commit
	epochLifetime          = time.Hour
	commitTimeout          = 2 * time.Second // before the next committer is named
	commitTimeoutPerMember = 20 * time.Millisecond
	stallTimeout           = 10 * time.Second // without a commit, before the group is given up
	regroupTimeout         = time.Second      // for the new KeyPackages after a restart
	maxRefusals            = 3                // of one KeyPackage
	maxCommitBytes         = 1 << 20          // of all parts of an answer to a task
)

// sequencer is the state of the ordering of commits.
type sequencer struct {
	epoch       int64
	epochAt     time.Time
	committer   string          // of the current epoch
	receivers   int             // of the current epoch's commit and Welcome
	rejections  int             // of those by their receivers
	staleLeaves []string        // participants whose leaves are to be removed
	tasks       map[string]task // outstanding for the next epoch, by committer
	lastTask    int64

	orderedAt    time.Time // when the first task for the next epoch was due; zero if none is
	taskDeadline time.Time // when the next committer is named
	nextAddAt    time.Time
	regroupUntil time.Time
}

// task is an order to commit, with the parts of the answer that have arrived.
type task struct {
	wire.E2EETask
	commit, welcome, chatKeys string
}

// dropLeaf schedules the removal of a member's leaf.
func (s *sequencer) dropLeaf(m *member) {
	if m.hasLeaf {
		m.hasLeaf = false
		s.staleLeaves = append(s.staleLeaves, m.id)
	}
	if t, ok := s.tasks[m.id]; ok {
		delete(s.tasks, m.id)
		if t.Task == s.lastTask {
			s.taskDeadline = time.Time{}
		}
	}
}

func (s *sequencer) cancelTasks() {
	s.tasks, s.orderedAt, s.taskDeadline = nil, time.Time{}, time.Time{}
}

// OfferKeyPackage stores the KeyPackage of a participant that is not in the group.
func (g *Group) OfferKeyPackage(id, keyPackage string, now time.Time) *wire.Error {
	m, err := g.sender(id)
	switch {
	case err != nil:
		return err
	case keyPackage == "":
		return &wire.Error{Code: wire.BadRequest, Message: "field keyPackage is empty"}
	case m.hasLeaf || m.keyPackage != "":
		return &wire.Error{Code: wire.Conflict, Message: "the client is a member or has sent a KeyPackage already"}
	}
	m.keyPackage, m.refusals = keyPackage, 0
	g.Advance(now)
	return nil
}

// Commit takes a part of the answer to a task. The first complete answer for an epoch is accepted.
func (g *Group) Commit(id string, r *wire.E2EECommit, now time.Time) *wire.Error {
	m, err := g.sender(id)
	if err != nil {
		return err
	}
	t, ok := g.commits.tasks[id]
	if !ok || t.Task != r.Task {
		return &wire.Error{Code: wire.Conflict, Message: "the task is not outstanding: another commit may have been accepted"}
	}
	t.commit, t.welcome, t.chatKeys = t.commit+r.Commit, t.welcome+r.Welcome, t.chatKeys+r.ChatKeys
	adds := slices.ContainsFunc(t.Add, func(a wire.E2EEAdd) bool { return !slices.Contains(r.Refused, a.Participant) })
	switch {
	case len(t.commit)+len(t.welcome)+len(t.chatKeys) > maxCommitBytes:
		return &wire.Error{Code: wire.TooLarge, Message: "the commit and its Welcome exceed 1 MiB"}
	case r.More:
		g.commits.tasks[id] = t
		return nil
	case t.commit == "":
		return &wire.Error{Code: wire.BadRequest, Message: "field commit is missing"}
	case adds && t.welcome == "":
		return &wire.Error{Code: wire.BadRequest, Message: "field welcome is missing"}
	}
	g.acceptCommit(m, t, r.Refused, now)
	g.Advance(now)
	return nil
}

func (g *Group) acceptCommit(committer *member, t task, refused []string, now time.Time) {
	s := &g.commits
	s.cancelTasks()
	s.epoch, s.epochAt, s.committer, s.rejections = t.Epoch, now, committer.id, 0
	s.staleLeaves = slices.DeleteFunc(s.staleLeaves, func(id string) bool { return slices.Contains(t.Remove, id) })
	if t.Create {
		committer.hasLeaf, committer.keyPackage = true, ""
		s.staleLeaves, s.regroupUntil = nil, time.Time{}
	}
	members := g.selectIDs(func(m *member) bool { return m.hasLeaf })
	g.out.Send(&wire.E2EECommitted{Epoch: t.Epoch, Commit: t.commit}, members...)
	g.out.Count(CommitAccepted)

	var welcomed []string
	for _, add := range t.Add {
		m := g.find(add.Participant)
		current := m != nil && m.keyPackage == add.KeyPackage
		switch {
		case slices.Contains(refused, add.Participant):
			committer.demerits++ // another member gives a second opinion
			if current {
				g.countRefusal(m)
			}
		case current:
			m.hasLeaf, m.keyPackage = true, ""
			welcomed = append(welcomed, m.id)
		default:
			s.staleLeaves = append(s.staleLeaves, add.Participant)
		}
	}
	s.receivers = len(members) - 1 + len(welcomed)
	if len(welcomed) > 0 {
		g.out.Send(&wire.E2EEWelcome{Epoch: t.Epoch, Welcome: t.welcome, ChatKeys: t.chatKeys}, welcomed...)
	}
}

func (g *Group) countRefusal(m *member) {
	if m.refusals++; m.refusals == maxRefusals {
		m.keyPackage = ""
		g.out.Send(&wire.E2EEExcluded{Reason: wire.ResetRefused}, m.id)
	}
}

// Reset takes a member's report that it cannot process the commit or Welcome of an epoch. Its leaf
// is replaced; if most receivers of the current epoch report it, the group is restarted.
func (g *Group) Reset(id string, epoch int64, now time.Time) *wire.Error {
	m, err := g.sender(id)
	if err != nil || !m.hasLeaf {
		return err // without a leaf, it has been sent e2eeReset already
	}
	g.out.Count(ResetReported)
	s := &g.commits
	if epoch == s.epoch && id != s.committer {
		s.rejections++
	}
	if 2*s.rejections > s.receivers {
		if committer := g.find(s.committer); committer != nil {
			committer.demerits++
		}
		g.restart(wire.ResetRestart, now)
	} else {
		s.dropLeaf(m)
		g.out.Send(&wire.E2EEExcluded{Reason: wire.ResetRequested}, id)
	}
	g.Advance(now)
	return nil
}

// restart gives the group up. The next task creates a new one.
func (g *Group) restart(reason wire.ResetReason, now time.Time) {
	s := &g.commits
	s.cancelTasks()
	s.staleLeaves, s.rejections = nil, 0
	members := g.selectIDs(func(m *member) bool { return m.hasLeaf })
	if len(members) == 0 {
		return
	}
	for _, m := range g.members {
		m.hasLeaf = false
	}
	s.regroupUntil = now.Add(regroupTimeout)
	g.out.Send(&wire.E2EEExcluded{Reason: reason}, members...)
	g.out.Count(Restarted)
}
