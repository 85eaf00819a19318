package signaling

import (
	"sync"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/signaling/apptoken"
	"github.com/sotto-edge/sotto/signaling/wire"
	labmust "github.com/sotto-edge/sotto/test/lab/must"
)

func TestCodeBringsOneCaller(t *testing.T) {
	withVisit(t, wire.EncryptionRequired, func(t *testing.T, v *visit) {
		code := v.createCode()
		var callers []*phone
		for i := range 8 { // through any node
			p := v.enterCode([]*region{v.center, v.branch}[i%2], code)
			p.client, callers = v.at.dial(), append(callers, p)
		}
		v.wantState(callers[0], wire.ApplicationCallExpected)
		var knocks sync.WaitGroup
		for _, p := range callers {
			knocks.Go(func() { p.send(&wire.Knock{Version: 1, Token: p.token, Name: "Gateway"}) })
		}
		knocks.Wait()
		var winner, loser *phone
		for _, p := range callers {
			p.drain()
			if _, ok := p.replies[p.id].(*wire.KnockOK); ok && winner == nil {
				winner = p
			} else {
				wantCode(t, p.replies[p.id], wire.NotFound)
				loser = p
			}
		}
		knock := see[*wire.Knocked](v.doctor.client).Knocker
		if knock.Subject != "patient" || knock.Name != "Pat" || !knock.Telephone || v.wantState(winner, wire.ApplicationCallWaiting).Knock != knock.Knock {
			t.Errorf("the knock is %+v", knock)
		}
		if v.enterCode(v.at, code) != nil {
			t.Error("a used code is resolved")
		}

		v.takeOver()
		v.want(loser.attempt(v.at), wire.NotFound)
		authenticated := winner.ticket // the other token of the same ticket
		authenticated.Authenticated = true
		winner = v.newPhone(authenticated)
		v.want(winner.attempt(v.at), wire.InLobby)
		if advanceClock(time.Second); len(labmust.Get(v.getBackEnd().ListParticipants(t.Context(), v.at.room))(t).Waiting) != 1 {
			t.Error("one call has two knocks")
		}
		v.want(winner.enterWithKeys(v.at, v.doctor), entered)
		loser.pass = winner.pass
		v.want(loser.attempt(v.at), wire.NotFound)
		v.wantState(winner, wire.ApplicationCallJoined)
		v.wantEvents(winner, "answered")
	})
}

func TestCallerAlwaysWaitsForAHost(t *testing.T) {
	for _, policy := range []wire.EncryptionPolicy{wire.EncryptionOff, wire.EncryptionPreferred, wire.EncryptionRequired} {
		withVisit(t, policy, func(t *testing.T, v *visit) {
			browser, p := v.newVisitor("patient"), v.enterCode(v.at, v.createCode())
			v.gather(v.at, browser)
			v.doctor.setDoor(false, true)
			v.want(p.attempt(v.at), wire.RoomLocked)
			v.wantState(p, wire.ApplicationCallExpected)
			v.doctor.setDoor(false, false)
			v.want(p.attempt(v.at), wire.InLobby)
			v.doctor.setDoor(true, false)
			v.doctor.setDoor(false, false)
			if policy == wire.EncryptionPreferred {
				must[*wire.SetEncryptionOK](v.doctor.client, &wire.SetEncryption{Policy: wire.EncryptionOff})
			}
			if advanceClock(callAbsence + time.Second); p.readDecision() != wire.LobbyWaiting {
				t.Fatalf("under %s, a change of the rules has decided %s", policy, p.readDecision())
			}
			browser.leave()
			p.pass = browser.pass // of the same subject
			v.want(p.attempt(v.at), wire.InLobby)
			v.want(p.enterWithKeys(v.at, v.doctor), entered)
		})
	}
}

func TestCalleeNeverCausesAFallback(t *testing.T) {
	withVisit(t, wire.EncryptionPreferred, func(t *testing.T, v *visit) {
		v.doctor.createGroup()
		p := v.placeCall("a")
		v.want(p.attempt(v.at), wire.InLobby)
		v.doctor.setDoor(false, false)
		must[*wire.AdmitOK](v.doctor.client, &wire.Admit{Connectors: true})
		if p.readDecision() != wire.LobbyWaiting {
			t.Fatal("an admission that does not name the telephone has let it in")
		}
		v.want(p.enterWithKeys(v.at, v.doctor), entered)
		if p.join.AdmittedBy != v.doctor.join.Participant || v.at.svc.Stats().Fallbacks > 0 {
			t.Errorf("admitted by %q, with %d fallbacks", p.join.AdmittedBy, v.at.svc.Stats().Fallbacks)
		}
		v.want(p.attempt(v.at), wire.InLobby) // from a gateway without its key

		must[*wire.AdmitOK](v.doctor.client, &wire.Admit{Knocks: []string{p.knockID}}) // the host chooses the fallback
		p.readDecision()
		if v.want(p.attempt(v.at), entered); p.join.AdmittedBy != "" {
			t.Errorf("admitted by %q", p.join.AdmittedBy)
		}
	})
}

func TestCalleeIsUnderTheLockAndTheLobby(t *testing.T) {
	withVisit(t, wire.EncryptionOff, func(t *testing.T, v *visit) {
		p := v.placeCall("a")
		v.doctor.setDoor(true, true)
		v.want(p.attempt(v.at), wire.RoomLocked)
		v.doctor.setDoor(true, false)
		v.want(p.attempt(v.at), wire.InLobby)
		v.doctor.setDoor(false, false)
		p.readDecision()
		v.want(p.attempt(v.at), entered)
	})
}

// Each event ends an unused code, a ringing call, a waiting caller and one who has joined, all of one subject.
func TestWhatEndsCalls(t *testing.T) {
	for name, c := range map[string]struct {
		reason string
		end    func(*visit, *phone)
	}{
		"revoked key": {wire.CallReasonRevoked, func(v *visit, _ *phone) {
			v.tokens.ended.Store(v.key.Grant, grant.Revoked)
			v.key = apptoken.NewKey("app", apptoken.Settings{Telephones: true})
			advanceClock(time.Second)
		}},
		"removed subject": {wire.CallReasonRemoved, func(v *visit, _ *phone) { v.removeSubject(v.at, "patient") }},
		"removal by a host": {wire.CallReasonRemoved, func(v *visit, joined *phone) {
			v.doctor.moderate(wire.ActionRemove, joined.client)
		}},
		"end by a host": {wire.CallReasonMeetingEnded, func(v *visit, _ *phone) { must[*wire.EndMeetingOK](v.doctor.client, &wire.EndMeeting{}) }},
		"end by the back end": {wire.CallReasonMeetingEnded, func(v *visit, _ *phone) {
			labmust.Succeed(v.t, v.getBackEnd().EndMeeting(v.t.Context(), v.at.room))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			withVisit(t, wire.EncryptionRequired, func(t *testing.T, v *visit) {
				code := v.createCode()
				unused, waiting, joined := v.enterCode(v.at, code), v.enterCode(v.at, v.createCode()), v.admitCaller()
				labmust.Get(v.tryPlacing(wire.PlaceCallRequest{ID: "a", Number: "1", Subject: "patient"}))(t)
				ringing := v.takeDial(v.at)
				v.want(waiting.attempt(v.at), wire.InLobby)
				c.end(v, joined)
				if v.enterCode(v.at, code) != nil || ringing.dial.ctx.Err() == nil || !waiting.isDisconnected() || !joined.isDisconnected() {
					t.Error("something of the calls remains")
				}
				v.gather(v.at, v.newHost("next"))
				for p, events := range map[*phone]string{unused: "", ringing: "ringing ", waiting: "answered ", joined: "answered "} {
					if got := p.attempt(v.at); got != wire.RoomClosed && (got != wire.NotFound || p != unused) {
						t.Errorf("a ticket got %s", got)
					}
					v.wantEvents(p, events+"ended:"+c.reason)
				}
				v.want(v.enterCode(v.at, v.createCode()).attempt(v.at), wire.InLobby)
			})
		})
	}
}

func TestDenialAndExpiryEndACode(t *testing.T) {
	withVisit(t, wire.EncryptionOff, func(t *testing.T, v *visit) {
		denied, code := v.enterCode(v.at, v.createCode()), v.createCode()
		late := v.enterCode(v.at, code)
		v.want(denied.attempt(v.at), wire.InLobby)
		must[*wire.AdmitOK](v.doctor.client, &wire.Admit{Refuse: true})
		v.takeOver()
		v.want(denied.attempt(v.at), wire.RoomClosed)
		v.wantEvents(denied, "answered ended:denied")
		advanceClock(defaultCallCodeLife - time.Second)
		v.wantState(late, wire.ApplicationCallExpected)
		advanceClock(time.Second)
		v.want(late.attempt(v.at), wire.NotFound)
		if advanceClock(time.Second); v.enterCode(v.at, code) != nil {
			t.Error("an expired code is resolved")
		}
		v.wantEvents(late, "ended:expired")
	})
}

func TestNextMeetingAdmitsNoEarlierCall(t *testing.T) {
	for name, leave := range map[string]func(*visit){
		"the host has left":        func(v *visit) { v.doctor.leave() },
		"the host closed the page": func(v *visit) { must[*wire.LeaveOK](v.doctor.client, &wire.Leave{Returning: true}) },
		"the host stayed away":     func(v *visit) { v.doctor.disconnect(); advanceClock(time.Minute + reloadGrace) },
		"the server has restarted": func(v *visit) { v.at.restart() },
	} {
		t.Run(name, func(t *testing.T) {
			withVisit(t, wire.EncryptionOff, func(t *testing.T, v *visit) {
				answered, waiting, unused := v.placeCall("a"), v.enterCode(v.at, v.createCode()), v.enterCode(v.at, v.createCode())
				answered.dial.finish(wire.CallAnswered)
				v.want(waiting.attempt(v.at), wire.InLobby)
				leave(v)
				advanceClock(time.Second)
				next := v.newHost("next")
				v.gather(v.at, next)
				v.wantEvents(waiting, "answered ended:meeting-ended")
				if list := labmust.Get(v.getBackEnd().ListParticipants(t.Context(), v.at.room))(t); len(list.Waiting)+len(v.listCalls()) > 0 {
					t.Errorf("the next meeting has %+v and %+v", list.Waiting, v.listCalls())
				}

				// A restored database has the code again, and the application uses the same ID.
				restored := labmust.Get(v.at.rooms.storeCallCode(t.Context(), v.at.room, unused.ticket.Application, time.Now().Add(time.Hour)))(t)
				again := v.placeCall("a")
				for _, p := range []*phone{answered, waiting, unused, v.enterCode(v.at, restored)} {
					v.want(p.attempt(v.at), wire.RoomClosed)
				}
				again.dial.finish(wire.CallAnswered)
				ReportHangup(v.at.svc, Hangup{Room: v.at.room, Call: "a", StartedAt: time.Now().Add(-2 * time.Second)})
				v.want(again.attempt(v.at), entered)
			})
		})
	}
}

func TestCallsOutlastAHostsReload(t *testing.T) {
	withVisit(t, wire.EncryptionRequired, func(t *testing.T, v *visit) {
		v.doctor.createGroup()
		code, p := v.createCode(), v.admitCaller()
		v.doctor.setDoor(true, true)
		must[*wire.LeaveOK](v.doctor.client, &wire.Leave{Returning: true})
		advanceClock(10 * time.Second)
		if p.drain(); p.closing == nil || p.closing.Code != wire.CloseExpired {
			t.Fatalf("the telephone without keys was told %+v", p.closing)
		}
		v.want(p.attempt(v.at), wire.InLobby)
		v.at.takeOver()
		v.want(p.attempt(v.at), wire.InLobby)
		v.gather(v.at, v.doctor)
		v.want(p.enterWithKeys(v.at, v.doctor), entered)
		v.doctor.setDoor(false, false)
		v.want(v.enterCode(v.at, code).attempt(v.at), wire.InLobby)
		v.wantEvents(p, "answered")
	})
}

func TestCallOutlastsItsGateway(t *testing.T) {
	withVisit(t, wire.EncryptionOff, func(t *testing.T, v *visit) {
		caller, callee := v.admitCaller(), v.placeCall("a")
		v.want(callee.attempt(v.at), entered)
		callee.pass = "" // its gateway has failed before it stored the rejoin token
		v.want(callee.attempt(v.at), entered)
		if n := len(callee.join.Roster); n != 3 {
			t.Errorf("the roster has %d entries", n)
		}
		v.doctor.setDoor(true, true)
		caller.disconnect()
		advanceClock(callAbsence)
		v.wantState(caller, wire.ApplicationCallAnswered)
		v.want(caller.attempt(v.at), entered)
		advanceClock(2 * callAbsence)
		caller.disconnect()
		advanceClock(time.Minute + callAbsence)
		v.wantEvents(caller, "answered ended:lost")
		v.want(caller.attempt(v.at), wire.RoomClosed)
	})
}

func TestGatewaysReportEndsACall(t *testing.T) {
	withVisit(t, wire.EncryptionOff, func(t *testing.T, v *visit) {
		report := func(p *phone) bool {
			return ReportHangup(v.at.svc, Hangup{Room: v.at.room, Call: p.getID(), StartedAt: time.Now()})
		}
		waiting, silent, busy := v.enterCode(v.at, v.createCode()), v.admitCaller(), v.placeCall("a")
		v.want(waiting.attempt(v.at), wire.InLobby)
		waiting.disconnect()
		if !report(waiting) || !report(silent) || !report(busy) || ReportHangup(v.at.other, Hangup{Room: v.at.room}) {
			t.Error("the wrong node has the meeting")
		}
		busy.dial.finish(wire.CallBusy)
		v.wantEvents(waiting, "answered ended:hangup")
		v.wantEvents(busy, "ringing ended:busy")
		if advanceClock(hangupWait + sweepInterval); !silent.isDisconnected() {
			t.Error("the session has outlasted its call")
		}
		v.wantEvents(silent, "answered ended:hangup")
	})
}
