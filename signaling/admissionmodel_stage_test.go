package signaling

import (
	"fmt"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/signaling/wire"
)

const stageOutcomes = "promotion,guest rejoins,sent back,guest removed,invitation used twice,ended invitation,ended guest,removed account,guest at another site"

// modelStage is the promotions of a history. Its viewers ignore the rules: they keep every invitation and token,
// pass copies on, and try them at any time and at either site.
type modelStage struct {
	hall   *townHall
	guests []*modelGuest
	// The step of the center's last event that ends invitations.
	interrupted         int
	interruptedAtBranch int             // the step of such an event that the center has yet to learn of
	banned              map[string]bool // accounts
}

type modelGuest struct {
	*invitee
	admission           *modelAdmission
	invitedAt           time.Time
	hasAccepted, joined bool
	isEnded             bool
	// isCertain is set while nothing has happened that may end the guest.
	isCertain bool
}

// interruptStage ends the open invitations after a lock or a removal.
func (m *admissionModel) interruptStage(side *modelSide) {
	if side == m.center {
		m.stage.interrupted = m.step
	} else {
		m.stage.interruptedAtBranch = m.step
	}
}

func (s *modelStage) hasLink(side *modelSide) bool {
	return s.hall != nil && new(LinkViewer).Find(side.svc, side.room, s.hall.link.Token()) == nil
}

// followStage applies the step's events to the guests.
func (m *admissionModel) followStage() {
	s := &m.stage
	if m.branch == nil {
		s.interrupted, s.interruptedAtBranch = max(s.interrupted, s.interruptedAtBranch), 0
	}
	if !s.hasLink(m.center) {
		s.hall, s.interrupted = nil, m.step
	}
	for _, g := range s.guests {
		step, waited := g.admission.step, time.Since(g.invitedAt)
		g.isEnded = g.isEnded || step < m.center.ended ||
			!g.joined && (step < s.interrupted || waited > invitationLife+previewLife || !g.hasAccepted && waited > invitationLife)
		g.isCertain = g.isCertain && !g.isEnded && m.branch == nil && step >= s.interrupted && waited < window
	}
}

// stepStage lets a host invite a viewer, or lets a guest or the host act.
func (m *admissionModel) stepStage() {
	if m.isOfApplication() {
		return
	}
	m.followStage()
	s := &m.stage
	for range m.rand.IntN(3) {
		advanceClock(500 * time.Millisecond) // for the host's rate limit
		m.followStage()
		if len(s.guests) == 0 || m.rand.IntN(8) == 0 {
			m.inviteViewer()
			continue
		}
		g := s.guests[len(s.guests)-1-m.rand.IntN(min(len(s.guests), []int{1, 3, 100}[m.rand.IntN(3)]))]
		switch choice := m.rand.IntN(12); {
		case choice < 1 && m.branch != nil:
			m.tryAtBranch(g)
		case choice < 3 && g.hasAccepted:
			m.note(m.center, "somebody presents the invitation of %s", g.name)
			m.outcomes["invitation used twice"]++
			m.wantRefusal(g, g.acceptCopy(m.center.region))
		case choice < 4 || !g.hasAccepted:
			m.acceptInvitation(g)
		case choice < 10:
			m.joinAsGuest(g)
		default:
			m.dismissGuest(g)
		}
	}
	for _, g := range s.guests {
		if g.client != nil {
			g.forget()
		}
	}
}

func (m *admissionModel) inviteViewer() {
	s, host := &m.stage, m.center.host.visitor
	if m.center.readPolicy().Locked { // which keeps new viewers out
		return
	}
	if s.hall == nil {
		m.openLink()
	} else if m.followAudience(); m.audience.isClosed() {
		m.reopenLink()
	}
	if s.banned == nil {
		s.banned = map[string]bool{}
	}
	must[*wire.ChatOK](host.client, &wire.Chat{Text: "earlier"})
	name := fmt.Sprint("viewer", len(s.guests))
	m.note(m.center, "the host invites %s", name)
	g := &modelGuest{invitee: s.hall.invite(name), admission: &modelAdmission{user: name, step: m.step}, invitedAt: time.Now(), isCertain: m.branch == nil}
	g.account = []string{"", "u_viewer"}[m.rand.IntN(2)]
	s.guests = append(s.guests, g)
}

func (m *admissionModel) wantRefusal(g *modelGuest, got wire.Code) {
	m.t.Helper()
	if got == entered || got == resumed {
		m.t.Fatalf("%s (%+v) has %s", g.name, *g, got)
	}
}

// checkOutcome reports whether the guest has succeeded. It must not after its end, and must while that is certain.
func (m *admissionModel) checkOutcome(g *modelGuest, verb string, got wire.Code, ended string) bool {
	m.t.Helper()
	m.note(m.center, "%s %s: %s", g.name, verb, got)
	if g.isEnded {
		m.outcomes[ended]++
		m.wantRefusal(g, got)
	} else if g.isCertain && got != wire.RoomFull {
		m.want(got, entered)
	}
	return got == entered
}

func (m *admissionModel) acceptInvitation(g *modelGuest) {
	if !m.checkOutcome(g, "accepts", g.accept(m.center.region), "ended invitation") || g.hasAccepted {
		return
	}
	g.hasAccepted = true
	if got := m.newVisitor("stranger").enter(m.center.region); got == entered {
		m.t.Fatal("the room ID admits after a promotion")
	}
	// stage_test.go has the waiting that follows.
	must[*wire.SetDoorOK](m.center.host.client, &wire.SetDoor{KeepLobby: true, KeepLock: true, ReopenAfterStage: true})
}

func (m *admissionModel) joinAsGuest(g *modelGuest) {
	got := g.attemptJoin(m.center.region, m.rand.IntN(2) == 0)
	if m.stage.banned[g.account] {
		m.outcomes["removed account"]++
		m.wantRefusal(g, got)
		return
	}
	if !m.checkOutcome(g, "joins", got, "ended guest") {
		return
	}
	m.outcomes[map[bool]string{false: "promotion", true: "guest rejoins"}[g.joined]]++
	g.joined, m.sessions[g.join.Participant] = true, g.admission
	if lines := must[*wire.HistoryOK](g.client, &wire.History{}).Lines; len(lines) > 0 || g.join.Role != wire.RoleParticipant {
		m.t.Fatalf("%s is a %s, and reads %+v", g.name, g.join.Role, lines)
	}
	if m.rand.IntN(3) == 0 { // or few guests would still be present when a host acts
		m.dismissGuest(g)
	} else if m.rand.IntN(4) == 0 {
		m.note(m.center, "%s leaves", g.name)
		g.leave()
		g.isEnded, g.admission.removed = true, true
	} else if m.rand.IntN(2) == 0 {
		g.disconnect()
	}
}

// dismissGuest withdraws an invitation, sends a guest back, or removes it.
func (m *admissionModel) dismissGuest(g *modelGuest) {
	host := m.center.host
	isPresent := g.joined && slices.Contains(m.center.listKeyHolders(), g.join.Participant)
	if isPresent && m.rand.IntN(2) == 0 {
		m.note(m.center, "the host removes %s", g.name)
		m.outcomes["guest removed"]++
		m.followAudience()
		m.removeWithChoice(m.center, g.visitor)
		m.stage.banned[g.account] = g.account != ""
	} else {
		m.note(m.center, "the host sends %s back", g.name)
		host.ask(&wire.Stage{Action: wire.StageEnd, Guest: g.guest})
	}
	g.isEnded, g.admission.removed = true, true
	if !isPresent {
		return
	}
	m.outcomes["sent back"]++
	must[*wire.SetDoorOK](host.client, &wire.SetDoor{KeepLobby: true, KeepLock: true, Reopen: true})
	for _, other := range m.stage.guests { // with the waiting room off, sending back counts as a removal
		other.isEnded, other.isCertain = other.isEnded || !other.joined, false
	}
}

func (m *admissionModel) tryAtBranch(g *modelGuest) {
	m.note(m.branch, "%s tries its invitation and its token", g.name)
	m.outcomes["guest at another site"]++
	m.wantRefusal(g, g.acceptCopy(m.branch.region))
	if g.hasAccepted {
		m.wantRefusal(g, g.attemptJoin(m.branch.region, false))
	}
}
