package messaging

import (
	"context"
	"iter"
	"slices"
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
	return isSameMessage(a, b) && a.Revision == b.Revision && a.Text == b.Text && a.Meeting == b.Meeting && a.Unreadable == b.Unreadable &&
		slices.EqualFunc(a.Files, b.Files, func(x, y File) bool { return x.ID == y.ID })
}
