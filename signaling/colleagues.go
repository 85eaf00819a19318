package signaling

import (
	"cmp"
	"context"
	"strings"

	"github.com/sotto-edge/sotto/signaling/internal/lobby"
	"github.com/sotto-edge/sotto/signaling/internal/removal"
	"github.com/sotto-edge/sotto/signaling/internal/rules"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const botPrefix = "b_" // of the account ID of a bot

// colleagueRules lets the signed-in users of a room's organization, or the persons in its space, skip its
// lobby. It is valid while the room's lock is held.
type colleagueRules struct {
	organization string
	policy       *Door
	queue        *lobby.Queue
	owner        *ownership
	removals     *removal.List
}

func (a *roomAdmission) getColleagueRules() colleagueRules {
	organization := cmp.Or(a.guard.origin.organization, a.room.svc.cfg.Rooms.organization)
	return colleagueRules{organization, &a.policy, &a.room.lobby.queue, &a.owner.ownership, &a.removals.List}
}

// includes reports whether an account is that of a person in the room's organization.
func (c colleagueRules) includes(account, domain string) bool {
	return account != "" && domain != "" && domain == c.organization && !strings.HasPrefix(account, botPrefix)
}

// admits reports whether an account may join without a host's decision.
func (c colleagueRules) admits(account, domain string) bool {
	rules := c.policy.Door
	rules.AfterStage = c.removals.ScreensAfterStage()
	return c.admitsUnder(rules, account, domain)
}

func (c colleagueRules) admitsUnder(rules wire.Door, account, domain string) bool {
	// Colleagues have more than the link, but one of them may have been a viewer who was never given it.
	admitsColleagues := (rules.Colleagues == wire.ColleaguesAdmit || !rules.Lobby) && !rules.AfterStage
	// A bot gets only some of a space's messages, so being a member does not give it the meetings.
	isMember := c.owner.members.Includes(account) && !strings.HasPrefix(account, botPrefix)
	skipsLobby := isMember || admitsColleagues && c.includes(account, domain)
	return skipsLobby && !rules.Locked && !c.removals.MustKnock(account)
}

// admitColleagues admits the colleagues that no longer need to wait. It takes the room's lock.
func (a *roomAdmission) admitColleagues(ctx context.Context, op *roomgate.Operation, by decider) *wire.Error {
	r := a.room
	var knocks []string
	r.mu.Lock()
	c := a.getColleagueRules()
	for _, e := range c.listWaiting() {
		if c.admits(e.Account, e.Domain) && !a.guard.needsApproval(e, by) {
			knocks = append(knocks, e.Knock)
		}
	}
	r.mu.Unlock()
	if len(knocks) == 0 {
		return nil
	}
	_, refusal := r.lobby.resolveKnocks(ctx, op, knocks, wire.LobbyAdmitted, by)
	return refusal
}

func (c colleagueRules) listWaiting() []lobby.Entry {
	entries, _ := c.queue.Select(nil)
	return entries
}

// colleagueFields follow guardFields, which have the organization.
var colleagueFields = []checkpointField{
	declareRoomField("colleagues", asText[wire.ColleagueAdmission](), func(r *room) *wire.ColleagueAdmission { return &r.admission.policy.Colleagues }),
	declareField("knock.account/", asKnockAccount, visitKnocks, locateSelf),
	deriveOnRestore(func(r *room) {
		c := r.admission.getColleagueRules()
		c.queue.Visit(func(_ string, e *lobby.Entry) { e.Colleague = c.includes(e.Account, e.Domain) })
	}),
}

// mergePolicy returns the admission policy after a host's request.
func mergePolicy(current, requested wire.Door) wire.Door {
	if requested.Colleagues = cmp.Or(requested.Colleagues, current.Colleagues); requested.Colleagues == wire.ColleaguesWait {
		requested.Colleagues = ""
	}
	requested.Space, requested.AfterRemoval, requested.AfterStage, requested.LockedEarlier = current.Space, false, false, false
	if requested.History = cmp.Or(requested.History, current.History); requested.History == wire.HistoryShown {
		requested.History = ""
	}
	return requested
}

// newDoor returns the admission policy of a new room.
func newDoor(q wire.MeetingRequest) (d Door) {
	if d.Lobby = q.Lobby || q.Space != ""; d.Lobby && q.AdmitColleagues {
		d.Colleagues = wire.ColleaguesAdmit
	}
	d.Rules = rules.Parse(q.Rules).Impose
	if q.HideHistory {
		d.History = wire.HistoryHidden
	}
	return d
}
