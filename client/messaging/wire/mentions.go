package wire

import "regexp"

// MentionSyntax matches a mention in the text of a message. Its group is the account.
var MentionSyntax = regexp.MustCompile(`<@([A-Za-z0-9_.:-]+@[a-z0-9.-]+)>`)
