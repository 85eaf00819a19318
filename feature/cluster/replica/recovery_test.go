package replica

import (
	"context"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
)

func (s *simulation) suspend(p *process) {
	s.t.Helper()
	if err := p.Suspend(context.Background()); err != nil {
		s.t.Fatal(err)
	}
}

// An upgrade that fails after the request to activate drops the meetings and resumes.
func TestResumeReportsTheMeetingsThatEndedMeanwhile(t *testing.T) {
	simulate(t, 3, func(s *simulation) {
		s.suspend(s.nodes["a"])
		s.live()[0].Abandon()
		s.run(time.Second)
		if !s.isAnnounced("a") {
			t.Fatal("the end was reported, although the next process may have the meeting")
		}
		s.nodes["a"].Resume()
		if s.isAnnounced("a") {
			t.Error("the node still claims the room")
		}
	})
}

func TestResumeKeepsAMeetingThatWasTakenBack(t *testing.T) {
	simulate(t, 3, func(s *simulation) {
		s.suspend(s.nodes["a"])
		m := s.live()[0]
		m.Abandon()
		s.run(time.Second)
		clear(s.owners) // a new instance counts its generations from 1
		s.nodes["a"].open(m.state)
		s.nodes["a"].Resume()
		if s.want("a", "b"); !s.isAnnounced("a") {
			t.Error("the node no longer claims the room")
		}
	})
}

// A standby that got keys after Suspend would take over while the next process sends.
func TestSuspendWaitsForATermThatIsBeginning(t *testing.T) {
	simulate(t, 3, func(s *simulation) {
		s.drain("b")
		s.drain("c")
		s.want("a", "")
		s.live()[0].locked(func() { s.gateDelay = time.Second })
		s.setState("b", node.Alive)
		s.run(500 * time.Millisecond)
		a := s.nodes["a"]
		s.suspend(a)
		before := a.Stats().Checkpoints
		s.run(5 * time.Second)
		if n := a.Stats().Checkpoints - before; n > 0 {
			t.Errorf("%d checkpoints were sent after Suspend had returned", n)
		}
	})
}

func TestAMeetingThatFreezesWithoutACheckpointIsAbandoned(t *testing.T) {
	simulate(t, 3, func(s *simulation) {
		m := s.live()[0]
		m.locked(func() { s.failing = map[string]bool{"freeze": true} })
		s.drain("a")
		s.run(time.Second)
		m.locked(func() {
			if !m.over || !m.silenced {
				t.Errorf("frozen: %t, abandoned: %t", m.over, m.silenced)
			}
		})
		if lost := s.nodes["a"].Stats().Lost; lost != 1 {
			t.Errorf("%d failed handovers, want 1", lost)
		}
		s.wantNoState()
	})
}

// wantNoState checks that any node can start the next meeting in the room.
func (s *simulation) wantNoState() {
	s.t.Helper()
	for id, p := range s.nodes {
		if !p.Prepare(testRoom) || len(p.witness.terms) > 0 {
			s.t.Errorf("%s keeps a copy or a term", id)
		}
	}
}

func TestARefusedMoveFreesTheRoom(t *testing.T) {
	simulate(t, 3, func(s *simulation) {
		s.live()[0].locked(func() { s.failing = map[string]bool{"activate": true} })
		s.drain("a")
		s.run(time.Second)
		if live := s.live(); len(live) != 0 {
			t.Fatalf("the meeting runs on %v", live)
		}
		s.wantNoState()
	})
}

// A suspended owner leaves its standbys to the next process, and does not tell them of the end.
func TestACopyExpiresWhileItsOwnerIsConnected(t *testing.T) {
	simulate(t, 3, func(s *simulation) {
		s.suspend(s.nodes["a"])
		s.live()[0].Abandon()
		s.nodes["a"].Resume()
		s.run(orphanTimeout + 5*time.Second)
		s.wantNoState()
	})
}

func TestTheCopiesOfARunningMeetingDoNotExpire(t *testing.T) {
	simulate(t, 3, func(s *simulation) {
		for range 2 * orphanTimeout / time.Second {
			s.run(time.Second)
			for id, p := range s.nodes {
				if _, ok := p.Lookup(testRoom); !ok {
					t.Fatalf("%s has lost its copy", id)
				}
			}
		}
	})
}
