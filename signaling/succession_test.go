package signaling

import (
	"fmt"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/signaling/internal/removal"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
	labmust "github.com/sotto-edge/sotto/test/lab/must"
)

// wantCopyRefused joins with a copy of a rejoin token, both as a user and as a client that rejoins by itself.
func (s *sites) wantCopyRefused(pass string) {
	s.t.Helper()
	for _, automatic := range []bool{false, true} {
		thief := s.newVisitor("thief")
		thief.pass = pass
		if got := thief.attemptJoin(s.center, automatic); got != wire.RoomLocked && (!automatic || got != wire.Conflict) {
			s.t.Fatalf("the copy gets %q (automatic: %t)", got, automatic)
		}
	}
}

func (v *visitor) acknowledgeToken() {
	for _, changed := range eventsOf[*wire.RoleChanged](v.client) {
		v.pass = changed.Pass
	}
	must[*wire.PingOK](v.client, &wire.Ping{LastSeq: v.seq})
}

func TestRejoinTokenEndsWithItsSuccessor(t *testing.T) {
	replacements := map[string]func(s *sites, host, ann *visitor){
		"reload": func(s *sites, _, ann *visitor) {
			ann.leave()
			s.want(ann.enter(s.center), entered)
		},
		"reset while offline": func(s *sites, _, ann *visitor) {
			ann.disconnect()
			s.resetLinks(s.center)
			s.want(ann.recover(s.center), resumed)
		},
		"promotion": func(_ *sites, host, ann *visitor) {
			must[*wire.ModerateOK](host.client, &wire.Moderate{Action: wire.ActionMakeHost, Participant: ann.join.Participant})
		},
		"reset and takeover": func(s *sites, _, ann *visitor) {
			s.resetLinks(s.center)
			s.center.takeOver()
			s.want(ann.recover(s.center), resumed)
		},
	}
	for replacement, replace := range replacements {
		for name, interrupt := range interruptions {
			for _, way := range []string{"acknowledged", "used"} {
				t.Run(fmt.Sprint(replacement, ", ", way, ", ", name), func(t *testing.T) {
					withSites(t, false, func(t *testing.T, s *sites) {
						host, ann := s.newHost("host"), s.newVisitor("ann")
						s.gather(s.center, host, ann)
						host.setDoor(true, true)
						old := ann.pass
						replace(s, host, ann)
						if way == "acknowledged" {
							ann.acknowledgeToken()
						} else {
							for _, changed := range eventsOf[*wire.RoleChanged](ann.client) {
								ann.pass = changed.Pass
							}
							s.want(ann.enter(s.center), entered)
						}
						s.wantCopyRefused(old)
						interrupt(s.center)
						s.wantCopyRefused(old)
						s.want(ann.enter(s.center), entered)
						s.resetLinks(s.center)
						s.wantCopyRefused(old)
					})
				})
			}
		}
	}
}

func TestLobbyTokenEndsWithTheJoin(t *testing.T) {
	withSites(t, false, func(t *testing.T, s *sites) {
		host, ann := s.newHost("host"), s.newVisitor("ann")
		s.gather(s.center, host)
		host.setDoor(true, false)
		s.want(ann.knockAndEnter(s.center, host), entered)
		host.setDoor(true, true)
		ann.acknowledgeToken()
		s.wantCopyRefused(ann.lobbyPass)
	})
}

// A page that is unloaded sends leave, whether or not it has the reply to its join.
func TestLeavingAcknowledgesNoToken(t *testing.T) {
	withSites(t, false, func(t *testing.T, s *sites) {
		host, ann := s.newHost("host"), s.newVisitor("ann")
		s.gather(s.center, host, ann)
		host.setDoor(false, true)
		first := ann.pass
		s.want(ann.enter(s.center), entered)
		lost := ann.pass
		ann.leave()
		ann.pass = first
		s.want(ann.enter(s.center), entered)
		ann.acknowledgeToken()
		s.wantCopyRefused(lost)
	})
}

func TestUnacknowledgedDemotionLimitsEveryToken(t *testing.T) {
	for name, interrupt := range interruptions {
		t.Run(name, func(t *testing.T) {
			withSites(t, false, func(t *testing.T, s *sites) {
				host, ann := s.newHost("host"), s.newHost("ann")
				s.gather(s.center, host, ann)
				host.setDoor(false, true)
				s.resetLinks(s.center)
				must[*wire.ModerateOK](host.client, &wire.Moderate{Action: wire.ActionMakeParticipant, Participant: ann.join.Participant})
				interrupt(s.center)
				ann.isHost = false
				for _, pass := range []string{ann.pass, see[*wire.RoleChanged](ann.client).Pass} {
					ann.pass = pass
					if s.want(ann.enter(s.center), entered); ann.join.Role != wire.RoleParticipant {
						t.Fatalf("the demoted host returns as %s", ann.join.Role)
					}
				}
			})
		})
	}
}

func TestDroppedSuccessionAdmitsNoCopy(t *testing.T) {
	withSites(t, false, func(t *testing.T, s *sites) {
		host, ann, bob := s.newHost("host"), s.newVisitor("ann"), s.newVisitor("bob")
		s.gather(s.center, host, ann, bob)
		host.setDoor(false, true)
		old := ann.pass
		s.gather(s.center, ann)
		ann.acknowledgeToken()
		ann.leave()
		advanceClock(time.Second)
		a := &s.center.svc.room(s.center.room).admission
		labmust.Succeed(t, a.writePolicy(t.Context(), roomgate.NoOperation, func(d *Door) {
			for i := range removal.MaxSuccessions {
				d.Barred = append(d.Barred, removal.FormatSuccession(fmt.Sprint("h_", i), removal.Succession{Oldest: time.Now().UnixMilli(), AtMs: time.Now().UnixMilli()}))
			}
			d.addRecords()
		}))
		advanceClock(3 * time.Second)
		s.center.restart()
		s.wantCopyRefused(old)
		s.want(bob.recover(s.center), entered)
	})
}

func TestHostEntersAFullMeeting(t *testing.T) {
	withLimitedSites(t, false, 3, func(t *testing.T, s *sites) {
		ann, host := s.newVisitor("ann"), s.newHost("host")
		s.gather(s.center, ann, s.newVisitor("bob"), s.newVisitor("cat"), host)
		for _, v := range []*visitor{host, ann} { // a reload, during which a guest comes
			v.leave()
			s.want(s.newVisitor("dan").enter(s.center), wire.RoomFull)
			s.want(v.enter(s.center), entered)
		}
		for range HostReserve - 1 {
			s.gather(s.center, s.newHost("co-host"))
		}
		s.want(s.newHost("one more").enter(s.center), wire.RoomFull)
	})
}
