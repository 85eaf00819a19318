package signaling

import (
	"cmp"
	"context"
	"strings"

	"github.com/sotto-edge/sotto/signaling/internal/lobby"
	"github.com/sotto-edge/sotto/signaling/internal/removal"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	botPrefix = "b_" // of the account ID of a bot

	// Checkpoint extensions.
	colleaguesExtension   = "colleagues"
	knockAccountExtension = "knock.account/" // followed by a knock ID; the domain and the account ID
)

// colleagueRules lets the signed-in users of a room's organization, or the members of its space, skip its
// lobby. It is valid while the room's lock is held.
type colleagueRules struct {
	organization string
	policy       *Door
	queue        *lobby.Queue
	owner        *ownership
	removals     *removal.List
}

func (a *roomAdmission) getColleagueRules() colleagueRules {
	c := colleagueRules{a.guard.origin.organization, &a.policy, &a.room.lobby.queue, &a.owner.ownership, &a.removals.List}
	if rooms := a.room.svc.cfg.findRooms(); rooms != nil {
		c.organization = cmp.Or(c.organization, rooms.organization)
	}
	return c
}

// includes reports whether an account is that of a person in the room's organization.
func (c colleagueRules) includes(account, domain string) bool {
	return account != "" && domain != "" && domain == c.organization && !strings.HasPrefix(account, botPrefix)
}

// admits reports whether an account may join without a host's decision.
func (c colleagueRules) admits(account, domain string) bool {
	return c.admitsUnder(c.policy.Door, account, domain)
}

func (c colleagueRules) admitsUnder(rules wire.Door, account, domain string) bool {
	skipsLobby := c.owner.members.Includes(account) || rules.Colleagues == wire.ColleaguesAdmit && c.includes(account, domain)
	return skipsLobby && !rules.Locked && !c.removals.MustKnock(account)
}

// admitColleagues admits the colleagues that no longer need to wait. It takes the room's lock.
func (a *roomAdmission) admitColleagues(ctx context.Context, by decider) *wire.Error {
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
	_, refusal := r.lobby.resolveKnocks(ctx, knocks, wire.LobbyAdmitted, by)
	return refusal
}

func (c colleagueRules) listWaiting() []lobby.Entry {
	entries, _ := c.queue.Select(nil)
	return entries
}

// capture adds the setting and the accounts of waiting clients to the extensions of a checkpoint.
func (c colleagueRules) capture(extensions map[string]string) {
	if setting := c.policy.Colleagues; setting != "" {
		extensions[colleaguesExtension] = string(setting)
	}
	for _, e := range c.listWaiting() {
		if e.Account != "" {
			extensions[knockAccountExtension+e.Knock] = e.Domain + " " + e.Account
		}
	}
}

// restore reads what capture wrote. The lobby and the guard are restored already.
func (c colleagueRules) restore(extensions map[string]string) {
	c.policy.Colleagues = wire.ColleagueAdmission(extensions[colleaguesExtension])
	for _, e := range c.listWaiting() {
		if domain, account, ok := strings.Cut(extensions[knockAccountExtension+e.Knock], " "); ok {
			c.queue.SetAccount(e.Knock, account, domain, c.includes(account, domain))
		}
	}
}

// mergePolicy returns the admission policy after a host's request.
func mergePolicy(current, requested wire.Door) wire.Door {
	if requested.Colleagues = cmp.Or(requested.Colleagues, current.Colleagues); requested.Colleagues == wire.ColleaguesWait {
		requested.Colleagues = ""
	}
	requested.Space = current.Space
	if requested.History = cmp.Or(requested.History, current.History); requested.History == wire.HistoryShown {
		requested.History = ""
	}
	return requested
}

// newLobbyPolicy returns the admission policy of a room that is created with a lobby.
func newLobbyPolicy(q wire.MeetingRequest) (d Door) {
	if d.Lobby = true; q.AdmitColleagues {
		d.Colleagues = wire.ColleaguesAdmit
	}
	return d
}
