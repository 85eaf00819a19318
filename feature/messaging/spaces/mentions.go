package spaces

import (
	"slices"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var setMentioned = Domain.Query(`UPDATE msg_member SET mentioned = ? WHERE space = ? AND account = ? AND mentioned < ?`)

// recordMentions returns the accounts that a message mentions. For an edit, earlier holds those of
// the previous revision, which wire.MentionHere keeps.
func (t *transaction) recordMentions(mentions, earlier []string, sequence int64) ([]string, error) {
	if i := slices.IndexFunc(mentions, func(a string) bool { return !wire.IsAccount(a) }); i >= 0 {
		return nil, wire.Errorf(wire.CodeBadRequest, "mention %d must have the form USER@DOMAIN", i+1)
	}
	accounts := slices.DeleteFunc(slices.Clone(mentions), func(a string) bool { return a == wire.MentionAll || a == wire.MentionHere })
	if named := accounts; len(named) < len(mentions) {
		isSelected := func(member string) bool { return t.cfg.IsPresent(member) || slices.Contains(earlier, member) }
		// Presence is neither known of another organization nor disclosed to it.
		if slices.Contains(mentions, wire.MentionAll) || t.space.External || t.cfg.IsPresent == nil {
			isSelected = nil
		}
		members, err := resolveGroupMention(t.Tx, t.space, isSelected)
		if err != nil {
			return nil, err
		}
		accounts = append(accounts, slices.DeleteFunc(members, func(member string) bool { return member == t.actor || slices.Contains(named, member) })...)
	}
	for _, account := range accounts {
		if _, err := t.Exec(setMentioned, sequence, t.space.ID, account, sequence); err != nil {
			return nil, err
		}
	}
	return accounts, nil
}

// resolveGroupMention returns the selected people, or all if isSelected is nil. In a large space, a
// group mention stands for a long list.
func resolveGroupMention(tx *store.Tx, space wire.Space, isSelected func(member string) bool) ([]string, error) {
	if space.IsLarge() && isSelected == nil {
		return []string{wire.MentionAll}, nil
	}
	members, err := readAccounts(tx, space.ID)
	members = slices.DeleteFunc(members, func(member string) bool { return wire.IsBot(member) || isSelected != nil && !isSelected(member) })
	if space.IsLarge() && len(members) > maxHereAccounts {
		return []string{wire.MentionHere}, err
	}
	return members, err
}
