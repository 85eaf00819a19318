package signaling

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/internal/removal"
	"github.com/sotto-edge/sotto/signaling/streamtoken"
	"github.com/sotto-edge/sotto/signaling/wire"
	labmust "github.com/sotto-edge/sotto/test/lab/must"
)

// What can happen to a meeting while a client is offline.
var interruptions = map[string]func(*region){
	"three seconds": func(*region) { advanceClock(3 * time.Second) },
	"expiry":        func(*region) { advanceClock(2 * window) },
	"restart":       (*region).restart,
	"takeover": func(r *region) {
		if HasMeeting(r.svc, r.room) {
			r.takeOver()
		}
	},
}

func TestAbsentClientLearnsOfItsEnd(t *testing.T) {
	ends := map[string]wire.Code{"removal": wire.ParticipantRemoved, "end": wire.MeetingEnded}
	for name, interrupt := range interruptions {
		for end, want := range ends {
			for _, order := range []string{"before", "after"} {
				t.Run(fmt.Sprint(end, " ", order, " ", name), func(t *testing.T) {
					withSites(t, true, func(t *testing.T, s *sites) {
						ann := s.newVisitor("ann")
						s.gather(s.center, s.newHost("host"), ann)
						ann.disconnect()
						if order == "after" {
							interrupt(s.center)
						}
						if end == "end" {
							labmust.Succeed(t, s.getApplication(s.center).EndMeeting(t.Context(), s.center.room))
						} else {
							s.removeSubject(s.center, "ann")
						}
						if order == "before" {
							interrupt(s.center)
						}
						advanceClock(departureMemory + time.Second)
						s.want(ann.attemptJoin(s.center, true), want)
						ann.isReleased = true
						s.want(ann.recover(s.center), want)

						host := s.newHost("next host")
						s.gather(s.center, host)
						host.setDoor(true, false)
						s.want(ann.enter(s.center), wire.InLobby)
						s.want(ann.knockAndEnter(s.center, host), entered)
					})
				})
			}
		}
	}
}

func TestOutageNeedsNoClick(t *testing.T) {
	for name, interrupt := range interruptions {
		t.Run(name, func(t *testing.T) {
			withSites(t, true, func(t *testing.T, s *sites) {
				host, ann, bob := s.newHost("host"), s.newVisitor("ann"), s.newVisitor("bob")
				s.gather(s.center, host, ann, bob)
				host.setDoor(true, true)
				host.remove(bob)
				ann.disconnect()
				interrupt(s.center)
				if got := ann.recover(s.center); got != resumed {
					s.want(got, entered)
				}
			})
		})
	}
}

func TestRemovalAfterLeavingEndsTheAdmission(t *testing.T) {
	withSites(t, true, func(t *testing.T, s *sites) {
		host, first, next := s.newHost("host"), s.newVisitor("first"), s.newVisitor("next")
		s.gather(s.center, host)
		host.setDoor(true, false)
		s.want(first.knockAndEnter(s.center, host), entered)
		first.leave()
		s.removeSubject(s.center, "first")
		s.want(next.knockAndEnter(s.center, host), entered)
		host.setDoor(true, true)
		s.want(first.enter(s.center), wire.RoomLocked)
		first.pass = next.pass
		s.want(first.enter(s.center), wire.RoomLocked)
	})
}

// An application's clock may be ahead, and the removal then has a time in the future.
func TestSubjectReturnsAfterARemovalFromTheFuture(t *testing.T) {
	withSites(t, true, func(t *testing.T, s *sites) {
		ann, ahead := s.newVisitor("ann"), time.Now().Add(20*time.Second)
		labmust.Get(s.getApplication(s.center).RemoveParticipant(t.Context(), s.center.room, wire.RemoveRequest{Subject: "ann", Now: ahead.UnixMilli()}))(t)
		c := s.center.dial()
		c.join = must[*wire.JoinOK](c, &wire.Join{Version: 1, Name: "ann", Token: ann.signToken(ahead.Add(time.Second))})
		advanceClock(time.Second)
		unseen[*wire.Removed](c)
	})
}

func TestAHostRemovesOnlyTheChosenDeviceOfItsOwn(t *testing.T) {
	withSites(t, false, func(t *testing.T, s *sites) {
		laptop, phone, tablet := s.newHost("ann"), s.newVisitor("ann"), s.newVisitor("ann")
		laptop.account, phone.account, tablet.account = "u_ann", "u_ann", "u_ann"
		s.gather(s.center, laptop, phone, tablet)
		laptop.remove(phone)
		s.center.restart()
		s.want(laptop.recover(s.center), entered)
		s.want(tablet.recover(s.center), entered)
		s.want(phone.recover(s.center), wire.ParticipantRemoved)
	})
}

func TestHostsRemovalReachesTheUsersOtherDevices(t *testing.T) {
	for _, ofApplication := range []bool{false, true} {
		withSites(t, ofApplication, func(t *testing.T, s *sites) {
			host, bob := s.newHost("host"), s.newVisitor("bob")
			left, phone, removed := s.newVisitor("ann"), s.newVisitor("ann"), s.newVisitor("ann")
			left.account, phone.account, removed.account, bob.account = "u_ann", "u_ann", "u_ann", "u_bob"
			s.gather(s.center, host, left, phone, removed, bob)
			left.leave()
			host.setDoor(false, true)
			host.remove(removed)
			if e := see[*wire.Removed](phone.client); e.Reason != wire.RemovedByHost {
				t.Errorf("the second device: %+v", e)
			}
			s.center.restart()
			s.want(bob.recover(s.center), entered)
			s.want(phone.recover(s.center), wire.ParticipantRemoved)
			s.want(left.enter(s.center), wire.RoomLocked)
			s.want(removed.recover(s.center), wire.ParticipantRemoved)
		})
	}
}

func TestAbsentClientMissesAChangeOfRole(t *testing.T) {
	withSites(t, false, func(t *testing.T, s *sites) {
		host, ann, bob := s.newHost("host"), s.newVisitor("ann"), s.newVisitor("bob")
		s.gather(s.center, host, ann, bob)
		host.setDoor(false, true)
		for _, v := range []*visitor{ann, bob} {
			must[*wire.ModerateOK](host.client, &wire.Moderate{Action: wire.ActionMakeHost, Participant: v.join.Participant})
			v.pass = see[*wire.RoleChanged](v.client).Pass
			v.disconnect()
			must[*wire.ModerateOK](host.client, &wire.Moderate{Action: wire.ActionMakeParticipant, Participant: v.join.Participant})
		}
		host.remove(bob)
		advanceClock(2 * window)
		s.want(bob.recover(s.center), wire.ParticipantRemoved)
		s.want(bob.attemptJoin(s.center, true), wire.ParticipantRemoved)
		if s.want(ann.recover(s.center), entered); ann.join.Role != wire.RoleParticipant {
			t.Errorf("the demoted host returns as %s", ann.join.Role)
		}
	})
}

// The client never receives the rejoin token that replaces its own.
func TestAbsentClientMissesItsNewToken(t *testing.T) {
	for name, interrupt := range interruptions {
		for _, isKnownOffline := range []bool{true, false} {
			t.Run(fmt.Sprint(name, " ", isKnownOffline), func(t *testing.T) {
				withSites(t, false, func(t *testing.T, s *sites) {
					host, ann, bob, cat := s.newHost("host"), s.newVisitor("ann"), s.newVisitor("bob"), s.newVisitor("cat")
					bob.isReleased = true
					s.gather(s.center, host, ann, bob, cat)
					host.setDoor(true, true)
					cat.leave()
					disconnect := func() { ann.disconnect(); bob.disconnect() }
					if isKnownOffline {
						disconnect()
					}
					must[*wire.ModerateOK](host.client, &wire.Moderate{Action: wire.ActionMakeHost, Participant: ann.join.Participant})
					s.resetLinks(s.center)
					disconnect()
					interrupt(s.center)
					advanceClock(2 * window)
					s.want(cat.enter(s.center), wire.RoomLocked)
					for v, role := range map[*visitor]wire.Role{ann: wire.RoleHost, bob: wire.RoleParticipant} {
						if s.want(v.recover(s.center), entered); v.join.Role != role {
							t.Errorf("%s returns as %s", v.name, v.join.Role)
						}
					}
					// A later reset ends the tokens of those who are no longer in the meeting.
					bob.disconnect()
					advanceClock(2 * window)
					s.resetLinks(s.center)
					s.want(bob.recover(s.center), wire.RoomLocked)
				})
			})
		}
	}
}

func TestReloadOnAHalfOpenConnectionMissesItsNewToken(t *testing.T) {
	withSites(t, false, func(t *testing.T, s *sites) {
		host, ann, bob := s.newHost("host"), s.newVisitor("ann"), s.newVisitor("bob")
		s.gather(s.center, host, ann, bob)
		host.setDoor(false, true)
		s.resetLinks(s.center)
		see[*wire.RoleChanged](bob.client)
		must[*wire.PingOK](bob.client, &wire.Ping{LastSeq: bob.seq})
		s.want(ann.enter(s.center), entered)
		s.want(bob.enter(s.center), wire.RoomLocked) // he has the new token, so this is a copy of the old one
	})
}

func TestRemovalOfAParticipantWhoHasJustGone(t *testing.T) {
	for _, ofApplication := range []bool{false, true} {
		withSites(t, ofApplication, func(t *testing.T, s *sites) {
			host, ann, bob := s.newHost("host"), s.newVisitor("ann"), s.newVisitor("bob")
			s.gather(s.center, host, ann, bob)
			host.setDoor(false, true)
			gone := []string{ann.join.Participant, bob.join.Participant}
			ann.disconnect()
			advanceClock(2 * window)
			bob.leave()
			s.want(bob.enter(s.center), entered) // a reload
			for _, participant := range gone {
				if ofApplication {
					list := labmust.Get(s.getApplication(s.center).RemoveParticipant(t.Context(), s.center.room, wire.RemoveRequest{Participant: participant}))(t)
					if len(list.Participants) != 1 {
						t.Errorf("the reply names %+v", list.Participants)
					}
				} else {
					must[*wire.ModerateOK](host.client, &wire.Moderate{Action: wire.ActionRemove, Participant: participant})
				}
			}
			advanceClock(time.Millisecond)
			s.want(ann.recover(s.center), wire.ParticipantRemoved)
			s.want(bob.recover(s.center), wire.ParticipantRemoved)
		})
	}
}

func TestRevocationReachesAnAbsentClient(t *testing.T) {
	for _, absence := range []time.Duration{0, 3 * time.Second} { // before and after the sweep
		withSites(t, false, func(t *testing.T, s *sites) {
			ann := s.newVisitor("ann")
			ann.account = "u_ann"
			s.gather(s.center, s.newHost("host"), ann)
			ann.disconnect()
			s.tokens.ended.Store("u_ann", grant.DeviceWiped)
			advanceClock(absence)
			s.center.dial().wantDismissal(ann.resumption(ann.seq), wire.Removed{Reason: wire.RemovedByAdmin, Cause: "device-wiped"})
			ann.account = "" // its next token is a guest's
			if refusal := s.center.dial().ask(ann.newJoin(true)).(*wire.Failure).Error; refusal.Code != wire.ParticipantRemoved || refusal.Cause != "device-wiped" {
				t.Errorf("the rejoin got %+v", refusal)
			}
		})
	}
}

func TestRejoinStopsAfterTheMeetingHasLapsed(t *testing.T) {
	withSites(t, false, func(t *testing.T, s *sites) {
		ann := s.newVisitor("ann")
		s.gather(s.center, ann)
		ann.disconnect()
		advanceClock(5 * time.Minute)
		s.want(ann.recover(s.center), entered)
		ann.disconnect()
		advanceClock(outageGrace + 2*window)
		s.want(ann.attemptJoin(s.center, true), wire.MeetingEnded)
		s.want(ann.enter(s.center), entered)
	})
}

func TestRejoinIsANewcomersAfterTheOthersHaveLeft(t *testing.T) {
	for rules, want := range map[wire.Door]wire.Code{{}: entered, {Lobby: true}: wire.InLobby} {
		withSites(t, false, func(t *testing.T, s *sites) {
			doctor, patient := s.newHost("doctor"), s.newVisitor("patient")
			s.gather(s.center, doctor, patient)
			doctor.setDoor(rules.Lobby, false)
			patient.disconnect()
			advanceClock(2 * window)
			doctor.leave()
			s.gather(s.center, s.newHost("doctor"))
			s.want(patient.recover(s.center), want)
		})
	}
}

func TestEndDuringAnOutageSurvivesATakeover(t *testing.T) {
	var down atomic.Bool
	inBubble(t, failPolicyWrites(&down), func(t *testing.T, p *nodePair) {
		host, ann := p.member("Host", true), p.member("Ann", false)
		ann.disconnect()
		down.Store(true)
		must[*wire.EndMeetingOK](host, &wire.EndMeeting{})
		p.failOver(p.replicate())
		advanceClock(5 * time.Second)
		down.Store(false)
		advanceClock(2 * time.Second)
		if door := labmust.Get(p.rooms.Door(t.Context(), p.room))(t); HasMeeting(p.svc, p.room) || !door.parseRemovals().EndsMeeting(1) {
			t.Fatalf("the room has %q", door.Barred)
		}
		p.connect().wantDismissal(ann.resumption(0), wire.Removed{Reason: wire.RemovedEnded})
	})
}

func TestSlowRestartNeedsNoClick(t *testing.T) {
	withSites(t, false, func(t *testing.T, s *sites) {
		ann := s.newVisitor("ann")
		s.gather(s.center, ann)
		s.center.svc.Stop("restart", 0)
		s.center.svc.room(s.center.room).member(ann.join.Participant).end(ending{reason: wire.LeftLeave}) // as close_notify does
		s.center.stop()
		advanceClock(2 * reloadGrace)
		s.center.start()
		s.want(ann.attemptJoin(s.center, true), entered)
	})
}

func TestTakeoverFindsARemovalThatItsCheckpointLacks(t *testing.T) {
	withSites(t, false, func(t *testing.T, s *sites) {
		host, ann := s.newHost("host"), s.newVisitor("ann")
		s.gather(s.center, host, ann)
		checkpoint := s.center.replicate()
		room := s.center.svc.room(s.center.room)
		room.mu.Lock()
		records := room.admission.removals.listRemovalRecords(room.find(ann.join.Participant), removal.ByHost)
		room.mu.Unlock()
		labmust.Succeed(t, s.center.rooms.updateDoor(t.Context(), room.id, func(d *Door) { d.addRecords(records...) }))
		s.center.failOver(checkpoint)
		synctest.Wait()
		s.want(ann.recover(s.center), wire.ParticipantRemoved)
		s.want(host.recover(s.center), resumed)
	})
}

// failPolicyWrites refuses to store an admission policy while down is set.
func failPolicyWrites(down *atomic.Bool) func(*Config) {
	return func(c *Config) {
		c.updateDoor = func(ctx context.Context, room string, change func(*Door)) error {
			if down.Load() {
				return ErrDatabaseUnavailable
			}
			return c.Rooms.updateDoor(ctx, room, change)
		}
	}
}

func TestRemovalDuringAnOutageIsStoredLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var down atomic.Bool
		w := newWorld(t, failPolicyWrites(&down))
		host, ann := w.member("Host", true), w.member("Ann", false)
		down.Store(true)
		host.refused(wire.Unavailable, &wire.Moderate{Action: wire.ActionRemove, Participant: ann.join.Participant})
		see[*wire.Removed](ann)
		must[*wire.LeaveOK](host, &wire.Leave{})
		advanceClock(5 * time.Second)
		down.Store(false)
		advanceClock(2 * time.Second)
		w.connect().refused(wire.ParticipantRemoved, &wire.Join{Version: 1, Token: w.joinToken(false), Name: "Ann", Pass: ann.join.Pass, Rejoin: true})
	})
}

func TestForgedResumeTokenRevealsNothing(t *testing.T) {
	withSites(t, true, func(t *testing.T, s *sites) {
		ann := s.newVisitor("ann")
		s.gather(s.center, ann)
		s.removeSubject(s.center, "ann")
		if len(ann.join.ResumeToken) > 128 || len(ann.join.Session) > maxSessionID {
			t.Fatalf("%q or %q exceeds the limits of a resume", ann.join.ResumeToken, ann.join.Session)
		}
		forged := ann.resumption(0)
		forged.ResumeToken = "x" + forged.ResumeToken
		s.center.dial().refused(wire.SessionGone, forged)
		forged = ann.resumption(0)
		forged.Session = strings.Replace(forged.Session, "s_1", "s_a", 1)
		s.center.dial().refused(wire.SessionGone, forged)
	})
}

func FuzzResumeToken(f *testing.F) {
	cfg := Config{Tokens: &Tokens{Signer: token.NewSigner(token.Seed{})}}
	genuine := cfg.issueResumeToken("s_1a", credential.Credential{Admission: credential.Admission{Person: "h_a", AtMs: 5}})
	f.Add(genuine)
	f.Fuzz(func(t *testing.T, text string) {
		if claims, ok := cfg.readResumeToken("s_1a", text); ok && claims.Admission.Person != "h_a" {
			t.Errorf("%q has the claims %+v", text, claims)
		}
		admission := credential.ParseAdmission(text)
		if again := credential.ParseAdmission(admission.Format()); again != admission {
			t.Errorf("%+v becomes %+v", admission, again)
		}
	})
}

func TestForgottenRemovalAdmitsNobody(t *testing.T) {
	for _, bound := range []string{"number", "age"} {
		t.Run(bound, func(t *testing.T) {
			withSites(t, true, func(t *testing.T, s *sites) {
				host, ann, bob := s.newHost("host"), s.newVisitor("ann"), s.newVisitor("bob")
				s.gather(s.center, host, ann, bob)
				annsToken := ann.fetchToken()
				s.removeSubject(s.center, "ann")
				advanceClock(time.Second)
				a := &s.center.svc.room(s.center.room).admission
				a.room.mu.Lock()
				if bound == "age" {
					a.applyPolicy(Door{a.policy.Door, a.removals.Format(time.Now().Add(removal.MaxAge)), a.policy.Rules})
				} else {
					var others []removal.Record
					for i := range removal.MaxRecords {
						others = append(others, removal.Record{Key: removal.SubjectKey(strconv.Itoa(i)), Cause: removal.ByAdmin, AtMs: time.Now().UnixMilli()})
					}
					a.removals.record(others...)
				}
				_, remembered := a.removals.Find(removal.SubjectKey(credential.ParseAdmission(credential.ReadClaims(s.tokens.Signer, ann.pass, token.Pass).Name).User))
				a.room.mu.Unlock()
				if remembered {
					t.Fatal("the removal is within the bounds")
				}
				s.want(ann.recover(s.center), wire.ParticipantRemoved)
				s.want(ann.attemptJoin(s.center, true), wire.ParticipantRemoved)
				s.center.dial().refused(wire.Unauthorized, &wire.Join{Version: 1, Token: annsToken, Name: "ann"})
				s.want(bob.recover(s.center), resumed)
				advanceClock(time.Second)
				s.center.restart()
				s.want(bob.recover(s.center), entered)
				s.want(ann.attemptJoin(s.center, true), wire.ParticipantRemoved)
			})
		})
	}
}

func TestAbandonedAttemptsLeaveTheSessionAlone(t *testing.T) {
	withSites(t, false, func(t *testing.T, s *sites) {
		ann := s.newVisitor("ann")
		s.gather(s.center, ann)
		ann.id++
		late, lateID := ann.resumption(ann.seq), ann.id
		for range 2 {
			s.want(ann.recover(s.center), resumed)
			must[*wire.ChatOK](ann.client, &wire.Chat{Sealed: "x"})
			must[*wire.PingOK](ann.client, &wire.Ping{LastSeq: ann.seq})
			c := s.center.dial()
			c.id = lateID - 1
			c.refused(wire.Conflict, late)
			must[*wire.PingOK](ann.client, &wire.Ping{})
			s.center.takeOver()
		}

		s.center.restart()
		lateJoin := ann.newJoin(true)
		must[*wire.JoinOK](s.center.dial(), lateJoin) // its reply is lost
		s.want(ann.recover(s.center), entered)
		must[*wire.PingOK](ann.client, &wire.Ping{})
		s.center.dial().refused(wire.Conflict, lateJoin)
		must[*wire.PingOK](ann.client, &wire.Ping{})
	})
}

func TestRecordingAndStreamEndWithTheirStarter(t *testing.T) {
	type meeting struct {
		*sites
		host, starter *visitor
	}
	for name, test := range map[string]struct {
		ofApplication, ends bool
		happen              func(meeting)
	}{
		"leaves": {false, false, func(m meeting) { m.starter.leave() }},
		"is demoted": {false, false, func(m meeting) {
			must[*wire.ModerateOK](m.host.client, &wire.Moderate{Action: wire.ActionMakeParticipant, Participant: m.starter.join.Participant})
		}},
		"is removed": {false, true, func(m meeting) { m.host.remove(m.starter) }},
		"returns and is removed": {false, true, func(m meeting) {
			m.starter.leave()
			m.starter.pass = ""
			m.gather(m.center, m.starter)
			m.host.remove(m.starter)
		}},
		"leaves and is revoked": {false, true, func(m meeting) {
			m.starter.leave()
			m.tokens.ended.Store("u_starter", grant.AccountEnded)
		}},
		"leaves and is removed after a takeover": {true, true, func(m meeting) {
			m.starter.leave()
			m.center.takeOver()
			m.want(m.host.recover(m.center), resumed)
			m.removeSubject(m.center, "starter")
		}},
	} {
		t.Run(name, func(t *testing.T) {
			withSites(t, test.ofApplication, func(t *testing.T, s *sites) {
				m := meeting{s, s.newHost("host"), s.newHost("starter")}
				m.starter.account = "u_starter"
				s.gather(s.center, m.host, m.starter)
				must[*wire.RecordStartOK](m.starter.client, &wire.RecordStart{})
				claims := credential.ReadClaims(s.tokens.Signer, m.starter.pass, token.Pass)
				job := streamtoken.Job{ID: "a", Credential: credential.FromClaims(claims)}
				job.Credential.Admission, job.Credential.Meeting = credential.ParseAdmission(claims.Name), credential.Meeting{}
				join := &wire.Join{Version: 1, Token: s.center.streamingToken(job), Name: "Video site"}
				stream := must[*wire.JoinOK](s.center.dial(), join).Participant

				test.happen(m)
				advanceClock(time.Second)
				info, _ := s.center.svc.Room(s.center.room)
				streams := slices.ContainsFunc(info.Participants, func(p ParticipantInfo) bool { return p.ID == stream })
				events := eventsOf[*wire.Recording](m.host.client)
				told := len(events) > 0 && events[len(events)-1].StarterRemoved
				late := s.newHost("late")
				s.gather(s.center, late)
				stillRecorded := late.join.Recording.Active
				if _, restarts := s.center.dial().ask(join).(*wire.JoinOK); streams == test.ends || restarts == test.ends || stillRecorded == test.ends || told != test.ends {
					t.Errorf("streams %t, restarts %t, recorded %t, host told %t", streams, restarts, stillRecorded, told)
				}
			})
		})
	}
}

// A stream has the admission of its host, but must not carry that host's rejoin token through a reset.
func TestStreamDoesNotKeepItsStartersToken(t *testing.T) {
	withSites(t, false, func(t *testing.T, s *sites) {
		host, starter := s.newHost("host"), s.newHost("starter")
		s.gather(s.center, host, starter)
		claims := credential.ReadClaims(s.tokens.Signer, starter.pass, token.Pass)
		job := streamtoken.Job{ID: "a", Credential: credential.FromClaims(claims)}
		job.Credential.Admission, job.Credential.Meeting = credential.ParseAdmission(claims.Name), credential.Meeting{}
		stream := s.center.dial()
		must[*wire.JoinOK](stream, &wire.Join{Version: 1, Token: s.center.streamingToken(job), Name: "Video site"})
		host.setDoor(false, true)
		starter.leave()
		stream.disconnect()
		s.resetLinks(s.center)
		starter.isHost = false
		s.want(starter.enter(s.center), wire.RoomLocked)
	})
}

func TestViewerLinkEndsWithItsCreator(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, p *nodePair) {
		ann := p.encrypting("Ann", true)
		link, _ := ann.requestLink()
		bob := p.connect()
		must[*wire.JoinOK](bob, &wire.Join{Version: 1, Token: p.joinToken(true), Name: "Bob", E2EE: 1, Features: []string{wire.FeatureViewers}})
		labmust.Succeed(t, new(LinkViewer).Find(p.svc, p.room, link.Token()))
		must[*wire.ModerateOK](bob, &wire.Moderate{Action: wire.ActionRemove, Participant: ann.join.Participant})
		if err := new(LinkViewer).Find(p.svc, p.room, link.Token()); !errors.Is(err, &wire.Error{Code: wire.NotFound}) {
			t.Errorf("the link of a removed host: %v", err)
		}
	})
}
