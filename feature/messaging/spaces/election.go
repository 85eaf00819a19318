package spaces

import (
	"slices"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/auth/membership"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var (
	// Without a stored creator, a moderator among the first members is taken for it, as in readRules.
	getElection = Domain.Query(`SELECT s.domain, s.moderated, ` + isListed + `, s.incumbency,
		coalesce(nullif(s.creator, ''), (SELECT min(m.account) FROM msg_member m WHERE m.space = s.id AND m.role = 'moderator' AND NOT m.acting AND m.joined_version = 0), ''),
		EXISTS (SELECT 1 FROM msg_leaver l WHERE l.space = s.id AND l.role = 'moderator') FROM msg_space s WHERE s.id = ?`)
	listActing    = Domain.Query(`SELECT account FROM msg_member WHERE space = ? AND acting`)
	setIncumbency = Domain.Query(`UPDATE msg_space SET incumbency = ? WHERE id = ?`)
)

func readElection(tx *store.Tx, space string) (e membership.Election, err error) {
	if err := tx.One(getElection, []any{space}, &e.Space.Domain, &e.Space.Moderated, &e.Space.Open, &e.Incumbency, &e.Space.Creator, &e.Vacant); err != nil {
		return e, err
	}
	members, err := readAssignments(tx, space)
	for _, m := range members {
		e.AddMember(m.Account, m.Role == wire.Moderator, m.Acting)
	}
	return e, err
}

// electActingModerator follows the suspension or the return of a member.
func electActingModerator(tx *store.Tx, space string) error {
	e, err := readElection(tx, space)
	if err != nil {
		return err
	}
	return applyElection(tx, space, e)
}

// keepActingModerator follows any other change of the members or their roles.
func keepActingModerator(tx *store.Tx, space string) error {
	e, err := readElection(tx, space)
	if err != nil {
		return err
	}
	e.KeepIncumbent()
	if _, err := tx.Exec(setIncumbency, e.Incumbency, space); err != nil {
		return err
	}
	return applyElection(tx, space, e)
}

func applyElection(tx *store.Tx, space string, e membership.Election) error {
	for _, m := range e.ListChanges() {
		role := wire.Participant
		if m.Moderator {
			role = wire.Moderator
		}
		if _, err := tx.Exec(assignRole, role, m.Moderator, space, m.Account); err != nil {
			return err
		}
	}
	return nil
}

// checkPromotions refuses an acting moderator's promotions. A repair may name a moderator who has returned.
func (r *roster) checkPromotions(added []wire.Member, isRepair bool) error {
	isPromotion := func(m wire.Member) bool {
		return m.Role == wire.Moderator && (!isRepair || r.roles[m.Account] != wire.Moderator)
	}
	if slices.Contains(r.acting, r.t.actor) && slices.ContainsFunc(added, isPromotion) {
		return wire.Errorf(wire.CodeForbidden, "%v", membership.ErrActingPromotion)
	}
	return nil
}

// IsActingModerator reports whether an account is a moderator only in place of leavers.
func IsActingModerator(tx *store.Tx, space, account string) (bool, error) {
	acting, err := store.All(tx, listActing, []any{space}, scanText)
	return slices.Contains(acting, account), err
}
