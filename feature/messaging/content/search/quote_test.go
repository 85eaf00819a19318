package search

import (
	"maps"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging/envelope"
)

func TestQuoteFallbackIsNotIndexed(t *testing.T) {
	const text = "Accepted\n\n> ↩ <@u_bob@example.org> https://example.org/messages/0b0e7c52-6a3f-4d1c-9f55-2c1d7e8a9b10?thread=2&message=7"
	if words := maps.Collect(analyzeMessage(envelope.Message{Text: text}).ListTerms()); !maps.Equal(words, map[string]int{"accepted": 0, "accept": 0}) {
		t.Errorf("got %v, want the reply alone", words)
	}
	if words := maps.Collect(analyzeMessage(envelope.Message{Text: text + " merger"}).ListTerms()); words["merger"] == 0 {
		t.Errorf("got %v, want the words of a paragraph that is no fallback", words)
	}
}
