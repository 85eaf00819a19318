package membership

import (
	"context"
	"errors"
	"slices"
)

// ErrBotOwner refuses a removal that the removed person could undo through their bot.
var ErrBotOwner = errors.New("this member owns the bot that moderates the space, and could return through it; have an administrator appoint a person as a moderator first")

// BotOwners finds the owners of bots. It is implemented by *leaver.Directory.
type BotOwners interface {
	// RefreshOwners asks the identity service for the owners of bots. Call it before a transaction.
	RefreshOwners(ctx context.Context, bots []string)
	// FindOwner returns the last known owner of a bot, or "" if it has none. It makes no request.
	FindOwner(bot string) (string, error)
}

// RefreshBotOwners prepares ListOwnedBots for the members of a space.
func RefreshBotOwners(ctx context.Context, owners BotOwners, members []Member) {
	var bots []string
	for _, m := range members {
		if IsBot(m.Account) {
			bots = append(bots, m.Account)
		}
	}
	if len(bots) > 0 {
		owners.RefreshOwners(ctx, bots)
	}
}

// ListOwnedBots returns the bots that leave a space together with their removed owners, who could
// otherwise go on reading it through them. remaining must include the space's bots and moderators,
// whether they are present or suspended, with their permanent roles.
//
// A bot stays if it created the space and no person moderates that. Otherwise a participant could
// become its successor by removing its owner. So only that bot or the owner can remove the owner, and any
// other requester gets ErrBotOwner. The requester is "" if no member has asked for the removal.
func (s Space) ListOwnedBots(owners BotOwners, remaining []Member, requester string, removed []string) (bots []string, _ error) {
	if !slices.ContainsFunc(removed, func(account string) bool { return !IsBot(account) }) {
		return nil, nil
	}
	lacksPerson := s.CheckModeratorRemoval(remaining) != nil
	for _, m := range remaining {
		stays := m.Account == s.Creator && m.Moderator && lacksPerson
		if !IsBot(m.Account) || stays && (requester == "" || requester == m.Account) {
			continue
		}
		switch owner, err := owners.FindOwner(m.Account); {
		case err != nil:
			return nil, err
		case !slices.Contains(removed, owner):
		case !stays:
			bots = append(bots, m.Account)
		case owner != requester:
			return nil, ErrBotOwner
		}
	}
	return bots, nil
}

// LeavesAfterOwner decides about a bot that is still in a space which its owner has left since the bot
// was added. remover is the member who removed the owner, or "". The space's creator leaves only if
// ListOwnedBots could not have let it stay.
func (s Space) LeavesAfterOwner(bot, owner, remover string) bool {
	return bot != s.Creator || remover != "" && remover != owner && remover != bot
}

// FindOwners returns the present owners of the accounts that are bots. It omits bots without an owner.
func FindOwners(ctx context.Context, owners BotOwners, accounts []string) (byBot map[string]string, _ error) {
	bots := slices.DeleteFunc(slices.Clone(accounts), func(account string) bool { return !IsBot(account) })
	if owners == nil || len(bots) == 0 {
		return nil, nil
	}
	owners.RefreshOwners(ctx, bots)
	byBot = map[string]string{}
	var failure error
	for _, bot := range bots {
		if owner, err := owners.FindOwner(bot); err != nil {
			failure = err
		} else if owner != "" {
			byBot[bot] = owner
		}
	}
	return byBot, failure
}
