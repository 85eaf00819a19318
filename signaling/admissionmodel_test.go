package signaling

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

var admissionSeeds = flag.Uint64("admission-seeds", 16, "histories of TestAdmissionModel")

// modelSide is what one side of the cluster knows. Without a cut there is only the center.
type modelSide struct {
	*region
	host    *modelUser
	rules   wire.Door
	ended   int            // the step of the last end
	removed map[string]int // the step of a subject's last removal
	oldest  map[string]int // by person: the position of its oldest valid token among the copies
}

// modelAdmission is one decision to let a user in.
type modelAdmission struct {
	user          string
	step          int
	enteredAt     *modelSide // during the present cut
	removed, void bool
	isHost        bool // by a promotion
}

type modelUser struct {
	*visitor
	side      *modelSide
	admission *modelAdmission // that its rejoin token stands for
	// A user is away by its own choice, connected, or offline and going to recover.
	connected, offline bool
	late               []func() // requests that it has abandoned
}

type admissionModel struct {
	*sites
	rand           *rand.Rand
	center, branch *modelSide // branch is nil outside a cut
	users          []*modelUser
	sessions       map[string]*modelAdmission // by participant ID
	copies         []modelToken
	stage          modelStage
	audience       modelAudience
	calls          []*modelCall
	callRand       *rand.Rand
	step, steps    int
	log            []string
	outcomes       map[string]int
}

// Clients go offline at any moment, repeat requests and send them late, while hosts and the application change
// the rules, nodes restart, and partitions heal. Every attempt must have the outcome that the model predicts,
// and the MLS group must never have a member whom the model excludes. The rooms are an application's or
// ordinary, and large or full. Somebody has a copy of every rejoin token. Viewers watch the ordinary rooms, and
// a restart can follow any part of a step.
func TestAdmissionModel(t *testing.T) {
	suite.SkipIfShort(t)
	outcomes := map[string]int{}
	for seed := range *admissionSeeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			withLimitedSites(t, seed%2 == 0, []int{100, 4}[seed/2%2], func(t *testing.T, s *sites) {
				m := &admissionModel{sites: s, rand: rand.New(rand.NewPCG(seed, 0)), sessions: map[string]*modelAdmission{}, outcomes: outcomes}
				m.callRand, m.audience.rand = rand.New(rand.NewPCG(seed, 2)), rand.New(rand.NewPCG(seed, 4))
				defer func() {
					if t.Failed() {
						t.Log(strings.Join(m.log[max(0, len(m.log)-60):], "\n"))
					}
				}()
				m.run(300)
			})
		})
	}
	t.Log(outcomes)
	for outcome := range strings.SplitSeq(ruleOutcomes+",entered,resumed,lobby,room_locked,removed,meeting_ended,late request,voided by a merge,offline during a reset,"+
		"room_full,host in a full room,ended copy,lost reply,change of role,"+stageOutcomes+","+callOutcomes+","+viewerOutcomes, ",") {
		if outcomes[outcome] == 0 {
			t.Errorf("no step had the outcome %q", outcome)
		}
	}
}

func (m *admissionModel) run(steps int) {
	m.steps, m.center = steps, &modelSide{region: m.sites.center, removed: map[string]int{}, oldest: map[string]int{}}
	m.center.host = &modelUser{visitor: m.newHost("host"), side: m.center}
	for i := range 6 {
		u := &modelUser{visitor: m.newVisitor(fmt.Sprint("user", i)), side: m.center}
		u.isReleased = i%3 == 0
		m.users = append(m.users, u)
	}
	rules := newRuleModel(m)
	m.bringHost(m.center)
	for m.step = 1; m.step <= steps; m.step++ {
		advanceClock(5 * time.Millisecond)
		u := m.users[m.rand.IntN(len(m.users))]
		switch side, choice := u.side, m.rand.IntN(46); {
		case choice >= 44:
			m.presentCopies(side)
		case choice >= 42:
			m.changeRole()
		case choice >= 40:
			m.loseReply(u)
		case choice < 1 && m.branch == nil:
			m.resetRoomLinks()
		case choice < 22:
			m.act(u)
		case choice < 25:
			wasLocked := side.rules.Locked
			side.rules = wire.Door{Lobby: m.rand.IntN(3) == 0, Locked: m.rand.IntN(4) == 0}
			m.note(side, "rules %+v", side.rules)
			if side.host.setDoor(side.rules.Lobby, side.rules.Locked); side.rules.Locked && !wasLocked {
				m.noteLock(side)
				m.interruptStage(side)
			}
		case choice < 27 && m.isOfApplication():
			side = m.pickSide()
			m.note(side, "the application removes %s", u.name)
			m.removeSubject(side.region, u.name)
			side.removed[u.name] = m.step
		case choice < 29:
			m.removeByHost(u)
		case choice < 30:
			m.note(side, "end")
			side.rules.Locked = side.readPolicy().LockedEarlier // as its hosts are told; lock_test.go has the cases
			m.endMeeting(side)
			side.ended, side.host.connected, side.host.offline = m.step, false, false
		case choice < 32:
			pause := time.Duration(m.rand.IntN(40)) * time.Second
			m.note(side, "%v pass", pause)
			advanceClock(pause)
		case choice < 33:
			m.restartNode(side)
		case choice < 34:
			m.note(side, "takeover")
			side.takeOver()
		case choice < 37:
			m.sendLate(u)
		case m.branch == nil:
			m.beginCut()
		default:
			m.healCut()
		}
		for _, part := range []func(){m.stepStage, m.stepViewers, m.stepCalls, rules.takeStep} {
			if m.settle(); m.audience.rand.IntN(100) == 0 {
				m.restartNode(m.center)
			}
			part()
		}
	}
	m.presentCopies(m.center)
}

func (m *admissionModel) note(side *modelSide, format string, args ...any) {
	m.log = append(m.log, fmt.Sprintf("%d %s: ", m.step, side.rooms.getCopy().GetRegion())+fmt.Sprintf(format, args...))
}

func (m *admissionModel) pickSide() *modelSide {
	if m.branch != nil && m.rand.IntN(2) == 0 {
		return m.branch
	}
	return m.center
}

// findEnd returns the code that stops the bearer of an admission, or "".
func (side *modelSide) findEnd(a *modelAdmission) wire.Code {
	switch {
	case a == nil:
	case a.removed || side.removed[a.user] > a.step:
		return wire.ParticipantRemoved
	case a.step < side.ended:
		return wire.MeetingEnded
	}
	return ""
}

func (side *modelSide) readPolicy() wire.Door {
	r := side.svc.room(side.room)
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.admission.describePolicy()
}

func (side *modelSide) admits(a *modelAdmission) bool {
	return a != nil && !a.void && side.findEnd(a) == ""
}

func predictNewcomer(rules wire.Door, isHost bool) wire.Code {
	switch {
	case isHost:
	case rules.Locked:
		return wire.RoomLocked
	case rules.Lobby:
		return wire.InLobby
	}
	return entered
}

func (m *admissionModel) act(u *modelUser) {
	switch {
	case u.offline:
		m.recover(u)
	case !u.connected:
		m.conclude(u, "joins", u.enter(u.side.region), false)
	case m.rand.IntN(3) == 0:
		m.note(u.side, "%s leaves", u.name)
		u.leave()
		u.connected = false
	default:
		m.note(u.side, "%s goes offline", u.name)
		u.disconnect()
		u.connected, u.offline = false, true
	}
}

func (m *admissionModel) recover(u *modelUser) {
	side, kind := u.side, m.rand.IntN(4)
	if u.offline = false; kind == 0 { // it has given up resuming
		m.conclude(u, "rejoins", u.attemptJoin(side.region, true), !u.isReleased)
		return
	}
	u.id++
	resume, resumeID, join := u.resumption(u.seq), u.id, u.newJoin(true)
	got := u.recover(side.region)
	m.conclude(u, "recovers", got, true)
	if session := u.join; got == resumed || got == entered && !u.isReleased && u.admission.step < m.step {
		must[*wire.PingOK](u.client, &wire.Ping{LastSeq: u.seq})
		u.late = append(u.late, func() {
			if u.join != session || !u.connected {
				return
			}
			c := u.side.dial()
			if c.id = resumeID - 1; got == resumed {
				c.refused(wire.Conflict, resume)
			} else {
				join.Token = u.fetchToken()
				c.refused(wire.Conflict, join)
			}
			c.disconnect()
			must[*wire.PingOK](u.client, &wire.Ping{})
			m.outcomes["late request"]++
		})
	}
}

// conclude compares the outcome of an attempt with the model's, and goes through the lobby now and then.
func (m *admissionModel) conclude(u *modelUser, verb string, got wire.Code, stops bool) {
	side := u.side
	m.note(side, "%s (released %t, %+v) %s: %s", u.name, u.isReleased, u.admission, verb, got)
	m.outcomes[string(got)]++
	want, continues := predictNewcomer(side.rules, u.isHost), side.admits(u.admission)
	if end := side.findEnd(u.admission); stops && end != "" {
		if want = end; got == wire.ParticipantRemoved || got == wire.MeetingEnded {
			want = got // both may be true
		}
	} else if continues {
		if want = entered; got == resumed {
			want = resumed
		}
	}
	isHost := u.isHost || continues && u.admission.isHost
	if m.checkCapacity(u, got, isHost, continues) && want == entered {
		want = got
	}
	var admitted bool
	if m.want(got, want); got == wire.InLobby && side.host.connected && m.rand.IntN(2) == 0 {
		got, admitted = u.knockAndEnter(side.region, side.host.visitor), true
		if m.endPredecessors(u, u.lobbyPass); !m.checkCapacity(u, got, false, true) {
			m.want(got, entered)
		}
	}
	if got == entered {
		if isHost != (u.join.Role == wire.RoleHost) {
			m.t.Fatalf("%s enters as %s", u.name, u.join.Role)
		}
		if continues {
			m.endPredecessors(u, u.presented)
		}
		m.copyToken(u, u.pass)
	}
	if u.connected = got == entered || got == resumed; u.connected && !continues || admitted {
		u.admission = &modelAdmission{user: u.name, step: m.step}
		if m.branch != nil {
			u.admission.enteredAt = side
		}
	}
	if u.connected {
		m.sessions[u.join.Participant] = u.admission
		m.checkKeys(side)
	}
}

func (m *admissionModel) removeByHost(u *modelUser) {
	if u.client == nil || m.sessions[u.join.Participant] != u.admission || !slices.Contains(u.side.listKeyHolders(), u.join.Participant) {
		return
	}
	m.note(u.side, "the host removes %s", u.name)
	m.removeWithChoice(u.side, u.visitor)
	m.endCallsOf(u)
	m.interruptStage(u.side)
	if !m.isOfApplication() { // restrictions_test.go has the waiting that follows
		must[*wire.SetDoorOK](u.side.host.client, &wire.SetDoor{Door: u.side.rules, Reopen: true})
	}
	if m.branch == nil {
		u.admission.removed = true
		return
	}
	u.admission = new(*u.admission) // the other side learns of it at the merge
	u.admission.removed = true
}

// resetRoomLinks ends the admissions of all who are not in the meeting. Those who are offline miss their new token.
func (m *admissionModel) resetRoomLinks() {
	m.note(m.center, "reset of the links")
	present := map[*modelAdmission]bool{}
	for _, participant := range m.center.listKeyHolders() {
		present[m.sessions[participant]] = true
	}
	m.resetLinks(m.center.region)
	advanceClock(5 * time.Millisecond)
	for _, u := range append(slices.Clone(m.users), m.center.host) {
		switch u.late = nil; {
		case u.connected:
		case present[u.admission]:
			m.outcomes["offline during a reset"]++
		case u.admission != nil:
			u.admission.void = true
		}
	}
}

func (m *admissionModel) sendLate(u *modelUser) {
	m.note(u.side, "late requests of %s", u.name)
	for _, send := range u.late {
		send()
	}
}

func (m *admissionModel) bringHost(side *modelSide) {
	if h := side.host; h.offline {
		h.offline = false
		m.conclude(h, "recovers", h.recover(side.region), true)
	}
	if h := side.host; !h.connected {
		m.conclude(h, "joins", h.enter(side.region), false)
	}
}

// settle lets the connected clients see what has happened to them.
func (m *admissionModel) settle() {
	synctest.Wait()
	sides := slices.DeleteFunc([]*modelSide{m.center, m.branch}, func(s *modelSide) bool { return s == nil })
	users := slices.Clone(m.users)
	for _, side := range sides {
		users = append(users, side.host)
	}
	for _, u := range users {
		if !u.connected {
			continue
		}
		m.receiveTokens(u)
		if u.closing != nil && u.closing.Code == wire.CloseRemoved {
			m.conclude(u, "is told", u.describeEnd(), true)
		} else if u.gone || u.closing != nil {
			if !u.gone && u.side.admits(u.admission) {
				m.t.Fatalf("%s was disconnected with %+v", u.name, u.closing)
			}
			u.connected, u.offline = false, true
		}
	}
	for _, side := range sides {
		m.bringHost(side)
		m.checkKeys(side)
	}
}

func (m *admissionModel) checkKeys(side *modelSide) {
	for _, participant := range side.listKeyHolders() {
		if a := m.sessions[participant]; !side.admits(a) {
			m.t.Fatalf("%s is in the group with the admission %+v", participant, a)
		}
	}
}

func (m *admissionModel) beginCut() {
	m.cutLink()
	m.branch = &modelSide{region: m.sites.branch, rules: m.center.rules, ended: m.center.ended, removed: map[string]int{}, oldest: maps.Clone(m.center.oldest)}
	m.note(m.branch, "cut")
	advanceClock(departureMemory)
	for name, step := range m.center.removed {
		m.branch.removed[name] = step
	}
	m.branch.host = &modelUser{visitor: m.newHost(fmt.Sprint("host", m.step)), side: m.branch}
	for _, u := range m.users {
		if u.late = nil; m.rand.IntN(2) == 0 {
			if u.side = m.branch; u.connected {
				u.disconnect()
			}
		}
	}
}

func (m *admissionModel) healCut() {
	center, branch := m.center, m.branch
	m.note(branch, "heal; the center has %+v, the branch %+v", center.rules, branch.rules)
	m.restoreLink()
	merged := map[*modelAdmission]bool{nil: true}
	merge := func(a *modelAdmission) {
		if merged[a] {
			return
		}
		merged[a] = true
		rules := map[*modelSide]wire.Door{branch: center.rules, center: branch.rules}[a.enteredAt]
		if a.enteredAt = nil; predictNewcomer(rules, strings.HasPrefix(a.user, "host")) != entered {
			a.void = true
			m.outcomes["voided by a merge"]++
		}
	}
	for _, u := range m.users {
		if u.admission != nil && u.admission.removed {
			for _, a := range m.sessions {
				a.removed = a.removed || a.user == u.name && a.step == u.admission.step
			}
		}
		u.side, u.late = center, nil
	}
	for _, a := range m.sessions {
		merge(a)
	}
	for _, u := range m.users {
		merge(u.admission)
	}
	for name, step := range branch.removed {
		center.removed[name] = max(center.removed[name], step)
	}
	for person, oldest := range branch.oldest {
		center.oldest[person] = max(center.oldest[person], oldest)
	}
	center.rules = wire.Door{Lobby: center.rules.Lobby || branch.rules.Lobby, Locked: center.rules.Locked || branch.rules.Locked}
	m.branch, center.ended = nil, max(center.ended, branch.ended)
	// The first to arrive must already find the merged meeting.
	branch.host.side = center
	m.conclude(branch.host, "recovers", branch.host.recover(center.region), true)
	if m.settle(); branch.host.connected {
		branch.host.leave()
	}
}
