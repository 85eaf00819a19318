package messaging

import (
	"context"
	"iter"
	"reflect"
)

// SearchMessages yields the matches of all pages of a query. Unlike [Compliance.Search], it omits a
// preserved state that differs from the next one only in its reactions. It ends after an error.
func (c Compliance) SearchMessages(ctx context.Context, query DiscoveryQuery) iter.Seq2[Record, error] {
	return func(yield func(Record, error) bool) {
		var pending *Record // the next page may have its successor
		var err error
		for more := true; more && err == nil; more = query.Cursor != "" {
			var page Records
			page, err = c.Search(ctx, query)
			query.Cursor = page.Cursor
			for _, r := range page.Records {
				if pending != nil && !hasSameContent(*pending, r) && !yield(*pending, nil) {
					return
				}
				pending = &r
			}
		}
		if (pending == nil || yield(*pending, nil)) && err != nil {
			yield(Record{}, err)
		}
	}
}

func isSameMessage(a, b Record) bool { return a.Space == b.Space && a.Sequence == b.Sequence }

func hasSameContent(a, b Record) bool {
	a.Version, a.Replaced, a.Reactions = b.Version, b.Replaced, b.Reactions
	return reflect.DeepEqual(a, b)
}
