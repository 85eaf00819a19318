package spaces

import (
	"context"
	"errors"
	"slices"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/auth/membership"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const isBotOrModerator = `(role = 'moderator' OR substr(account, 1, 2) = 'b_')`

var listBotsAndModerators = Domain.Query(`SELECT account, role = 'moderator' AND NOT acting FROM msg_member WHERE space = ? AND ` + isBotOrModerator + `
	UNION SELECT account, role = 'moderator' FROM msg_leaver WHERE space = ? AND ` + isBotOrModerator + ` ORDER BY 1`)

func readBotsAndModerators(tx *store.Tx, space string) ([]membership.Member, error) {
	return store.All(tx, listBotsAndModerators, []any{space, space}, func(row store.Row) (m membership.Member, err error) {
		err = row.Scan(&m.Account, &m.Moderator)
		return m, err
	})
}

// refreshBotOwners precedes the transaction that calls removeOwnedBots.
func (c *Config) refreshBotOwners(ctx context.Context, space string) error {
	if c.BotOwners == nil || !wire.IsSpaceID(space) {
		return nil
	}
	var members []membership.Member
	err := c.Database.View(ctx, func(tx *store.Tx) (err error) {
		members, err = readBotsAndModerators(tx, space)
		return err
	})
	membership.RefreshBotOwners(ctx, c.BotOwners, members)
	return err
}

// removeOwnedBots removes the bots of the members that the change has removed so far, as the KMS does.
// The requester is that of membership.Space.ListOwnedBots.
func (r *roster) removeOwnedBots(requester string) error {
	t, removed := r.t, slices.Concat(r.left, r.removedLeavers)
	if t.cfg.BotOwners == nil || len(removed) == 0 {
		return nil
	}
	rules, err := t.readRules()
	if err != nil {
		return err
	}
	remaining, err := readBotsAndModerators(t.Tx, t.space.ID)
	if err != nil {
		return err
	}
	if r.ownedBots, err = rules.ListOwnedBots(t.cfg.BotOwners, remaining, requester, removed); errors.Is(err, membership.ErrBotOwner) {
		return wire.Errorf(wire.CodeForbidden, "%v", err)
	} else if err != nil {
		return wire.Errorf(wire.CodeUnavailable, "%v; repeat the request", err)
	}
	return r.removeWithoutDeparture(r.ownedBots)
}
