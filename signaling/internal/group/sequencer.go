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
	lateCommitTimeout      = 30 * time.Second // without a commit, before tasks are repeated in the same group
	regroupTimeout         = time.Second      // for the new KeyPackages after a restart
	deferInterval          = 2 * time.Second  // before a connector is offered again to a host that is being asked
	maxRefusals            = 3                // of one KeyPackage
	maxCommitBytes         = 1 << 20          // of all parts of an answer to a task
)

// sequencer names committers and accepts one commit per epoch.
type sequencer struct {
	*roster
	link   *ViewerLink
	out    Outbox
	paused bool // no commit is ordered, because the policy is off

	epoch       int64
	epochAt     time.Time
	committer   string          // of the current epoch
	receivers   int             // of the current epoch's commit and Welcome
	rejections  int             // of those by their receivers
	staleLeaves []string        // participants whose leaves are to be removed
	tasks       map[string]task // outstanding for the next epoch, by committer
	lastTask    int64

	onlyRemovedRecorder bool // the commit of the current epoch did nothing else

	orderedAt    time.Time // when the first task for the next epoch was due; zero if none is
	taskDeadline time.Time // when the next committer is named
	nextAddAt    time.Time
	regroupUntil time.Time
}

// task is an order to commit, with the parts of the answer that have arrived.
type task struct {
	wire.E2EETask
	commit, welcome, chatKeys string
	viewerKey, linkSecret     string // from the last part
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

func (s *sequencer) acceptCommit(committer *member, t task, refused, deferred []string, now time.Time) {
	s.cancelTasks()
	s.epoch, s.epochAt, s.committer, s.rejections = t.Epoch, now, committer.id, 0
	s.staleLeaves = slices.DeleteFunc(s.staleLeaves, func(id string) bool { return slices.Contains(t.Remove, id) })
	s.onlyRemovedRecorder = len(t.Add) == 0 && len(t.Remove) == 1 && s.isRecorder(t.Remove[0]) && !s.link.needsCommit()
	if t.Create {
		committer.hasLeaf, committer.keyPackage = true, ""
		s.staleLeaves, s.regroupUntil = nil, time.Time{}
	}
	members := s.selectIDs(func(m *member) bool { return m.hasLeaf })
	s.out.Send(&wire.E2EECommitted{Epoch: t.Epoch, Commit: t.commit, LinkSecret: t.linkSecret}, members...)
	s.out.Count(CommitAccepted)

	var welcomed []string
	for _, add := range t.Add {
		m := s.find(add.Participant)
		current := m != nil && m.keyPackage == add.KeyPackage
		switch {
		case current && m.isConnector() && slices.Contains(refused, m.id) && slices.Contains(deferred, m.id):
			m.addAt = now.Add(deferInterval)
		case slices.Contains(refused, add.Participant):
			committer.demerits++ // another member gives a second opinion
			if current {
				s.countRefusal(m, now)
			}
		case current:
			m.hasLeaf, m.keyPackage = true, ""
			welcomed = append(welcomed, m.id)
		default:
			s.staleLeaves = append(s.staleLeaves, add.Participant)
		}
	}
	s.link.noteCommit(committer, t, now)
	s.receivers = len(members) - 1 + len(welcomed)
	if len(welcomed) > 0 {
		s.out.Send(&wire.E2EEWelcome{Epoch: t.Epoch, Welcome: t.welcome, ChatKeys: t.chatKeys, LinkSecret: t.linkSecret}, welcomed...)
	}
}

func (s *sequencer) countRefusal(m *member, now time.Time) {
	if m.refusals++; m.refusals == maxRefusals {
		m.keyPackage = ""
		m.backOff(now)
		s.out.Send(&wire.E2EEExcluded{Reason: wire.ResetRefused}, m.id)
	}
}

// restart gives the group up. The next task creates a new one.
func (s *sequencer) restart(reason wire.ResetReason, now time.Time) {
	s.cancelTasks()
	s.staleLeaves, s.rejections = nil, 0
	members := s.selectIDs(func(m *member) bool { return m.hasLeaf })
	if len(members) == 0 {
		return
	}
	for _, m := range s.members {
		m.hasLeaf = false
	}
	s.regroupUntil = now.Add(regroupTimeout)
	s.out.Send(&wire.E2EEExcluded{Reason: reason}, members...)
	s.out.Count(Restarted)
}
