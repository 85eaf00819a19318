package replica

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// reconnection is the longest time until a node that has returned is a witness. If the owner
// reaches it before the standby does, the term begins with the owner's next periodic review.
const reconnection = redialInterval + checkpointInterval

func TestTwoOwnersAreKilledInTurn(t *testing.T) {
	simulate(t, 3, func(s *simulation) {
		s.want("a", "b")
		s.kill("a")
		s.want("b", "") // no witness
		s.start("a")
		s.run(reconnection)
		s.want("b", "c")
		s.kill("b")
		s.want("c", "")
		if got := s.nodes["c"].Stats().Takeovers; got != 1 {
			t.Errorf("%d takeovers, want 1", got)
		}
	})
}

func TestTheNextStandbyBecomesHotAtOnce(t *testing.T) {
	simulate(t, 4, func(s *simulation) {
		s.kill("a")
		s.want("b", "c")
		if got := s.live()[0].standbys; !slices.Equal(got, []node.ID{"c", "d"}) {
			t.Errorf("standbys %v, want c and d", got)
		}
	})
}

func TestTheOwnerOutlivesItsStandbyOrItsWitness(t *testing.T) {
	for _, victim := range []node.ID{"b", "c"} {
		for name, fault := range map[string]func(*simulation, node.ID){
			"kill": (*simulation).kill,
			"cut":  func(s *simulation, id node.ID) { s.isolate(id, true) },
		} {
			t.Run(name+" "+string(victim), func(t *testing.T) {
				simulate(t, 3, func(s *simulation) {
					fault(s, victim)
					s.run(time.Minute)
					s.want("a", "")
				})
			})
		}
	}
}

func TestAnIsolatedOwnerIsReplacedAndGivesUp(t *testing.T) {
	simulate(t, 3, func(s *simulation) {
		s.isolate("a", true)
		s.run(3 * time.Second)
		if live := s.live(); len(live) != 2 {
			t.Fatalf("the meeting runs on %v, want a split brain", live)
		}
		s.run(5 * time.Second)
		s.want("b", "")
		s.isolate("a", false)
		s.run(reconnection)
		s.want("b", "c")
	})
}

func TestAnOwnerThatComesBackLearnsOfTheTakeover(t *testing.T) {
	simulate(t, 3, func(s *simulation) {
		s.isolate("a", true)
		s.run(2500 * time.Millisecond)
		s.isolate("a", false)
		s.run(500 * time.Millisecond)
		if live := s.live(); len(live) != 1 {
			t.Errorf("the meeting still runs on %v", live)
		}
		s.run(reconnection)
		s.want("b", "c")
	})
}

func TestAStandbyThatAloneLosesTheOwnerDoesNotTakeOver(t *testing.T) {
	simulate(t, 3, func(s *simulation) {
		s.net.setCut("a", "b", true)
		s.run(10 * time.Second)
		s.want("a", "")
		if got := s.nodes["a"].Stats().Evictions; got != 1 {
			t.Errorf("%d evictions, want 1", got)
		}
	})
}

func TestAWitnessThatTheStandbyCannotReachIsPassedOver(t *testing.T) {
	simulate(t, 4, func(s *simulation) {
		s.net.setCut("b", "c", true)
		s.run(2 * hangTimeout)
		s.kill("c") // the witness of the first term
		s.start("c")
		s.kill("d")
		s.run(time.Second)
		s.start("d")
		s.run(3 * time.Second)
		s.want("a", "b")
		s.kill("a")
		s.run(time.Second)
		if live := s.live(); len(live) != 1 || live[0].p.id != "b" {
			t.Errorf("the meeting runs on %v, want b", live)
		}
	})
}

func TestGossipCausesNoTakeover(t *testing.T) {
	simulate(t, 3, func(s *simulation) {
		s.setState("a", node.Failed)
		s.setState("b", node.Failed)
		s.run(10 * time.Second)
		s.want("a", "b")
	})
}

func TestARestartedWitnessGrantsNothingForAnOldTerm(t *testing.T) {
	simulate(t, 3, func(s *simulation) {
		s.isolate("a", true)
		s.kill("c")
		s.start("c")
		s.run(time.Minute)
		if live := s.live(); len(live) != 0 {
			t.Errorf("the meeting runs on %v", live)
		}
		if !s.nodes["b"].Prepare(testRoom) {
			t.Error("the room cannot be used again")
		}
	})
}

func TestDrainRotatesThroughAllNodes(t *testing.T) {
	simulate(t, 3, func(s *simulation) {
		for _, step := range [][3]node.ID{{"a", "b", "c"}, {"b", "c", "a"}, {"c", "a", "b"}} {
			s.drain(step[0])
			s.want(step[1], step[2])
			s.kill(step[0])
			s.start(step[0])
			s.run(reconnection)
			s.want(step[1], step[2])
		}
	})
}

func TestTwoNodesDrainButDoNotTakeOver(t *testing.T) {
	simulate(t, 2, func(s *simulation) {
		s.want("a", "")
		s.drain("a")
		s.want("b", "")
		s.kill("b")
		s.run(time.Minute)
		if live := s.live(); len(live) != 0 {
			t.Errorf("the meeting runs on %v without a witness", live)
		}
	})
}

func TestAMeetingStaysIfTheTargetReadsOnlyItsICEState(t *testing.T) {
	simulate(t, 2, func(s *simulation) {
		s.live()[0].locked(func() { s.failing = map[string]bool{"decode": true} })
		s.drain("a")
		s.run(refusalBackoff * 3 / 2)
		s.want("a", "")
		s.live()[0].locked(func() { s.failing = nil })
		s.run(refusalBackoff)
		s.want("b", "")
	})
}

func TestADrainingStandbyIsReplaced(t *testing.T) {
	simulate(t, 3, func(s *simulation) {
		s.drain("b")
		s.want("a", "c")
		if _, ok := s.nodes["b"].Lookup(testRoom); ok {
			t.Error("the draining node still has a copy")
		}
	})
}

func TestAnOverloadedStandbyDoesNotTakeOver(t *testing.T) {
	simulate(t, 3, func(s *simulation) {
		s.mu.Lock()
		s.detoured = []node.ID{"b"}
		s.mu.Unlock()
		s.run(2 * time.Second)
		s.want("a", "c")
		s.kill("a")
		s.want("c", "")
	})
}

func TestAMoveWaitsForParticipantsThatCannotFollow(t *testing.T) {
	simulate(t, 3, func(s *simulation) {
		s.live()[0].locked(func() { s.unreached = []string{"p"} })
		s.drain("a")
		s.run(2 * time.Second)
		s.want("a", "b")
		if s.nodes["a"].Stats().Protected != 0 {
			t.Error("the meeting counts as protected")
		}
		s.live()[0].locked(func() {
			if s.unreached = nil; !slices.Contains(s.refreshed, "p") {
				t.Error("ICE was not restarted")
			}
		})
		s.want("b", "c")
	})
}

func TestAParticipantOnTheOwnersRelayKeepsTheVerdict(t *testing.T) {
	for relayed, want := range map[bool]int{true: 0, false: 1} {
		simulate(t, 3, func(s *simulation) {
			s.live()[0].locked(func() { s.unreached, s.relayed = []string{"p"}, relayed })
			s.run(10 * time.Second)
			if got := s.nodes["a"].CountUnprotected(3 * time.Second); got["b"] != want || s.nodes["a"].Stats().Protected != 0 {
				t.Errorf("relayed: %t, unprotected: %v, %+v", relayed, got, s.nodes["a"].Stats())
			}
		})
	}
}

func TestAStandbyThatRefusesCheckpointsIsPassedOver(t *testing.T) {
	simulate(t, 3, func(s *simulation) {
		s.live()[0].locked(func() { s.refusing["b"] = true })
		s.run(time.Minute)
		s.want("a", "c")
		if got := s.nodes["b"].Stats().Refused; got == 0 || got > 7 {
			t.Errorf("%d checkpoints refused in a minute, want one in ten seconds", got)
		}
	})
}

func TestAnEndedMeetingLeavesNothing(t *testing.T) {
	simulate(t, 3, func(s *simulation) {
		if s.nodes["b"].Prepare(testRoom) {
			t.Error("a second meeting may start on the standby")
		}
		m := s.live()[0]
		m.locked(func() { m.Events++; m.end() })
		s.run(100 * time.Millisecond)
		if s.seen != m.Events {
			t.Error("the last output was not sent")
		}
		for id, p := range s.nodes {
			if _, ok := p.Lookup(testRoom); ok || len(p.witness.terms) > 0 || len(p.standbys.rooms) > 0 {
				t.Errorf("%s keeps state", id)
			}
		}
	})
}

// The simulation fails if a new owner lacks an event that clients have seen.
func TestAMeetingThatEndsDuringAPartitionHasOneOutcome(t *testing.T) {
	for name, c := range map[string]struct {
		nodes int
		fault func(*simulation)
		heir  node.ID // empty: the end takes effect
	}{
		"the owner is isolated": {3, func(s *simulation) { s.isolate("a", true) }, "b"},
		"the standby is lost":   {3, func(s *simulation) { s.isolate("b", true) }, ""},
		"the standby has won": {2, func(s *simulation) {
			s.isolate("a", true)
			s.db.change(func() {
				for term := range s.db.winners {
					s.db.winners[term] = "b"
				}
			})
		}, "b"},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, c.nodes, func(s *simulation) {
				s.connectDatabase(c.nodes == 2)
				s.want("a", "b")
				m := s.live()[0]
				c.fault(s)
				m.locked(func() { m.Events += 1000; m.end() })
				s.run(2 * decisionTimeout)
				if isSent := s.seen >= m.Events; isSent != (c.heir == "") {
					t.Errorf("the last output was sent: %t", isSent)
				}
				if c.heir != "" {
					s.want(c.heir, "")
				} else if live := s.live(); len(live) != 0 {
					t.Errorf("the meeting runs on %v", live)
				}
			})
		})
	}
}

func TestAnUnconfirmedEndIsReported(t *testing.T) {
	simulate(t, 3, func(s *simulation) {
		s.want("a", "b")
		m, owner, reasons := s.live()[0], s.nodes["a"].Manager, make(chan string, 2)
		owner.cfg.Ended = func(_, reason string) { reasons <- reason }
		s.isolate("a", true)
		m.locked(func() { m.end() })
		s.run(2 * decisionTimeout)
		if count := owner.counters.abandoned.Load(); count != 1 || len(reasons) != 1 || <-reasons != "isolated" {
			t.Errorf("%d meetings were counted, or the end was not reported once as isolated", count)
		}
	})
}

func TestASuspendedOwnerIsNotTakenOver(t *testing.T) {
	simulate(t, 3, func(s *simulation) {
		if err := s.nodes["a"].Suspend(context.Background()); err != nil {
			t.Fatal(err)
		}
		s.want("a", "")
		s.nodes["a"].Resume()
		s.want("a", "b")
		if err := s.nodes["a"].Suspend(context.Background()); err != nil {
			t.Fatal(err)
		}
		s.kill("a")
		s.run(time.Minute)
		if live := s.live(); len(live) != 0 {
			t.Errorf("the meeting runs on %v", live)
		}
	})
}

// The simulation checks the invariants at every step. After the faults end, a meeting that has
// survived must have one owner and a hot standby.
func TestRandomFaults(t *testing.T) {
	suite.SkipIfShort(t)
	histories, survived := 30, 0
	if suite.Selected(suite.Cluster) {
		histories = 400
	}
	for seed := range histories {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(uint64(seed), 0))
			nodes, withDatabase := 2+seed%3, seed%3 == 0 || seed%2 == 0
			simulate(t, nodes, func(s *simulation) {
				s.connectDatabase(withDatabase)
				pick := func() node.ID { return s.ids[random.IntN(len(s.ids))] }
				for range 8 {
					switch id := pick(); random.IntN(8) {
					case 0:
						s.kill(id)
						s.start(id)
					case 1:
						s.isolate(id, true)
					case 2:
						s.net.setCut(id, pick(), true)
					case 3:
						s.drain(id)
					case 4:
						s.db.failOver()
					case 5:
						s.db.change(func() { s.db.lostReplies = 3 })
					default:
						for _, id := range s.ids {
							s.isolate(id, false)
						}
					}
					s.run(time.Duration(random.IntN(2500)) * time.Millisecond)
				}
				for _, id := range s.ids {
					s.isolate(id, false)
					s.nodes[id].SetDraining(false)
					s.setState(id, node.Alive)
				}
				s.run(refusalBackoff + decisionTimeout)
				if live := s.live(); len(live) > 0 {
					survived++
					status, _ := live[0].p.Status(testRoom)
					if s.want(live[0].p.id, status.Standby); status.Standby == "" {
						t.Error("no hot standby")
					}
				}
			})
		})
	}
	if t.Logf("%d of %d meetings survived", survived, histories); survived < histories/4 {
		t.Error("too few meetings survived for the histories to prove anything")
	}
}
