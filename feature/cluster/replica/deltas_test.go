package replica

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/test/lab/suite"
)

// describeMeeting returns a state in which each event changes one of 400 lines. It is too small for deltas at times.
func describeMeeting(events int) string {
	var b strings.Builder
	for line := range 400 - 300*(events/100%5/4) {
		fmt.Fprintf(&b, "line %d was last changed by event %d of the meeting;", line, (events+line)/400*400-line)
	}
	return b.String()
}

// The simulation compares every state that a standby gets with the full checkpoint, and checks each takeover.
func TestStandbyFollowsDeltasThroughGapsAndRestarts(t *testing.T) {
	suite.SkipIfShort(t)
	var total Stats
	for seed := range uint64(12) {
		simulate(t, 3, func(s *simulation) {
			r := rand.New(rand.NewPCG(seed, 0))
			s.mu.Lock()
			s.body = describeMeeting
			s.mu.Unlock()
			count := func(p *process) {
				stats := p.Stats()
				total.Deltas, total.Gaps, total.Takeovers = total.Deltas+stats.Deltas, total.Gaps+stats.Gaps, total.Takeovers+stats.Takeovers
			}
			for range 5 {
				s.run(time.Duration(r.IntN(2000)) * time.Millisecond)
				owner := s.live()[0].p
				status, _ := owner.Status(testRoom)
				standby := s.nodes[status.Standby]
				if standby == nil {
					t.Fatalf("seed %d: no standby", seed)
				}
				switch fault := r.IntN(4); fault {
				case 0:
					standby.loseBase()
				case 1:
					s.net.setCut(owner.id, standby.id, true)
					s.run(time.Duration(r.IntN(1500)) * time.Millisecond)
					s.net.setCut(owner.id, standby.id, false)
				default:
					victim := []*process{owner, standby}[fault-2]
					count(victim)
					s.kill(victim.id)
					s.run(time.Second)
					s.start(victim.id)
				}
				s.run(reconnection)
			}
			for _, p := range s.nodes {
				count(p)
			}
		})
	}
	if total.Deltas < 1000 || total.Gaps == 0 || total.Takeovers == 0 {
		t.Errorf("%d deltas, %d gaps and %d takeovers", total.Deltas, total.Gaps, total.Takeovers)
	}
}

func (p *process) loseBase() {
	p.standbys.mu.Lock()
	s := p.standbys.rooms[testRoom]
	p.standbys.mu.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.term.base.Wipe()
}
