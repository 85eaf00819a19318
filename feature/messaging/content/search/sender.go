package search

import (
	"github.com/sotto-edge/sotto/client/messaging/envelope"
	"github.com/sotto-edge/sotto/feature/messaging/terms"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

// senderFilter selects the messages of an account, and the mail whose From field matches. The zero value
// selects every message.
type senderFilter struct {
	account  string
	mailFrom *terms.Query
}

func newSenderFilter(account, mailFrom string) senderFilter {
	if mailFrom == "" {
		return senderFilter{account: account}
	}
	return senderFilter{account: account, mailFrom: new(terms.ParseQuery(mailFrom))}
}

func (f senderFilter) countWords() int {
	if f.mailFrom == nil {
		return 0
	}
	return f.mailFrom.CountWords()
}

// restrictCondition adds the filter to a condition. The index has the From field among the words of a message.
func (f senderFilter) restrictCondition(words terms.Condition) terms.Condition {
	either := terms.Condition{Operator: terms.HasAny}
	if f.account != "" {
		either.Operands = append(either.Operands, terms.Condition{Term: senderTermPrefix + f.account})
	}
	if f.mailFrom != nil {
		either.Operands = append(either.Operands, buildWordCondition(*f.mailFrom))
	}
	if len(either.Operands) == 0 {
		return words
	}
	return terms.Condition{Operator: terms.HasAll, Operands: []terms.Condition{either, words}}
}

// mayMatch reports whether a sender's message is worth decrypting.
func (f senderFilter) mayMatch(sender string) bool {
	return f.matchAccount(sender) || f.mailFrom != nil && kmswire.IsSource(sender)
}

func (f senderFilter) matchAccount(sender string) bool {
	return f == senderFilter{} || sender == f.account
}

func (f senderFilter) matchMessage(sender string, m envelope.Message) bool {
	return f.matchAccount(sender) || f.mailFrom != nil && m.Webhook != nil && m.Webhook.Mail && f.mailFrom.Match(terms.Analyze(m.Webhook.Username)) != nil
}
