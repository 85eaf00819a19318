// Package search implements the search service: it keeps an encrypted inverted index of the feed,
// and answers queries (docs/reference/messaging-services.md#search).
//
// Host [Definition] in a content process.
//
// Guarantees:
//   - The index is stored as padded ciphertext, and terms are looked up only in this process.
//   - A user's query touches only the spaces that the KMS lists the user in at that moment.
//   - Once the index key is enforced, only blocks that an index service has written select candidates.
//   - Each hit has been decrypted and checked against the query.
package search

import (
	"context"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/content"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/feature/messaging/index"
	"github.com/sotto-edge/sotto/kms/keyring"
)

// Definition is the search service.
var Definition = content.Definition{Name: wire.SearchService, Type: keyring.Index, New: func(env content.Env) (content.Service, error) {
	cache := &blockCache{env: env, keys: indexKeyCache{fetch: env.Keys.KMS().FetchIndexKey}, entries: map[index.Ref]loadedBlock{}}
	s, x := &searcher{env, cache}, &indexer{env, cache}
	return content.Service{
		Operations: map[string]content.Operation{wire.SearchOperation: content.NewOperation(s.answerQuery)},
		Cursor:     index.Cursor, Consume: x.consumeBatch, Maintain: x.maintainIndex, Run: cache.maintainCache,
	}, nil
}}

// searcher answers queries. It is safe for concurrent use.
type searcher struct {
	env   content.Env
	cache *blockCache
}

func (s *searcher) answerQuery(ctx context.Context, account string, in wire.Query) (wire.Hits, error) {
	q, err := parseQuery(s.env, in)
	if err == nil {
		q.key, err = s.cache.keys.loadKey(ctx)
	}
	if err == nil && in.Sender != "" {
		err = contentlink.CheckFilter(ctx, s.env.Core, contentlink.CheckSenders, in.Sender)
	}
	if err == nil && wire.IsBot(account) {
		q.bot = account
		q.direct, err = contentlink.ListDirectSpaces.Call(ctx, s.env.Core, account)
	}
	if err != nil {
		return wire.Hits{}, err
	}
	segments, backlog, err := s.listSegments(ctx, index.Scope{Account: account, Space: in.Space})
	q.indexing = len(backlog) > 0 || slices.ContainsFunc(segments, func(s index.Segment) bool { return s.Stale })
	if err == nil && !q.words.IsEmpty() {
		if err = newBlockScan(q, s.cache, segments).findHits(ctx); err == nil && !q.key.enforced {
			err = searchLegacyIndex(ctx, q, in.Text, backlog)
		}
	}
	return q.buildPage(), err
}

// listSegments returns the segments that an account may search, and its spaces whose index is behind.
func (s *searcher) listSegments(ctx context.Context, scope index.Scope) (segments []index.Segment, backlog []string, _ error) {
	allowed := map[string]bool{}
	calls, ctx := errgroup.WithContext(ctx)
	calls.Go(func() error {
		// The appliance's list applies too: any member can authorize at the KMS an account that a policy refuses.
		spaces, err := contentlink.ListMemberships.Call(ctx, s.env.Core, scope.Account)
		if err != nil {
			return err
		}
		spaces = slices.DeleteFunc(spaces, func(space string) bool { return scope.Space != "" && space != scope.Space })
		spaces, err = s.env.Keys.FilterSpaces(ctx, scope.Account, spaces)
		for _, space := range spaces {
			allowed[space] = true
		}
		return err
	})
	calls.Go(func() (err error) {
		// The backlog is read first, because it may be indexed during the query.
		backlog, err = contentlink.ListBacklog.Call(ctx, s.env.Core, contentlink.Backlog{Service: index.Cursor, Account: scope.Account})
		if err == nil {
			segments, err = index.ListBlocks.Call(ctx, s.env.Core, scope)
		}
		return err
	})
	if err := calls.Wait(); err != nil {
		return nil, nil, err
	}
	// Reading candidates in another space would tell a colluding appliance which of its messages have the words.
	segments = slices.DeleteFunc(segments, func(s index.Segment) bool { return !allowed[s.Space] })
	return segments, slices.DeleteFunc(backlog, func(space string) bool { return !allowed[space] }), nil
}

// checkAnswers returns the error of a call that must answer each of its items.
func checkAnswers(got, want int, err error) error {
	if err == nil && got != want {
		return fmt.Errorf("search: the appliance answered %d of %d items", got, want)
	}
	return err
}
