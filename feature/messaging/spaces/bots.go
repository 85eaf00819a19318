package spaces

import (
	"context"
	"slices"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var listBotUsers = Domain.Query(`SELECT u.account, count(*) FROM msg_member b JOIN msg_member u ON u.space = b.space
	WHERE b.account = ? AND u.account <> b.account AND u.account > ? GROUP BY u.account ORDER BY u.account LIMIT ?`)

// IsVisible reports whether a member may be given a message. In a group, a bot gets only the messages
// that concern it. This is a delivery filter: the bot has the keys of the space.
func IsVisible(space wire.Space, account string, m wire.Message) bool {
	return !isFiltered(space, account) || m.Concerns(account)
}

func isFiltered(space wire.Space, account string) bool {
	return wire.IsBot(account) && space.Kind != wire.Direct
}

// ReadVisibleMessage is ReadMessage for a member of the space, with the delivery filter.
func ReadVisibleMessage(tx *store.Tx, space wire.Space, account string, sequence int64) (wire.Message, error) {
	m, err := ReadMessage(tx, space.ID, sequence)
	if err == nil && !IsVisible(space, account, m) {
		return wire.Message{}, wire.Errorf(wire.CodeNotFound, "no such message")
	}
	return m, err
}

// filterRecipients returns the accounts that may be given a message.
func filterRecipients(space wire.Space, accounts []string, m wire.Message) []string {
	isHidden := func(account string) bool { return !IsVisible(space, account, m) }
	if !slices.ContainsFunc(accounts, isHidden) {
		return accounts
	}
	return slices.DeleteFunc(slices.Clone(accounts), isHidden)
}

// keepBots returns the mentions that a deleted message retains, so that bots learn of the deletion.
func keepBots(accounts []string) (bots []string) {
	for _, account := range accounts {
		if wire.IsBot(account) {
			bots = append(bots, account)
		}
	}
	return bots
}

// pageQuery selects messages of a space, with or without the delivery filter.
type pageQuery struct{ all, filtered store.Query }

func newPageQuery(condition string) pageQuery {
	// LIKE would ignore case in SQLite.
	const concerns = `(sender = ? OR replace(' ' || accounts || ' ', ?, '') <> ' ' || accounts || ' ') AND `
	return pageQuery{Domain.Query(selectMessages + condition), Domain.Query(selectMessages + concerns + condition)}
}

// BotUser is an account that shares spaces with a bot.
type BotUser struct {
	Account string `json:"account"`
	Spaces  int    `json:"spaces" doc:"Number of shared spaces."`
}

// ListBotUsers returns the accounts, after the given one, that share a space with a bot.
func (m Members) ListBotUsers(ctx context.Context, bot, after string, limit int) (users []BotUser, err error) {
	if !wire.IsAccount(bot) || !wire.IsBot(bot) || after != "" && !wire.IsAccount(after) {
		return nil, wire.Errorf(wire.CodeBadRequest, "want the account of a bot, as ID@DOMAIN")
	}
	err = m.cfg.Database.View(ctx, func(tx *store.Tx) (err error) {
		users, err = store.All(tx, listBotUsers, []any{bot, after, limit}, func(row store.Row) (u BotUser, err error) {
			err = row.Scan(&u.Account, &u.Spaces)
			return u, err
		})
		return err
	})
	return append([]BotUser{}, users...), err
}
