package search

import (
	"strings"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
)

// quoteFallback is the paragraph that stands for a quote in clients that do not show quotes. If it
// were indexed, every reply with a quote would match "message" and the appliance's host name.
var quoteFallback = lazyregexp.New(`(?:^|\n)> ↩ <@[^<>\s]+> https?://[^/\s]+/messages/[0-9a-f-]{36}\?(?:thread=\d+&)?message=\d+$`)

func removeQuoteFallback(text string) string {
	if !strings.Contains(text, "> ↩ ") {
		return text
	}
	return quoteFallback().ReplaceAllString(text, "")
}
