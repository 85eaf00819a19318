package content

import (
	"context"

	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
)

// Follow is Service.Consume for a service that has several cursors. It delivers the batches that
// read returns for the named cursor, until the context ends. maintain is as in Service.
func Follow(ctx context.Context, env Env, cursor string, read contentlink.Procedure[contentlink.Cursor, contentlink.Batch], consume func(context.Context, contentlink.Batch) error, maintain func(context.Context) error) error {
	feed := newFeedReader(cursor, env, consume)
	feed.read = read
	return feed.followWithLease(ctx, maintain)
}
