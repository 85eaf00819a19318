package keyring

import (
	"context"
	"errors"

	"github.com/sotto-edge/sotto/internal/auth/membership"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/wire"
)

const isBotOrModerator = `(role = 'moderator' OR substr(subject, 1, 2) = 'b_')`

var (
	listBotsAndModerators = Domain.Query(`SELECT subject, role = 'moderator' AND NOT acting FROM kr_member WHERE resource = ? AND ` + isBotOrModerator + `
		UNION SELECT subject, role = 'moderator' FROM kr_leaver WHERE resource = ? AND role <> '` + roleRemovedModerator + `' AND ` + isBotOrModerator + ` ORDER BY 1`)
	getCreator = Domain.Query(`SELECT creator FROM kr_resource WHERE id = ?`)
)

func readBotsAndModerators(tx *store.Tx, resource string) ([]membership.Member, error) {
	return store.All(tx, listBotsAndModerators, []any{resource, resource}, func(row store.Row) (m membership.Member, err error) {
		err = row.Scan(&m.Account, &m.Moderator)
		return m, err
	})
}

// refreshBotOwners precedes the transaction that calls removeOwnedBots.
func (k *Keyring) refreshBotOwners(ctx context.Context, resource string) error {
	if k.BotOwners == nil {
		return nil
	}
	var members []membership.Member
	err := k.cfg.Store.View(ctx, func(tx *store.Tx) (err error) {
		members, err = readBotsAndModerators(tx, resource)
		return err
	})
	membership.RefreshBotOwners(ctx, k.BotOwners, members)
	return err
}

// removeOwnedBots removes the bots of members that the transaction has removed, and rotates the key if
// there are any. Each removal is recorded in the bot's own name, because no member has asked for it.
func (k *Keyring) removeOwnedBots(tx *store.Tx, who wire.Caller, r *resourceRow, removed ...string) error {
	if k.BotOwners == nil || len(removed) == 0 {
		return nil
	}
	space := membership.Space{Domain: k.cfg.Host}
	if err := tx.One(getCreator, []any{r.id}, &space.Creator); err != nil {
		return err
	}
	remaining, err := readBotsAndModerators(tx, r.id)
	if err != nil {
		return err
	}
	e := k.entry(who, "member.remove", wire.URI{})
	e.Resource = k.uri(wire.Resources, r.id).String()
	bots, err := space.ListOwnedBots(k.BotOwners, remaining, nameActor(who, e), removed)
	if errors.Is(err, membership.ErrBotOwner) {
		return refuse(e, wire.Refuse(wire.StatusForbidden, "bot_owner: "+err.Error()), "the owner of the moderating bot")
	} else if err != nil {
		return refuse(e, wire.Refuse(wire.StatusUnavailable, err.Error()+"; try again"), err.Error())
	} else if len(bots) == 0 {
		return nil
	}
	return k.dropBots(tx, who, r, bots...)
}

// dropBots removes bots that follow their owners, and rotates the key.
func (k *Keyring) dropBots(tx *store.Tx, who wire.Caller, r *resourceRow, bots ...string) error {
	e := k.entry(who, "member.remove", wire.URI{})
	e.Resource = k.uri(wire.Resources, r.id).String()
	for _, bot := range bots {
		_, presentErr := tx.Exec(dropSubject, r.id, bot)
		_, suspendedErr := tx.Exec(dropLeaver, bot, r.id)
		if err := errors.Join(presentErr, suspendedErr); err != nil {
			return err
		}
		if err := recordChange(tx, r.id, bot, bot, true, store.Micros(k.now())); err != nil {
			return err
		}
		e.Object, e.Reason = bot, "left with its owner"
		if _, err := k.log.Append(tx, e); err != nil {
			return err
		}
	}
	return k.renew(tx, who, r)
}
