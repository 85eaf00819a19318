package search

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/content"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/feature/messaging/terms"
)

const (
	defaultHits = 20
	// The work limit of a query.
	maxCandidates = 20_000
	maxQueryTime  = 15 * time.Second
)

// query checks the candidates that an index has found, and collects the newest hits.
type query struct {
	env    content.Env
	key    indexKey
	words  terms.Query
	sender senderFilter
	before int64 // microseconds
	limit  int
	// The delivery filter applies to a bot outside its direct spaces.
	bot    string
	direct []string

	started              time.Time
	candidates           int
	hits                 []wire.Hit // newest first, at most limit + 1
	incomplete, indexing bool
}

func parseQuery(env content.Env, in wire.Query) (*query, error) {
	if size := max(len(in.Text), len(in.MailFrom)); size > wire.MaxQueryBytes {
		return nil, wire.Errorf(wire.CodeTooLarge, "the query has %d bytes; the limit is %d", size, wire.MaxQueryBytes)
	}
	q := &query{env: env, words: terms.ParseQuery(in.Text), sender: newSenderFilter(in.Sender, in.MailFrom), before: math.MaxInt64, limit: cmp.Or(in.Limit, defaultHits)}
	if q.started = time.Now(); !in.Before.IsZero() {
		q.before = in.Before.UnixMicro()
	}
	switch words := max(q.words.CountWords(), q.sender.countWords()); {
	case words > wire.MaxQueryTerms:
		return nil, wire.Errorf(wire.CodeTooLarge, "the query has %d words; the limit is %d", words, wire.MaxQueryTerms)
	case q.limit < 1 || q.limit > wire.MaxHits:
		return nil, wire.Errorf(wire.CodeBadRequest, "limit must be 1 to %d", wire.MaxHits)
	case in.Space != "" && !wire.IsSpaceID(in.Space):
		return nil, wire.Errorf(wire.CodeBadRequest, "space must be the ID of a space")
	}
	return q, q.addAliases(in.Aliases)
}

func (q *query) addAliases(byWord map[string][]string) error {
	count := 0
	for word, aliases := range byWord {
		count += max(1, len(aliases))
		if count > wire.MaxAliases || len(word) > wire.MaxQueryBytes || slices.ContainsFunc(aliases, func(a string) bool { return len(a) > wire.MaxAliasBytes }) {
			return wire.Errorf(wire.CodeTooLarge, "a query has at most %d aliases of %d bytes", wire.MaxAliases, wire.MaxAliasBytes)
		}
		q.words.AddAliases(word, aliases)
	}
	return nil
}

// buildCondition returns the condition that candidates satisfy.
func (q *query) buildCondition() terms.Condition {
	return q.sender.restrictCondition(buildWordCondition(q.words))
}

func buildWordCondition(words terms.Query) terms.Condition {
	if required, ok := words.BuildCondition(); ok {
		return terms.Condition{Operator: terms.HasAny, Operands: []terms.Condition{required, {Term: overflowTerm}}}
	}
	return terms.Condition{Operator: terms.HasPrefix, Term: senderTermPrefix} // every message
}

// admitWork reports whether a message of that time could be on the page, and the work limit allows
// looking for it.
func (q *query) admitWork(created int64) bool {
	if len(q.hits) > q.limit && created <= q.hits[q.limit].Message.Created.UnixMicro() {
		return false
	}
	q.incomplete = q.candidates > maxCandidates || time.Since(q.started) > maxQueryTime
	return !q.incomplete
}

func (q *query) buildPage() wire.Hits {
	page := wire.Hits{Hits: append([]wire.Hit{}, q.hits[:min(len(q.hits), q.limit)]...), Incomplete: q.incomplete, Indexing: q.indexing}
	if len(q.hits) > q.limit {
		page.Next = q.hits[q.limit-1].Message.Created
	}
	return page
}

// checkCandidates reads up to wire.MaxPageSize messages and adds those that match. It returns the
// creation time of the oldest.
func (q *query) checkCandidates(ctx context.Context, refs []contentlink.MessageRef) (oldest int64, err error) {
	if oldest = math.MaxInt64; len(refs) == 0 {
		return oldest, nil
	}
	q.candidates += len(refs)
	messages, err := contentlink.ReadMessages.Call(ctx, q.env.Core, refs)
	if err = checkAnswers(len(messages), len(refs), err); err != nil {
		return 0, err
	}
	for i, m := range messages {
		if m == nil {
			continue
		}
		if err := q.checkCandidate(ctx, refs[i].Space, *m); err != nil {
			return 0, err
		}
		oldest = min(oldest, m.Created.UnixMicro())
	}
	return oldest, nil
}

// checkCandidate adds a message to the hits if it matches and is among the newest.
func (q *query) checkCandidate(ctx context.Context, space string, m wire.Message) error {
	position, _ := slices.BinarySearchFunc(q.hits, m, func(h wire.Hit, m wire.Message) int { return m.Created.Compare(h.Message.Created) })
	if position > q.limit || m.Created.UnixMicro() >= q.before || !q.sender.mayMatch(m.Sender) {
		return nil
	}
	if q.bot != "" && !m.Concerns(q.bot) && !slices.Contains(q.direct, space) {
		return nil
	}
	if slices.ContainsFunc(q.hits, func(h wire.Hit) bool { return h.Space == space && h.Message.Sequence == m.Sequence }) {
		return nil // the legacy index has it too
	}
	plaintext, err := q.env.Keys.OpenMessage(ctx, space, m)
	if errors.Is(err, content.ErrUnreadable) {
		return nil
	} else if err != nil {
		return err
	} else if !q.sender.matchMessage(m.Sender, plaintext) {
		return nil
	}
	if matches := q.words.Match(analyzeMessage(plaintext)); matches != nil {
		q.hits = slices.Insert(q.hits, position, wire.Hit{Space: space, Message: m, Matches: matches})
		q.hits = q.hits[:min(len(q.hits), q.limit+1)]
	}
	return nil
}
