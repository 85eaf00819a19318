package membership

import (
	"context"
	"slices"
)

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
// become its successor by removing its owner.
func (s Space) ListOwnedBots(owners BotOwners, remaining []Member, removed []string) (bots []string, _ error) {
	if !slices.ContainsFunc(removed, func(account string) bool { return !IsBot(account) }) {
		return nil, nil
	}
	lacksPerson := s.CheckModeratorRemoval(remaining) != nil
	for _, m := range remaining {
		if !IsBot(m.Account) || m.Account == s.Creator && m.Moderator && lacksPerson {
			continue
		}
		owner, err := owners.FindOwner(m.Account)
		if err != nil {
			return nil, err
		}
		if slices.Contains(removed, owner) {
			bots = append(bots, m.Account)
		}
	}
	return bots, nil
}
