package replica

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
)

// fakeDatabase has the guarantees of package dbwitness.
type fakeDatabase struct {
	mu          sync.Mutex
	up          bool
	isBlocked   bool // it accepts connections, but commits wait for a synchronous standby
	epoch       uint64
	winners     map[string]node.ID
	running     map[node.ID]*Manager
	lostReplies int           // of the next claims
	delay       time.Duration // of a registration
}

func newFakeDatabase() *fakeDatabase {
	return &fakeDatabase{epoch: 1, winners: map[string]node.ID{}, running: map[node.ID]*Manager{}}
}

func (d *fakeDatabase) change(f func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	f()
}

func (d *fakeDatabase) failOver() { d.change(func() { d.epoch++; clear(d.winners) }) }

func (s *simulation) connectDatabase(up bool) {
	s.db.change(func() { s.db.up = up })
	s.run(checkpointInterval)
}

func (s *simulation) wantWitness(owner, witness node.ID) {
	s.t.Helper()
	if status, _ := s.nodes[owner].Status(testRoom); status.witness != witness {
		s.t.Errorf("the witness is %q, want %q", status.witness, witness)
	}
}

type databaseClient struct {
	*fakeDatabase
	self node.ID
}

var errNoReply = errors.New("no reply from the database")

func (c databaseClient) GetEpoch(node.ID) uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.up || c.isBlocked {
		return 0
	}
	return c.epoch
}

func (c databaseClient) IsReachable() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.up
}

func (c databaseClient) Register(_ context.Context, term string) error {
	var delay time.Duration
	c.change(func() { delay, c.winners[term] = c.delay, "" })
	<-time.After(delay)
	return nil
}

func (c databaseClient) Claim(_ context.Context, term string) (node.ID, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.up || c.isBlocked || c.running[c.self] == nil {
		return "", errNoReply
	}
	if winner, ok := c.winners[term]; ok && winner == "" {
		c.winners[term] = c.self
	}
	if c.lostReplies > 0 {
		c.lostReplies--
		return "", errNoReply
	}
	return c.winners[term], nil
}

func (c databaseClient) Relay(to node.ID, request string) string {
	c.mu.Lock()
	up, recipient := c.up, c.running[to]
	c.mu.Unlock()
	if !up || recipient == nil {
		return ""
	}
	return NewDatabaseHandler(recipient).AnswerRequest(c.self, request)
}

func TestEitherOfTwoNodesSurvivesWithTheDatabase(t *testing.T) {
	for victim, survivor := range map[node.ID]node.ID{"a": "b", "b": "a"} {
		simulate(t, 2, func(s *simulation) {
			s.connectDatabase(true)
			s.want("a", "b")
			s.db.change(func() { s.db.lostReplies = 2 })
			s.kill(victim)
			s.run(time.Minute)
			s.want(survivor, "")
		})
	}
}

// The lost machine also had the database's synchronous standby.
func TestEitherOfTwoNodesWaitsForBlockedCommits(t *testing.T) {
	for victim, survivor := range map[node.ID]node.ID{"a": "b", "b": "a"} {
		simulate(t, 2, func(s *simulation) {
			s.connectDatabase(true)
			s.want("a", "b")
			s.db.change(func() { s.db.isBlocked = true })
			s.kill(victim)
			s.run(orphanTimeout + 5*time.Second)
			s.db.change(func() { s.db.isBlocked = false })
			s.want(survivor, "")
		})
	}
}

func TestTheWaitForTheDatabaseEnds(t *testing.T) {
	for name, c := range map[string]struct {
		fault func(*fakeDatabase)
		limit time.Duration
	}{
		"unreachable": {func(d *fakeDatabase) { d.up = false }, decisionTimeout},
		"void term":   {func(d *fakeDatabase) { clear(d.winners) }, decisionTimeout},
		"blocked":     {func(d *fakeDatabase) { d.isBlocked = true }, commitTimeout},
	} {
		for _, victim := range []node.ID{"a", "b"} {
			simulate(t, 2, func(s *simulation) {
				s.connectDatabase(true)
				s.want("a", "b")
				s.db.change(func() { c.fault(s.db) })
				s.kill(victim)
				s.run(c.limit + time.Second)
				if live := s.live(); len(live) != 0 || !s.nodes["b"].Prepare(testRoom) {
					t.Errorf("%s, without %s: the room is not free, and the meeting runs on %v", name, victim, live)
				}
			})
		}
	}
}

func TestTermsReturnToANodeWitness(t *testing.T) {
	simulate(t, 3, func(s *simulation) {
		s.connectDatabase(true)
		s.wantWitness("a", "c")
		s.kill("a")
		s.want("b", "c")
		s.wantWitness("b", databaseWitness)
		s.start("a")
		s.run(witnessDelay + reconnection)
		s.want("b", "c")
		s.wantWitness("b", "a")
	})
}

func TestTheDatabaseReplacesAWitnessThatTheStandbyCannotReach(t *testing.T) {
	simulate(t, 3, func(s *simulation) {
		s.connectDatabase(true)
		s.kill("c")
		s.net.setCut("b", "c", true)
		s.start("c")
		s.run(time.Minute)
		s.wantWitness("a", databaseWitness)
		if status, _ := s.nodes["a"].Status(testRoom); status.Generation > 20 {
			t.Errorf("%d generations in a minute", status.Generation)
		}
	})
}

func TestTheMeetingOutlivesAllLinks(t *testing.T) {
	for nodes := 2; nodes <= 3; nodes++ {
		simulate(t, nodes, func(s *simulation) {
			s.connectDatabase(true)
			for _, id := range s.ids {
				s.isolate(id, true)
			}
			s.run(time.Minute)
			owner := node.ID("a")
			if nodes == 2 && s.isAnnounced("b") { // the database grants the first claim
				owner = "b"
			}
			s.want(owner, "")
		})
	}
}

func TestTheMajorityWinsAgainstARelayedRequest(t *testing.T) {
	simulate(t, 3, func(s *simulation) {
		s.connectDatabase(true)
		s.isolate("a", true)
		s.run(2 * hangTimeout)
		s.want("b", "c")
	})
}

func TestTheDatabaseDoesNotDecideForANodeWitness(t *testing.T) {
	simulate(t, 3, func(s *simulation) {
		s.connectDatabase(true)
		s.isolate("a", true)
		s.kill("b")
		s.kill("c")
		s.run(time.Minute)
		if live := s.live(); len(live) != 0 {
			t.Errorf("the meeting runs on %v", live)
		}
	})
}

func TestDatabaseFaultsDoNotStallAMeeting(t *testing.T) {
	simulate(t, 2, func(s *simulation) {
		s.connectDatabase(true)
		s.db.change(func() { s.db.delay = 3 * time.Second })
		s.db.failOver()
		s.run(checkpointInterval)
		s.want("a", "")
		s.run(3 * time.Second)
		s.want("a", "b")
		s.connectDatabase(false)
		s.kill("b") // the term has ended, so the owner needs no grant
		s.run(time.Minute)
		s.want("a", "")
	})
}

func TestOnlyRequestsThatEndATermAreRelayed(t *testing.T) {
	simulate(t, 3, func(s *simulation) {
		for _, request := range []string{"", "not hex", "00", encodeRelayed(message{Kind: kindHandover, Term: termID{testRoom, 1, 9}})} {
			if reply := decodeRelayed(NewDatabaseHandler(s.nodes["b"].Manager).AnswerRequest("a", request)); reply.Status != statusRefused {
				t.Errorf("%q: status %d", request, reply.Status)
			}
		}
		if s.want("a", "b"); s.nodes["b"].Stats().Malformed != 4 {
			t.Error("the requests were not counted")
		}
	})
}
