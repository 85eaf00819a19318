package signaling

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/signaling/wire"
)

const viewerOutcomes = "new viewer,viewer locked out,link closed,link passes the lock,viewer returns,ended viewer token,link reopened,link revoked by a removal," +
	"link of an earlier lock,link restored,locked link restored,closed link restored"

// modelAudience is the viewers of a history, who watch at the center. They keep every link and rejoin token.
type modelAudience struct {
	rand    *rand.Rand
	viewers []*modelViewer
	// events orders removals, openings and tokens, also within a step.
	events int
	// The events of the last removals that close links, and of the last opening of the present link.
	removed, removedAtBranch, opened int
	// The events of the last locks, and of the creation of the present link if that was during a lock.
	locked, lockedAtBranch, createdInLock int
}

type modelViewer struct {
	*watcher
	hall    *townHall
	node    *Service // of its last session
	issued  int      // the event of its rejoin token
	seenCut bool     // a merge may end its admission
}

func (a *modelAudience) takeEvent() int {
	a.events++
	return a.events
}

func (a *modelAudience) isClosed() bool { return a.removed > a.opened }

func (m *admissionModel) isWatching(v *modelViewer) bool {
	return v.node == m.center.svc && !v.stream.hasEnded()
}

func (m *admissionModel) openLink() {
	advanceClock(time.Second / roomEventsPerSecond)
	m.note(m.center, "the host creates a link")
	m.stage.hall = openTownHall(m.center.region, m.center.host.visitor)
	a := &m.audience
	if a.opened, a.createdInLock = a.takeEvent(), 0; m.center.rules.Locked {
		a.createdInLock = a.opened
	}
}

func (m *admissionModel) noteLock(side *modelSide) {
	if a := &m.audience; side == m.center {
		a.locked = a.takeEvent()
	} else {
		a.lockedAtBranch = a.takeEvent()
	}
}

func (m *admissionModel) reopenLink() {
	advanceClock(time.Second / roomEventsPerSecond)
	m.note(m.center, "the host reopens the link")
	must[*wire.ViewerLinkOK](m.center.host.client, &wire.ViewerLink{Link: m.stage.hall.link.ID(), Reopen: true})
	m.audience.opened = m.audience.takeEvent()
	m.outcomes["link reopened"]++
}

// removeWithChoice lets a host remove somebody, with any decision about the audience.
func (m *admissionModel) removeWithChoice(side *modelSide, target *visitor) {
	a, hadLink := &m.audience, m.stage.hasLink(side)
	choice := []wire.AudienceChoice{"", "", wire.AudienceKeep, wire.AudienceDisconnect}[a.rand.IntN(4)]
	m.note(side, "the decision about the audience is %q", choice)
	side.host.removeWith(target, choice)
	switch {
	case choice == wire.AudienceKeep:
	case side != m.center:
		a.removedAtBranch = a.takeEvent()
	default:
		a.removed = a.takeEvent()
	}
	if hadLink && m.stage.hasLink(side) == (choice == wire.AudienceDisconnect) {
		m.t.Fatalf("after the decision %q, the link exists: %t", choice, m.stage.hasLink(side))
	} else if hadLink && choice == wire.AudienceDisconnect {
		m.outcomes["link revoked by a removal"]++
	}
}

// followAudience applies a merge, and lets the present viewers read their feeds.
func (m *admissionModel) followAudience() {
	a := &m.audience
	if m.branch == nil {
		a.removed, a.removedAtBranch = max(a.removed, a.removedAtBranch), 0
		a.locked, a.lockedAtBranch = max(a.locked, a.lockedAtBranch), 0
	}
	for _, v := range a.viewers {
		if v.seenCut = v.seenCut || m.branch != nil; m.isWatching(v) {
			v.readFeed()
			v.issued = a.takeEvent()
		}
	}
}

func (m *admissionModel) predictNewViewer() (_ wire.Code, outcome string) {
	switch isLocked := m.center.rules.Locked; {
	case m.audience.isClosed():
		return linkClosed, "link closed"
	case isLocked && m.audience.createdInLock == 0:
		return wire.RoomLocked, "viewer locked out"
	case isLocked && m.audience.createdInLock < m.audience.locked:
		return wire.RoomLocked, "link of an earlier lock"
	case isLocked:
		return entered, "link passes the lock"
	}
	return entered, "new viewer"
}

// stepViewers lets a viewer come, leave or return, or lets the host create or reopen the link.
func (m *admissionModel) stepViewers() {
	if m.isOfApplication() {
		return
	}
	m.followStage()
	m.followAudience()
	switch a, choice := &m.audience, m.audience.rand.IntN(12); {
	case m.stage.hall == nil:
		if choice < 4 {
			m.openLink()
		}
	case choice < 1 && a.isClosed():
		m.reopenLink()
	case choice < 4 || len(a.viewers) == 0:
		v := &modelViewer{watcher: m.stage.hall.newWatcher(), hall: m.stage.hall}
		if m.connectViewer(v) {
			a.viewers = append(a.viewers[max(0, len(a.viewers)-5):], v)
		}
	default:
		v := a.viewers[len(a.viewers)-1-a.rand.IntN(min(len(a.viewers), []int{2, 6}[choice%2]))]
		if m.isWatching(v) {
			want, _ := m.predictNewViewer()
			m.want(v.probe(m.center.region), want) // a copy of a token that is in use
			v.stream.Close()
		} else {
			m.connectViewer(v)
		}
	}
}

// connectViewer compares the outcome of an attempt with the model's, and reports whether the viewer watches.
func (m *admissionModel) connectViewer(v *modelViewer) bool {
	a, hasToken := &m.audience, v.rejoin != ""
	got := v.watch(m.center.region)
	m.note(m.center, "a viewer (token of event %d, last removal %d) watches: %s", v.issued, a.removed, got)
	want, outcome := m.predictNewViewer()
	switch {
	case v.hall != m.stage.hall:
		want, outcome = wire.NotFound, "ended link"
	case !hasToken || want == entered:
	case v.issued < a.removed:
		outcome = "ended viewer token"
	case !v.seenCut || got == entered:
		want, outcome = entered, "viewer returns"
	}
	m.outcomes[outcome]++
	if m.want(got, want); got == entered {
		v.node, v.issued, v.seenCut = m.center.svc, a.takeEvent(), v.seenCut || m.branch != nil
	}
	return got == entered
}

// probeAccess reports who gets in: a stranger with the room's link, a new viewer, and each earlier viewer.
// Capacity is no rule, so a full meeting counts as open.
func (m *admissionModel) probeAccess(side *modelSide) (admitted []bool) {
	stranger := m.newVisitor("stranger")
	got := stranger.enter(side.region)
	if got == entered {
		stranger.leave()
	}
	admitted = []bool{got == entered || got == wire.RoomFull}
	if hall := m.stage.hall; hall != nil {
		admitted = append(admitted, hall.newWatcher().probe(side.region) == entered)
	}
	for _, v := range m.audience.viewers {
		admitted = append(admitted, v.node == side.svc && !v.stream.hasEnded() || v.probe(side.region) == entered)
	}
	return admitted
}

// restartNode restarts a side, whose host then rejoins and registers the link again, as a tab of this release or
// of release 1.3.0 does. Nobody may enter or watch afterward who could not before.
func (m *admissionModel) restartNode(side *modelSide) {
	m.settle()
	m.followAudience()
	before, hadLink := m.probeAccess(side), m.stage.hasLink(side)
	m.note(side, "restart")
	if side.restart(); side == m.center {
		for _, g := range m.stage.guests {
			g.isEnded, g.isCertain = true, false
		}
		for _, c := range m.calls {
			c.admission.removed = true
		}
	}
	if m.settle(); hadLink {
		must[*wire.ViewerLinkOK](side.host.client, &wire.ViewerLink{Link: m.stage.hall.link.ID(), Restore: m.audience.rand.IntN(2) == 0})
		want, _ := m.predictNewViewer()
		m.outcomes[map[wire.Code]string{entered: "", wire.RoomLocked: "locked ", linkClosed: "closed "}[want]+"link restored"]++
	}
	after := m.probeAccess(side)
	for i := range after {
		if after[i] && !before[i] {
			m.t.Fatalf("before the restart %v got in, and afterward %v", before, after)
		}
	}
	if hadLink && !slices.Equal(before[1:], after[1:]) && !slices.ContainsFunc(m.audience.viewers, func(v *modelViewer) bool { return v.seenCut }) {
		m.t.Fatalf("the restart has shut out viewers: %v before, %v afterward", before, after)
	}
}
