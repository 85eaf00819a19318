package spaces

import (
	"context"
	"errors"
	"slices"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/auth/membership"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// listOwnerRemovals takes a bot twice, its owner three times, and a space or "". It finds the bot's spaces
// that lack the owner, with the sender of the last notice that the owner has left since the bot joined.
var listOwnerRemovals = Domain.Query(`SELECT s.id, s.domain, s.creator, n.sender
	FROM (SELECT space, joined_sequence FROM msg_member WHERE account = ? UNION SELECT space, joined_sequence FROM msg_leaver WHERE account = ?) b
	JOIN msg_space s ON s.id = b.space
	JOIN msg_message n ON n.space = s.id AND n.sequence = (SELECT max(m.sequence) FROM msg_message m WHERE m.space = s.id AND m.kind = 'left'
		AND replace(' ' || m.accounts || ' ', ' ' || CAST(? AS TEXT) || ' ', '') <> ' ' || m.accounts || ' ')
	WHERE n.sequence > b.joined_sequence
	AND NOT EXISTS (SELECT 1 FROM msg_member WHERE space = s.id AND account = ?)
	AND NOT EXISTS (SELECT 1 FROM msg_leaver WHERE space = s.id AND account = ?)
	AND ? IN ('', s.id)`)

// RemoveStrandedBots removes each bot from the spaces that its owner has left since the bot was added, as
// the KMS does. Versions before 1.3.0 left such bots in place, and a transfer of a bot can produce one.
func (s Spaces) RemoveStrandedBots(ctx context.Context) error {
	present, suspended, err := Leavers{s}.ListAccounts(ctx)
	if err != nil {
		return err
	}
	owners, failures := membership.FindOwners(ctx, s.cfg.BotOwners, slices.Concat(present, suspended))
	for bot, owner := range owners {
		var ids []string
		failures = errors.Join(failures, s.cfg.Database.View(ctx, func(tx *store.Tx) (err error) {
			ids, err = listStrandings(tx, bot, owner, "")
			return err
		}))
		for _, id := range ids {
			failures = errors.Join(failures, s.Maintain(ctx, id, func(e Editor) error { return e.removeStrandedBot(bot, owner) }))
		}
		if len(ids) > 0 { // it may have been the only moderator
			failures = errors.Join(failures, s.AppointMissingModerators(ctx))
		}
	}
	return failures
}

func listStrandings(tx *store.Tx, bot, owner, within string) (ids []string, err error) {
	_, err = store.All(tx, listOwnerRemovals, []any{bot, bot, owner, owner, owner, within}, func(row store.Row) (id string, err error) {
		var space membership.Space
		var remover string
		if err = row.Scan(&id, &space.Domain, &space.Creator, &remover); remover == wire.NameUnknownSender(space.Domain) {
			remover = ""
		}
		if err == nil && space.LeavesAfterOwner(bot, owner, remover) {
			ids = append(ids, id)
		}
		return id, err
	})
	return ids, err
}

func (e Editor) removeStrandedBot(bot, owner string) error {
	t := e.t
	if stranded, err := listStrandings(t.Tx, bot, owner, t.space.ID); err != nil || len(stranded) == 0 {
		return err // the members have changed since
	}
	members, err := readMembers(t.Tx, t.space.ID)
	if err != nil {
		return err
	}
	r := newRoster(t, members)
	if err := r.removeWithoutDeparture([]string{bot}); err != nil {
		return err
	}
	if err := keepActingModerator(t.Tx, t.space.ID); err != nil {
		return err
	}
	if err := r.save(); err != nil {
		return err
	}
	return t.appendNoticeFrom(bot, wire.Left, []string{bot})
}
