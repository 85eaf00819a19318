package spaces

import (
	"slices"

	"github.com/sotto-edge/sotto/internal/feature/messaging/wire"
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
		members, err := readAccounts(t.Tx, t.space.ID)
		if err != nil {
			return nil, err
		}
		// Presence is neither known of another organization nor disclosed to it.
		everyone := slices.Contains(mentions, wire.MentionAll) || t.space.External || t.cfg.IsPresent == nil
		for _, member := range members {
			selected := everyone || t.cfg.IsPresent(member) || slices.Contains(earlier, member)
			if selected && member != t.actor && !wire.IsBot(member) && !slices.Contains(named, member) {
				accounts = append(accounts, member)
			}
		}
	}
	for _, account := range accounts {
		if _, err := t.Exec(setMentioned, sequence, t.space.ID, account, sequence); err != nil {
			return nil, err
		}
	}
	return accounts, nil
}
