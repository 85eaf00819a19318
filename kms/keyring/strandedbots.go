package keyring

import (
	"context"
	"errors"
	"slices"

	"github.com/sotto-edge/sotto/internal/auth/membership"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/wire"
)

// listOwnerRemovals takes a bot twice and then its owner. It finds the bot's resources whose last change
// of the owner is a final removal, and is later than the bot's last addition by a member.
var listOwnerRemovals = Domain.Query(`SELECT r.id, r.creator, c.actor
	FROM (SELECT resource, subject FROM kr_member WHERE subject = ? UNION SELECT resource, subject FROM kr_leaver WHERE subject = ?) b
	JOIN kr_resource r ON r.id = b.resource JOIN kr_change c ON c.resource = r.id AND c.subject = ?
	WHERE r.state <> 'destroyed' AND c.removed
	AND NOT EXISTS (SELECT 1 FROM kr_change later WHERE later.resource = r.id AND later.seq > c.seq AND NOT later.removed
		AND later.subject = b.subject AND later.actor <> '')
	AND c.seq = (SELECT max(seq) FROM kr_change WHERE resource = r.id AND subject = c.subject)
	AND NOT EXISTS (SELECT 1 FROM kr_leaver l WHERE l.resource = r.id AND l.subject = c.subject AND l.role <> '` + roleRemovedModerator + `')
	AND NOT EXISTS (SELECT 1 FROM kr_leaver l WHERE l.resource = r.id AND l.subject = b.subject AND l.role = '` + roleRemovedModerator + `')
	ORDER BY r.id`)

// RemoveStrandedBots removes each bot from the resources that its owner has left since the bot was added.
// Versions before 1.3.0 left such bots in place, and a transfer of a bot can produce one.
func (o Roster) RemoveStrandedBots(ctx context.Context) error {
	present, suspended, err := o.ListAccounts(ctx)
	if err != nil {
		return err
	}
	owners, failures := membership.FindOwners(ctx, o.Keyring.BotOwners, slices.Concat(present, suspended))
	for bot, owner := range owners {
		removed, err := o.removeStrandedBot(ctx, bot, owner)
		if failures = errors.Join(failures, err); removed { // it may have been the only moderator
			failures = errors.Join(failures, o.AppointMissingModerators(ctx))
		}
	}
	return failures
}

func (o Roster) listStrandings(tx *store.Tx, bot, owner string) (resources []string, err error) {
	_, err = store.All(tx, listOwnerRemovals, []any{bot, bot, owner}, func(row store.Row) (id string, err error) {
		var space membership.Space
		var remover string
		if err = row.Scan(&id, &space.Creator, &remover); err == nil && space.LeavesAfterOwner(bot, owner, remover) {
			resources = append(resources, id)
		}
		return id, err
	})
	return resources, err
}

func (o Roster) removeStrandedBot(ctx context.Context, bot, owner string) (removed bool, _ error) {
	k, resources := o.Keyring, []string(nil)
	list := func(tx *store.Tx) (err error) {
		resources, err = o.listStrandings(tx, bot, owner)
		resources = resources[:min(len(resources), rosterBatch)]
		return err
	}
	for ; ; removed = true {
		if err := k.cfg.Store.View(ctx, list); err != nil || len(resources) == 0 {
			return removed, err
		}
		err := k.update(ctx, func(tx *store.Tx) error {
			err := list(tx)
			for i := 0; i < len(resources) && err == nil; i++ {
				r := resourceRow{id: resources[i]}
				if err = tx.One(getRotationRow, []any{r.id}, &r.bound, &r.fixed); err == nil {
					err = k.dropBots(tx, wire.Caller{User: o.Actor, Domain: k.cfg.Host, Service: "identity"}, &r, bot)
				}
				if err == nil {
					err = o.keepActingModerator(tx, r.id)
				}
			}
			return err
		})
		for _, id := range resources {
			k.cache.Drop(k.uri(wire.Resources, id))
		}
		if err != nil {
			return removed, err
		}
	}
}
