// Package search implements the search service: it indexes the feed under counter labels, and
// answers queries (docs/reference/messaging-services.md#search).
//
// Host [Definition] in a content process. Other services can run queries with [NewSearcher].
//
// Guarantees:
//   - No two postings have the same label, so the stored index shows no term frequencies.
//   - A user's query touches only the spaces that the KMS lists the user in at that moment.
//   - Each hit has been decrypted and checked against the query.
package search

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/sotto-edge/sotto/internal/feature/messaging/content"
	"github.com/sotto-edge/sotto/internal/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/internal/feature/messaging/index"
	"github.com/sotto-edge/sotto/internal/feature/messaging/wire"
	"github.com/sotto-edge/sotto/kms/keyring"
)

const (
	maxCachedBytes     = 256 << 20 // of counters
	countersPerRequest = 32
	concurrentChecks   = 8 // half of what the KMS allows a connection
)

// Definition is the search service.
var Definition = content.Definition{Name: wire.SearchService, Type: keyring.Index, New: func(env content.Env) (content.Service, error) {
	s := NewSearcher(env)
	x := &indexer{env: env, cache: s.cache}
	return content.Service{
		Operations: map[string]content.Operation{wire.SearchOperation: content.NewOperation(s.searchAs)},
		Consume:    x.consume, Maintain: x.rebuildStale,
	}, nil
}}

// Searcher answers queries from the index. It is safe for concurrent use.
type Searcher struct {
	env   content.Env
	cache *countersCache
}

// NewSearcher returns a Searcher that fetches keys as the service of env.
func NewSearcher(env content.Env) *Searcher {
	return &Searcher{env, &countersCache{env: env, entries: map[index.Ref]cachedCounters{}}}
}

func (s *Searcher) searchAs(ctx context.Context, account string, in wire.Query) (wire.Hits, error) {
	q, err := parseQuery(in)
	if err == nil && in.Sender != "" {
		err = contentlink.CheckFilter(ctx, s.env.Core, contentlink.CheckSenders, in.Sender)
	}
	if err != nil {
		return wire.Hits{}, err
	}
	// The appliance's list applies too: any member can authorize at the KMS an account that a policy refuses.
	spaces, err := contentlink.ListMemberships.Call(ctx, s.env.Core, account)
	if err != nil {
		return wire.Hits{}, err
	}
	spaces = slices.DeleteFunc(spaces, func(space string) bool { return in.Space != "" && space != in.Space })
	// The check comes first: the lookups for a foreign space would tell a colluding appliance which of
	// its messages have the words.
	if spaces, err = s.keepMemberships(ctx, account, spaces); err != nil {
		return wire.Hits{}, err
	}
	if wire.IsBot(account) {
		q.bot = account
		if q.direct, err = contentlink.ListDirectSpaces.Call(ctx, s.env.Core, account); err != nil {
			return wire.Hits{}, err
		}
	}
	// The backlog is read first, because it may be indexed during the query. An appliance of an earlier
	// release reports none, and any other failure of the link also fails the query.
	backlog, _ := contentlink.ListBacklog.Call(ctx, s.env.Core, contentlink.Backlog{Service: wire.SearchService, Account: account})
	hits, err := q.execute(ctx, s, spaces)
	hits.Indexing = slices.ContainsFunc(backlog, func(space string) bool { return slices.Contains(spaces, space) })
	return hits, err
}

// Search runs a query over the given spaces. It checks no membership, and ignores in.Space.
func (s *Searcher) Search(ctx context.Context, spaces []string, in wire.Query) (wire.Hits, error) {
	q, err := parseQuery(in)
	if err != nil {
		return wire.Hits{}, err
	}
	return q.execute(ctx, s, spaces)
}

// keepMemberships returns the spaces in which the KMS lists the account.
func (s *Searcher) keepMemberships(ctx context.Context, account string, spaces []string) ([]string, error) {
	checks, ctx := errgroup.WithContext(ctx)
	checks.SetLimit(concurrentChecks)
	spaces = slices.Compact(slices.Sorted(slices.Values(spaces)))
	for i, space := range spaces {
		checks.Go(func() error {
			resource, err := s.env.Keys.FetchResource(ctx, space)
			if err != nil && !errors.Is(err, content.ErrUnreadable) {
				return err
			}
			if err != nil || !content.IsMember(resource, account) {
				spaces[i] = ""
			}
			return nil
		})
	}
	err := checks.Wait()
	return slices.DeleteFunc(spaces, func(space string) bool { return space == "" }), err
}

// countersCache keeps decrypted counters for as long as their segment keeps its stamp.
type countersCache struct {
	env content.Env

	mu      sync.Mutex
	entries map[index.Ref]cachedCounters
	bytes   int
}

type cachedCounters struct {
	stamp    int64
	counters *counters
}

func (c cachedCounters) size() int {
	if c.counters == nil {
		return 0
	}
	return 512 + 8*cap(c.counters.entries)
}

func (c *countersCache) put(ref index.Ref, entry cachedCounters) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.bytes += entry.size() - c.entries[ref].size()
	c.entries[ref] = entry
	for victim, evicted := range c.entries { // in random order, which suits queries that scan everything
		if c.bytes <= maxCachedBytes {
			break
		}
		c.bytes -= evicted.size()
		delete(c.entries, victim)
	}
}

// load returns the counters of each segment, with nil for one that is gone or unreadable.
func (c *countersCache) load(ctx context.Context, segments []index.Segment) ([]cachedCounters, error) {
	loaded := make([]cachedCounters, len(segments))
	var missing []int
	c.mu.Lock()
	for i, s := range segments {
		if loaded[i] = c.entries[s.Ref]; loaded[i].stamp != s.Stamp {
			missing = append(missing, i)
		}
	}
	c.mu.Unlock()
	for chunk := range slices.Chunk(missing, countersPerRequest) {
		refs := make([]index.Ref, len(chunk))
		for j, i := range chunk {
			refs[j] = segments[i].Ref
		}
		stored, err := index.ReadCounters.Call(ctx, c.env.Core, refs)
		if err = checkAnswers(len(stored), len(refs), err); err != nil {
			return nil, err
		}
		for j, i := range chunk {
			opened, err := c.decrypt(ctx, refs[j], stored[j].Sealed)
			if err != nil && !errors.Is(err, content.ErrUnreadable) {
				return nil, err
			}
			if loaded[i] = (cachedCounters{stored[j].Stamp, opened}); opened != nil {
				c.put(refs[j], loaded[i])
			}
		}
	}
	return loaded, nil
}

func (c *countersCache) decrypt(ctx context.Context, ref index.Ref, sealed wire.Sealed) (*counters, error) {
	key, err := c.env.Keys.SpaceKey(ctx, ref.Space, sealed.Key)
	if err != nil {
		return nil, err
	}
	defer clear(key)
	return openCounters(ref, sealed.Key, key, sealed.Data)
}

// checkAnswers returns the error of a call that must answer each of its items.
func checkAnswers(got, want int, err error) error {
	if err == nil && got != want {
		return fmt.Errorf("search: the appliance answered %d of %d items", got, want)
	}
	return err
}
