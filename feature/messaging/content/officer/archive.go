package officer

import (
	"context"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/compliance"
	"github.com/sotto-edge/sotto/feature/messaging/content"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/kms/keyring"
)

const (
	maxPageSpaces = 100 // which bounds the size of a cursor
	pollInterval  = time.Second
)

// Archive is the service that gives external archives every change of every message.
var Archive = content.Definition{Name: wire.ArchiveService, Type: keyring.Archive, New: func(env content.Env) (content.Service, error) {
	a := archive{env}
	return content.Service{Operations: map[string]content.Operation{
		wire.EventsOperation: newOperation(env, wire.EventsOperation, describeFeed, a.readEvents),
		wire.RemoveOperation: newOperation(env, wire.RemoveOperation, describeFeed, a.removeFeed),
		wire.ChunkOperation:  newChunkOperation(env),
	}}, nil
}}

type archive struct{ env content.Env }

func describeFeed(q wire.EventsQuery) any { return wire.EventsQuery{Feed: q.Feed} }

// eventsCursor has the positions that one page has reached. The appliance stores the others.
type eventsCursor struct {
	Feed     string           `json:"f"`
	Versions map[string]int64 `json:"v,omitempty"` // by space
	Last     string           `json:"l,omitempty"` // the next page begins after this space, so that none starves
}

func (a archive) newSubscription(feed string) compliance.Subscription {
	return compliance.Subscription{Domain: a.env.Domain, Service: wire.ArchiveService, Name: feed}
}

func (a archive) removeFeed(ctx context.Context, q wire.EventsQuery) (struct{}, error) {
	return compliance.Unsubscribe.Call(ctx, a.env.Core, a.newSubscription(q.Feed))
}

func (a archive) readEvents(ctx context.Context, q wire.EventsQuery) (out wire.Records, err error) {
	stored := eventsCursor{Feed: q.Feed}
	if err := decodeCursor(q.Cursor, &stored); err != nil {
		return out, err
	}
	if stored.Feed != q.Feed || len(stored.Versions) > maxPageSpaces || stored.Last != "" && !wire.IsSpaceID(stored.Last) {
		return out, wire.Errorf(wire.CodeBadRequest, "the cursor does not belong to this feed")
	}
	if q.Wait < 0 || q.Wait > wire.MaxWaitSeconds {
		return out, wire.Errorf(wire.CodeBadRequest, "the wait must be 0 to %d seconds", wire.MaxWaitSeconds)
	}
	if err := a.acknowledge(ctx, stored); err != nil {
		return out, err
	}
	p, next := newPage(a.env, wire.MaxRecords), eventsCursor{Feed: q.Feed, Versions: map[string]int64{}, Last: stored.Last}
	for deadline := time.Now().Add(time.Duration(q.Wait) * time.Second); ; {
		wraps := next.Last != ""
		if err := a.fillPage(ctx, p, &next); err != nil {
			return out, err
		}
		if len(p.out.Records) > 0 || !wraps && !time.Now().Before(deadline) {
			p.out.Cursor, err = encodeCursor(next)
			return p.out, err
		}
		if !wraps {
			if !run.Sleep(ctx, pollInterval) {
				return out, ctx.Err()
			}
		}
	}
}

// acknowledge creates or renews the feed, and stores the positions of a cursor.
func (a archive) acknowledge(ctx context.Context, c eventsCursor) error {
	subscription := a.newSubscription(c.Feed)
	if _, err := compliance.Subscribe.Call(ctx, a.env.Core, subscription); err != nil {
		return err
	}
	for space, version := range c.Versions {
		if !wire.IsSpaceID(space) {
			return wire.Errorf(wire.CodeBadRequest, "malformed cursor")
		}
		if _, err := contentlink.Advance.Call(ctx, a.env.Core, contentlink.Cursor{Service: subscription.CursorName(), Space: space, Version: version}); err != nil {
			return err
		}
	}
	return nil
}

// fillPage reads the pending spaces after next.Last, and resets that when it has read them all.
func (a archive) fillPage(ctx context.Context, p *page, next *eventsCursor) error {
	name, start := a.newSubscription(next.Feed).CursorName(), time.Now()
	for more := true; more; {
		pending, err := contentlink.ListPending.Call(ctx, a.env.Core, contentlink.Cursor{Service: name, Space: next.Last})
		if err != nil {
			return err
		}
		for _, space := range pending.Spaces {
			if p.isFull() || len(next.Versions) == maxPageSpaces || len(p.out.Records) > 0 && time.Since(start) > scanTime {
				return nil
			}
			if err := a.addChanges(ctx, p, next, contentlink.Cursor{Service: name, Space: space}); err != nil {
				return err
			}
			next.Last = space
		}
		more = pending.More && len(pending.Spaces) > 0
	}
	next.Last = ""
	return nil
}

func (a archive) addChanges(ctx context.Context, p *page, next *eventsCursor, cursor contentlink.Cursor) error {
	batch, err := compliance.ReadChanges.Call(ctx, a.env.Core, cursor)
	if contentlink.HasCode(err, wire.CodeNotFound) {
		return nil
	} else if err != nil || batch.Version == 0 {
		return err
	}
	if batch.Domain != a.env.Domain || len(batch.Messages.Messages) == 0 { // nothing that the archive could acknowledge
		cursor.Version = batch.Version
		_, err := contentlink.Advance.Call(ctx, a.env.Core, cursor)
		return err
	}
	for _, m := range batch.Messages.Messages {
		if p.isFull() {
			return nil
		}
		r, err := decryptRecord(ctx, a.env, cursor.Space, m)
		if err == nil {
			err = p.add(ctx, r)
		}
		if err != nil {
			return err
		}
		next.Versions[cursor.Space] = m.Version
	}
	next.Versions[cursor.Space] = batch.Version
	return nil
}
