package spaces

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/auth/membership"
	"github.com/sotto-edge/sotto/internal/format/causes"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var (
	listMembers  = Domain.Query(`SELECT account, role, last_read FROM msg_member WHERE space = ? ORDER BY joined_version, seniority, account`)
	listAccounts = Domain.Query(`SELECT account FROM msg_member WHERE space = ?`)
	listFellows  = Domain.Query(`SELECT DISTINCT o.account FROM msg_member m JOIN msg_member o ON o.space = m.space WHERE m.account = ?`)
	insertMember = Domain.Query(`INSERT INTO msg_member (space, account, role, joined_version, joined_sequence, last_read, mentioned, notify, seniority) VALUES (?, ?, ?, ?, ?, ?, 0, 'all', ?)`)
	setRole      = Domain.Query(`UPDATE msg_member SET role = ? WHERE space = ? AND account = ?`)
	deleteMember = Domain.Query(`DELETE FROM msg_member WHERE space = ? AND account = ?`)
	getRules     = Domain.Query(`SELECT s.creator, ` + isListed + ` FROM msg_space s WHERE s.id = ?`)
	setEpoch     = Domain.Query(`UPDATE msg_space SET epoch = ?, members = ?, external = ? WHERE id = ?`)

	listAllModerators = Domain.Query(`SELECT account FROM msg_member WHERE space = ? AND role = 'moderator'
		UNION SELECT account FROM msg_leaver WHERE space = ? AND role = 'moderator'`)
)

// Members lists and changes the members of spaces.
type Members struct {
	cfg   *Config
	owner string // see WithOwner
}

func readMembers(tx *store.Tx, space string) ([]wire.Member, error) {
	return store.All(tx, listMembers, []any{space}, func(row store.Row) (m wire.Member, err error) {
		err = row.Scan(&m.Account, &m.Role, &m.Read)
		return m, err
	})
}

func readAccounts(tx *store.Tx, space string) ([]string, error) {
	return store.All(tx, listAccounts, []any{space}, func(row store.Row) (account string, err error) {
		err = row.Scan(&account)
		return account, err
	})
}

// List returns the members of a space in the order in which they joined.
func (m Members) List(ctx context.Context, actor, id string) (out wire.Members, err error) {
	err = m.cfg.view(ctx, actor, id, func(tx *store.Tx, space wire.Space) (err error) {
		if out, err = summarizeMembers(tx, space); err == nil {
			out.Members, err = readMembers(tx, id)
		}
		return err
	})
	return out, err
}

// ListFellows returns the members of all spaces of an account, including that account.
func (m Members) ListFellows(ctx context.Context, account string) ([]string, error) {
	return Leavers{Spaces{cfg: m.cfg}}.listTexts(ctx, listFellows, account)
}

// AnnounceTyping tells the other members that the actor is typing, unless CheckWrite would refuse
// the message or the space is large. Nothing is stored.
func (m Members) AnnounceTyping(ctx context.Context, actor, id string, thread int64) error {
	var accounts []string
	if err := m.cfg.view(ctx, actor, id, func(tx *store.Tx, space wire.Space) (err error) {
		if space.IsLarge() {
			return nil
		}
		if m.cfg.CheckWrite != nil {
			err = m.cfg.CheckWrite(tx, space, actor)
		}
		if err == nil {
			accounts, err = readAccounts(tx, id)
		} else if _, refused := errors.AsType[*wire.Problem](err); refused {
			return nil
		}
		return err
	}); err != nil || len(accounts) == 0 {
		return err
	}
	accounts = slices.DeleteFunc(accounts, func(a string) bool { return a == actor })
	for _, p := range m.cfg.Publishers {
		p.Publish(accounts, wire.Event{Type: wire.TypeTyping, Space: id, Account: actor, Thread: thread})
	}
	return nil
}

// Change adds, promotes and removes members, by the same rules as the KMS. It is idempotent.
func (m Members) Change(ctx context.Context, actor, id string, in wire.MemberChange) error {
	if err := checkMembers(in.Add); err != nil {
		return err
	}
	if len(in.Remove) > 0 {
		if err := m.cfg.refreshBotOwners(ctx, id); err != nil {
			return err
		}
	}
	return m.cfg.update(ctx, actor, id, func(t *transaction) error {
		if err := t.checkMemberChange(in); err != nil {
			return err
		}
		if err := t.updateDepartures(in); err != nil {
			return err
		}
		acting, err := store.All(t.Tx, listActing, []any{id}, scanText)
		if err != nil {
			return err
		}
		added, err := Editor{t}.resumeAdded(in)
		if err != nil {
			return err
		}
		members, err := readMembers(t.Tx, id)
		if err != nil {
			return err
		}
		r := newRoster(t, members)
		r.acting = acting
		if err := r.checkRemovals(members, in.Remove); err != nil {
			return err
		}
		if err := r.remove(in.Remove); err != nil {
			return err
		}
		requester := actor
		if in.IsRepair() { // it copies what the KMS has allowed
			requester = ""
		}
		if err := r.removeOwnedBots(requester); err != nil {
			return err
		}
		if err := r.checkPromotions(added, in.IsRepair()); err != nil {
			return err
		}
		if err := r.addRequested(added, in.IsRepair()); err != nil {
			return err
		}
		if err := markIndividuals(t.Tx, id, actor, in); err != nil {
			return err
		}
		if err := t.cfg.Quotas.chargeActor(t, m.owner, 0, len(r.joined)); err != nil {
			return err
		}
		if err := r.keepModerator(members); err != nil || !r.changed {
			return err
		}
		if err := keepActingModerator(t.Tx, id); err != nil {
			return err
		}
		if err := r.save(); err != nil {
			return err
		}
		return r.appendNotices(in)
	})
}

func (r *roster) appendNotices(in wire.MemberChange) error {
	t, sender := r.t, r.t.actor
	if in.IsRepair() && !in.IsLeave(t.actor) {
		sender = wire.NameUnknownSender(t.space.Domain)
	}
	requested := slices.DeleteFunc(slices.Concat(r.left, r.removedLeavers), func(account string) bool { return slices.Contains(r.ownedBots, account) })
	if err := t.appendNoticeFrom(sender, wire.Left, requested); err != nil {
		return err
	}
	for _, bot := range r.ownedBots {
		if err := t.appendNoticeFrom(bot, wire.Left, []string{bot}); err != nil {
			return err
		}
	}
	return t.appendNoticeFrom(sender, wire.Joined, r.joined)
}

func checkMembers(members []wire.Member) error {
	for i, m := range members {
		if !wire.IsAccount(m.Account) || m.Role != wire.Participant && m.Role != wire.Moderator {
			return wire.Errorf(wire.CodeBadRequest, "member %d needs an account of the form USER@DOMAIN and a role", i+1)
		}
	}
	return nil
}

func (t *transaction) readRules() (membership.Space, error) {
	rules := membership.Space{Domain: t.space.Domain, Moderated: t.space.Moderated, Fixed: t.space.Kind == wire.Direct}
	err := t.One(getRules, []any{t.space.ID}, &rules.Creator, &rules.Open)
	// Without a stored creator, any moderator among the first members may be it. The KMS knows which.
	if rules.Creator == "" && t.space.Role == wire.Moderator && t.space.JoinedVersion == 0 {
		rules.Creator = t.actor
	}
	return rules, err
}

func (t *transaction) checkMemberChange(in wire.MemberChange) error {
	rules, err := t.readRules()
	if err != nil {
		return err
	}
	change := membership.Manage
	if in.IsLeave(t.actor) {
		change = membership.Leave
	} else if slices.ContainsFunc(in.Add, func(m wire.Member) bool { return m.Role == wire.Moderator }) {
		change = membership.Promote
	} else if len(in.Remove) > 0 {
		moderators, err := store.All(t.Tx, listAllModerators, []any{t.space.ID, t.space.ID}, scanText)
		if err != nil {
			return err
		}
		if slices.ContainsFunc(in.Remove, func(account string) bool { return slices.Contains(moderators, account) }) {
			change = membership.RemoveModerator
		}
	}
	switch err := rules.CheckChange(membership.Member{Account: t.actor, Moderator: t.space.Role == wire.Moderator}, change); {
	case rules.Fixed:
		return wire.Errorf(wire.CodeBadRequest, "%v", err)
	case in.Epoch != 0 && in.Epoch != t.space.Epoch:
		return wire.Errorf(wire.CodeStaleEpoch, "the members have changed: list them again")
	case err != nil:
		return wire.Errorf(wire.CodeForbidden, "%v", err)
	}
	return nil
}

// roster applies one change to the members of a space.
type roster struct {
	t            *transaction
	roles        map[string]string
	joined, left []string
	changed      bool

	check          func(account string) error // from Config.NewMemberCheck
	acting         []string                   // the acting moderators before the change
	removedLeavers []string                   // suspended members, who get no event
	ownedBots      []string                   // those of left and removedLeavers that follow their owners
}

func newRoster(t *transaction, members []wire.Member) *roster {
	r := &roster{t: t, roles: map[string]string{}}
	for _, m := range members {
		r.roles[m.Account] = m.Role
	}
	return r
}

func (r *roster) add(members []wire.Member) (err error) {
	t, absent := r.t, map[string]bool{}
	for _, m := range members {
		if r.roles[m.Account] == "" {
			absent[m.Account] = true
		}
	}
	if len(absent) > 0 && len(r.roles)+len(absent) > wire.MaxMembers { // returning leavers can exceed it
		return wire.Errorf(wire.CodeTooLarge, "a space has at most %d members", wire.MaxMembers).WithCause(causes.TooManyMembers)
	}
	for _, m := range members {
		switch role, present := r.roles[m.Account]; {
		case present && (role == wire.Moderator || role == m.Role):
			continue
		case present:
			_, err = t.Exec(setRole, m.Role, t.space.ID, m.Account)
		default:
			if err := r.checkMember(m.Account); err != nil {
				return err
			}
			r.joined = append(r.joined, m.Account)
			t.space.External = t.space.External || wire.DomainOf(m.Account) != t.space.Domain
			seniority := t.space.Epoch*wire.MaxMembers + int64(len(r.joined))
			_, err = t.Exec(insertMember, t.space.ID, m.Account, m.Role, t.space.Version, t.space.Sequence, t.space.Sequence, seniority)
		}
		if err != nil {
			return err
		}
		r.roles[m.Account], r.changed = m.Role, true
	}
	return nil
}

// checkMember decides whether an account may join. The creator of a space always passes Config.CheckMember.
func (r *roster) checkMember(account string) error {
	t := r.t
	if t.cfg.NewMemberCheck == nil || account == t.actor {
		return t.cfg.CheckMember(t.Tx, t.space, t.actor, account)
	}
	if r.check == nil {
		r.check = t.cfg.NewMemberCheck(t.Tx, t.space)
	}
	return r.check(account)
}

func (r *roster) remove(accounts []string) error {
	if len(accounts) > 0 {
		if err := revokeTickets(r.t.Tx, r.t.space.ID); err != nil {
			return err
		}
	}
	for _, account := range accounts {
		if err := r.removeSuspended(account); err != nil {
			return err
		}
		if _, present := r.roles[account]; !present {
			continue
		}
		if _, err := r.t.Exec(deleteMember, r.t.space.ID, account); err != nil {
			return err
		}
		if _, err := r.t.Exec(deleteFavorite, account, r.t.space.ID); err != nil {
			return err
		}
		delete(r.roles, account)
		r.left, r.changed = append(r.left, account), true
	}
	return nil
}

// keepModerator appoints a successor if a removal has left the space in need of one. An
// acting moderator is replaced by an election instead.
func (r *roster) keepModerator(bySeniority []wire.Member) error {
	if len(r.left) == 0 || len(r.acting) > 0 {
		return nil
	}
	rules, err := r.t.readRules()
	if err != nil {
		return err
	}
	var remaining []membership.Member
	for _, m := range bySeniority {
		if role, present := r.roles[m.Account]; present {
			remaining = append(remaining, membership.Member{Account: m.Account, Moderator: role == wire.Moderator})
		}
	}
	for _, account := range r.joined {
		remaining = append(remaining, membership.Member{Account: account, Moderator: r.roles[account] == wire.Moderator})
	}
	if next := rules.FindSuccessor(remaining); next != "" {
		return r.add([]wire.Member{{Account: next, Role: wire.Moderator}})
	}
	return nil
}

// save starts a new epoch, and tells present and removed members.
func (r *roster) save() error {
	t := r.t
	t.recipients = slices.AppendSeq([]string{}, maps.Keys(r.roles))
	external := slices.ContainsFunc(t.recipients, func(a string) bool { return wire.DomainOf(a) != t.space.Domain })
	if len(r.left)+len(r.removedLeavers) > 0 {
		if err := deleteFormerReads(t.Tx, t.space.ID); err != nil {
			return err
		}
	}
	t.space.Epoch++
	t.space.Members = len(r.roles)
	t.notify(slices.Concat(t.recipients, r.left), wire.Event{Type: wire.TypeSpace})
	_, err := t.Exec(setEpoch, t.space.Epoch, len(r.roles), external, t.space.ID)
	return err
}
