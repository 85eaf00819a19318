package messaging

import (
	"slices"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
)

var codeSyntax = lazyregexp.New("(?s)```.*?```|`[^`\n]+`")

// listMentions derives no mention of a whole space, because programs often repeat the text of others.
func (d Draft) listMentions() []string {
	if d.Mentions != nil || !wire.MentionSyntax.MatchString(d.Text) {
		return d.Mentions
	}
	var accounts []string
	for _, match := range wire.MentionSyntax.FindAllStringSubmatch(codeSyntax().ReplaceAllString(d.Text, " "), -1) {
		account := match[1]
		isIndividual := wire.IsAccount(account) && account != wire.MentionAll && account != wire.MentionHere
		if isIndividual && len(accounts) < wire.MaxMentions && !slices.Contains(accounts, account) {
			accounts = append(accounts, account)
		}
	}
	return accounts
}
