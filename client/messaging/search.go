package messaging

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
)

// Query selects the messages that have all words of Text, in any inflection or as the beginning
// of a word, and all its quoted phrases (docs/use/messaging.md#search). A word such as @kim also
// matches the mentions of the people whom the directory finds for it. OR separates alternatives,
// and -word excludes messages.
type Query struct {
	Text   string
	Space  string    // ID; empty: all of the account's spaces
	Sender string    // account or address; empty: any
	Before time.Time // zero: no bound
	Limit  int       // at most 50; the default is 20
}

// Hit is a message that matches a query.
type Hit struct {
	Message Message
	Matches []string // the matching words as the message spells them, in Unicode NFKC
}

// Results is a page of hits, newest first.
type Results struct {
	Hits []Hit
	Next time.Time // the Before of the next page; zero: there is none
	// Incomplete means that the query reached the service's work limit, so matches may be missing.
	Incomplete bool
	// Indexing means that a searched space has messages that are not indexed yet.
	Indexing bool
}

// Search searches the spaces that the account belongs to now. It fails with ErrNoConsent unless the
// organization has enabled search. A new message can be found shortly after it is sent.
func (c *Client) Search(ctx context.Context, query Query) (Results, error) {
	if query.Sender != "" {
		var err error
		if query.Sender, err = resolveAccount(ctx, c.FindPeople, query.Sender); err != nil {
			return Results{}, err
		}
	}
	request := wire.Query{Text: query.Text, Space: query.Space, Sender: query.Sender, Before: query.Before, Limit: query.Limit}
	request.Aliases = findMentionAliases(ctx, c.FindPeople, query.Text)
	var found wire.Hits
	if err := c.Services().Call(ctx, wire.SearchService, wire.SearchOperation, request, &found); err != nil {
		return Results{}, err
	}
	contents := make([]*wire.Sealed, len(found.Hits))
	for i, hit := range found.Hits {
		contents[i] = hit.Message.Content
	}
	c.keys.prefetchKeys(ctx, contents)
	results := Results{Next: found.Next, Incomplete: found.Incomplete, Indexing: found.Indexing}
	for _, hit := range found.Hits {
		m, err := newSpace(c, wire.Space{ID: hit.Space, Domain: wire.DomainOf(c.account)}).newDecrypter().decrypt(ctx, hit.Message)
		if err != nil {
			return Results{}, err
		}
		results.Hits = append(results.Hits, Hit{m, hit.Matches})
	}
	return results, nil
}

// findMentionAliases sends only the words with an at sign to the directory, which must not learn the others.
func findMentionAliases(ctx context.Context, findPeople func(context.Context, string) ([]Person, error), text string) map[string][]string {
	words := slices.DeleteFunc(strings.Fields(text), func(word string) bool {
		word = strings.TrimPrefix(word, "-")
		return len(word) < 2 || word[0] != '@'
	})
	aliases := map[string][]string{}
	for _, word := range words[:min(len(words), wire.MaxQueryTerms)] {
		people, _ := findPeople(ctx, strings.TrimPrefix(word, "-")[1:]) // the word still matches as text
		for _, p := range people[:min(len(people), wire.MaxAliases/len(words))] {
			aliases[word] = append(aliases[word], "<@"+p.Account+">")
		}
	}
	return aliases
}
