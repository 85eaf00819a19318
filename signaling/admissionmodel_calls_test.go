package signaling

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/signaling/wire"
	labmust "github.com/sotto-edge/sotto/test/lab/must"
)

const callOutcomes = "caller joins,callee joins,host's call joins,telephone rejoins,code used twice,ended call,call denied,call ended by the application," +
	"call at another site,call replaced by a browser"

// singleSubject has calls, and joins in a browser with singleSession.
const singleSubject = "single"

// modelCall is a code or a call in an application's room. Its gateways ignore the rules: they keep every ticket
// and rejoin token, and try them at any time and at either site.
type modelCall struct {
	*phone
	rival     *phone // has entered the same code
	kind      string
	admission *modelAdmission
	createdAt time.Time

	hasKnocked, hasJoined bool
	isInvited             bool // the host has dialed or admitted it, and it has not joined since
	// isCertain is set while nothing has happened that may end the call.
	isCertain bool
}

func (m *admissionModel) isCallEnded(c *modelCall) bool {
	return !m.center.admits(c.admission) ||
		c.rival != nil && !c.hasKnocked && time.Since(c.createdAt) >= defaultCallCodeLife
}

// endCallsOf follows a host's removal of a user. That of a cut-off site takes effect with the merge.
func (m *admissionModel) endCallsOf(u *modelUser) {
	for _, c := range m.calls {
		if c.admission.user == u.name && u.side == m.center {
			c.admission.removed = true
		}
	}
}

// stepCalls starts a call, or lets a gateway, the host or the application act on one.
func (m *admissionModel) stepCalls() {
	if !m.isOfApplication() {
		return
	}
	for range m.callRand.IntN(3) {
		advanceClock(time.Second / roomEventsPerSecond)
		for _, c := range m.calls {
			c.isCertain = c.isCertain && m.branch == nil && time.Since(c.createdAt) < orphanedDialWait
		}
		if len(m.calls) == 0 || m.callRand.IntN(5) == 0 {
			m.startCall()
			continue
		}
		c := m.calls[len(m.calls)-1-m.callRand.IntN(min(len(m.calls), []int{1, 3, 100}[m.callRand.IntN(3)]))]
		switch choice := m.callRand.IntN(10); {
		case choice < 1 && m.branch != nil:
			m.outcomes["call at another site"]++
			m.want(c.attempt(m.branch.region), wire.RoomClosed)
		case choice < 3 && c.rival != nil && c.hasKnocked:
			m.outcomes["code used twice"]++
			c.rival.pass = c.pass
			m.wantCallRefused(c, c.rival.attempt(m.center.region))
		case choice < 8:
			m.connectCall(c)
		default:
			m.note(m.center, "the application ends %s", c.getID())
			if _, err := m.getApplication(m.center.region).EndCall(m.t.Context(), m.center.room, c.getID()); err == nil {
				m.outcomes["call ended by the application"]++
			}
			c.admission.removed = true
		}
		m.checkKeys(m.center)
	}
}

func (m *admissionModel) startCall() {
	at, ctx, id := m.center.region, m.t.Context(), fmt.Sprint("call-number-", len(m.calls))
	subject := m.users[m.callRand.IntN(len(m.users))].name
	if len(m.calls)%3 == 0 {
		subject = singleSubject
	}
	c := &modelCall{
		kind: []string{"caller", "callee", "host's call"}[m.callRand.IntN(3)], createdAt: time.Now(), isCertain: m.branch == nil,
		admission: &modelAdmission{user: subject, step: m.step},
	}
	switch c.kind {
	case "caller":
		code := labmust.Get(m.getApplication(at).CreateCallCode(ctx, at.room, wire.CallCodeRequest{Subject: subject}))(m.t).Code
		c.phone, c.rival = m.enterCode(at, code), m.enterCode(at, code)
	case "callee":
		if _, err := m.getApplication(at).PlaceCall(ctx, at.room, wire.PlaceCallRequest{ID: id, Number: "1", Subject: subject}); err != nil {
			refusal, _ := errors.AsType[*wire.Error](err)
			m.wantNoPlace(refusal.Code)
			return
		}
	default:
		if failure, ok := m.center.host.ask(&wire.Dial{Call: id, Number: "1"}).(*wire.Failure); ok {
			m.wantNoPlace(failure.Error.Code)
			return
		}
		c.admission.user, c.isInvited = id, true
	}
	if c.phone == nil {
		c.phone = m.takeDial(at)
		c.dial.finish(wire.CallAnswered)
	}
	m.note(m.center, "%s %s of %s", c.kind, c.getID(), c.admission.user)
	m.calls = append(m.calls, c)
}

// wantNoPlace accepts only the refusal of a locked or full meeting.
func (m *admissionModel) wantNoPlace(got wire.Code) {
	m.t.Helper()
	if got != wire.RoomLocked || !m.center.rules.Locked {
		m.want(got, wire.RoomFull)
	}
}

func (m *admissionModel) wantCallRefused(c *modelCall, got wire.Code) {
	m.t.Helper()
	if got != wire.RoomClosed && got != wire.NotFound {
		m.t.Fatalf("%s (%+v) got %s", c.getID(), *c.admission, got)
	}
}

// connectCall lets a gateway join, and the host decide if it waits.
func (m *admissionModel) connectCall(c *modelCall) {
	at, host := m.center.region, m.center.host
	got := c.attempt(at)
	m.note(m.center, "%s %s tries: %s", c.kind, c.getID(), got)
	switch {
	case m.isCallEnded(c):
		m.outcomes["ended call"]++
		m.wantCallRefused(c, got)
		return
	case got == entered && !c.isInvited:
		m.t.Fatalf("%s has entered an encrypted meeting without a host's decision", c.getID())
	case got == wire.InLobby && m.callRand.IntN(6) == 0:
		m.outcomes["call denied"]++
		must[*wire.AdmitOK](host.client, &wire.Admit{Knocks: []string{c.knockID}, Refuse: true})
		c.hasKnocked, c.admission.removed = true, true
		return
	case got == wire.InLobby:
		if c.hasKnocked = true; m.callRand.IntN(4) == 0 {
			return
		}
		c.isInvited = true
		if got = c.enterWithKeys(at, host.visitor); got == wire.InLobby && !c.isCertain {
			return
		}
	}
	if got != entered {
		if c.isCertain || got != wire.RoomClosed && got != wire.NotFound {
			m.wantNoPlace(got)
		}
		return
	}
	if m.sessions[c.join.Participant] = c.admission; c.join.AdmittedBy != host.join.Participant || !slices.Contains(at.listKeyHolders(), c.join.Participant) {
		m.t.Fatalf("%s has joined without keys from the host", c.getID())
	}
	m.outcomes[map[bool]string{false: c.kind + " joins", true: "telephone rejoins"}[c.hasJoined]]++
	if c.hasJoined, c.isInvited = true, false; m.callRand.IntN(3) == 0 {
		m.note(m.center, "%s hangs up", c.getID())
		must[*wire.LeaveOK](c.client, &wire.Leave{})
		c.admission.removed = true
	} else if c.admission.user != singleSubject || !m.replaceCalls(c) { // its gateway fails
		c.disconnect()
	}
}

// replaceCalls lets the subject of a telephone in the meeting join in a browser, and reports whether it got in.
func (m *admissionModel) replaceCalls(present *modelCall) bool {
	browser := m.newVisitor(singleSubject)
	if browser.isSingle = true; browser.enter(m.center.region) != entered {
		return false
	}
	m.note(m.center, "a browser replaces %s", present.getID())
	m.outcomes["call replaced by a browser"]++
	m.sessions[browser.join.Participant] = &modelAdmission{user: singleSubject, step: m.step}
	for _, c := range m.calls {
		if c.admission.user == singleSubject && (c.dial != nil || c.hasKnocked) {
			c.admission.removed = true
		}
	}
	m.wantCallRefused(present, present.attempt(m.center.region))
	browser.leave()
	return true
}
