package contentlink

import (
	"bufio"
	"context"
	"embed"
	"errors"
	"io"
	"net/http"
	"sync"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

//go:embed migrations
var migrations embed.FS

// Domain holds the cursors of the feed.
var Domain = store.NewDomain("messaging_feed", migrations)

const (
	fromCursors    = ` FROM msg_space s LEFT JOIN msg_cursor c ON c.space = s.id AND c.service = ? WHERE `
	maxPending     = 1000 // spaces in a page
	maxQueuedHints = 4096
	hintsStream    = "feed/hints"
)

var (
	selectPending = Domain.Query(`SELECT s.id` + fromCursors + `s.id > ? AND s.version > COALESCE(c.version, 0) ORDER BY s.id LIMIT ?`)
	selectCursor  = Domain.Query(`SELECT s.domain, s.version, COALESCE(c.version, 0)` + fromCursors + `s.id = ?`)
	advanceCursor = Domain.Query(`INSERT INTO msg_cursor (service, space, version) VALUES (?, ?, ?)
		ON CONFLICT (space, service) DO UPDATE SET version = excluded.version WHERE msg_cursor.version < excluded.version`)
	selectBacklog = Domain.Query(`SELECT s.id` + fromCursors + `s.id IN (SELECT space FROM msg_member WHERE account = ?)
		AND s.version > COALESCE(c.version, 0) AND EXISTS (SELECT 1 FROM msg_message m WHERE m.space = s.id AND m.version > COALESCE(c.version, 0) AND m.key_uri <> '')`)
	selectMemberships = Domain.Query(`SELECT space FROM msg_member WHERE account = ?`)
	selectSpaceIDs    = Domain.Query(`SELECT id FROM msg_space WHERE id > ? ORDER BY id LIMIT ?`)
)

// Cursor is the position of a service in a space.
type Cursor struct {
	Service, Space string
	Version        int64
}

// Backlog selects the spaces of an account that have content which a service has yet to process.
type Backlog struct{ Service, Account string }

// Pending is a page of the spaces that have changes beyond a service's cursors.
type Pending struct {
	Spaces []string
	More   bool
	// Clustered means that hints are missing for the changes that other nodes have made.
	Clustered bool
}

// Batch holds the latest state of the messages of one space that changed after a cursor, in the order
// of their last change.
type Batch struct {
	Space, Domain string
	wire.Messages
}

// Resource returns the URI of the space's KMS resource.
func (b Batch) Resource() string { return wire.Space{ID: b.Space, Domain: b.Domain}.Resource() }

// Range selects the messages whose sequence numbers are in (After, Through].
type Range struct {
	Space          string
	After, Through int64
}

// MessageRef names a message.
type MessageRef struct {
	Space    string
	Sequence int64
}

// Procedures of the appliance.
const (
	// ListPending takes a service and the last space of the previous page.
	ListPending Procedure[Cursor, Pending] = "feed/pending"
	// ListBacklog returns the IDs of spaces.
	ListBacklog Procedure[Backlog, []string] = "feed/backlog"
	// ReadChanges takes a service and a space.
	ReadChanges Procedure[Cursor, Batch] = "feed/changes"
	// Advance stores a cursor. It never moves one backwards.
	Advance Procedure[Cursor, struct{}] = "feed/advance"
	// ListSpaces returns up to 1000 IDs that follow the given one.
	ListSpaces Procedure[string, []string] = "spaces"
	// ListMemberships returns the spaces that the appliance routes to an account.
	ListMemberships Procedure[string, []string] = "memberships"
	// ReadRange returns up to wire.MaxPageSize messages, replies included.
	ReadRange Procedure[Range, []wire.Message] = "messages/range"
	// ReadMessages returns one element for each of up to wire.MaxPageSize references; nil: no such message.
	ReadMessages Procedure[[]MessageRef, []*wire.Message] = "messages"
)

// View adapts a read-only transaction to Procedure.Handle.
func View[In, Out any](db spaces.Database, read func(*store.Tx, In) (Out, error)) func(context.Context, In) (Out, error) {
	return func(ctx context.Context, in In) (out Out, err error) {
		err = db.View(ctx, func(tx *store.Tx) (err error) {
			out, err = read(tx, in)
			return err
		})
		return out, err
	}
}

func scanID(row store.Row) (id string, err error) {
	err = row.Scan(&id)
	return id, err
}

func registerFeed(router *Router, db spaces.Database, clustered bool) {
	ListPending.Handle(router, View(db, func(tx *store.Tx, c Cursor) (Pending, error) {
		ids, err := store.All(tx, selectPending, []any{c.Service, c.Space, maxPending}, scanID)
		return Pending{ids, len(ids) == maxPending, clustered}, err
	}))
	ListBacklog.Handle(router, View(db, func(tx *store.Tx, b Backlog) ([]string, error) {
		return store.All(tx, selectBacklog, []any{b.Service, b.Account}, scanID)
	}))
	ReadChanges.Handle(router, View(db, readChanges))
	Advance.Handle(router, func(ctx context.Context, c Cursor) (struct{}, error) {
		return struct{}{}, db.Update(ctx, func(tx *store.Tx) error {
			_, err := tx.Exec(advanceCursor, c.Service, c.Space, c.Version)
			return err
		})
	})
	ListSpaces.Handle(router, View(db, func(tx *store.Tx, after string) ([]string, error) {
		return store.All(tx, selectSpaceIDs, []any{after, maxPending}, scanID)
	}))
	ListMemberships.Handle(router, View(db, func(tx *store.Tx, account string) ([]string, error) {
		return store.All(tx, selectMemberships, []any{account}, scanID)
	}))
	ListDirectSpaces.Handle(router, View(db, func(tx *store.Tx, account string) ([]string, error) {
		return store.All(tx, selectDirectSpaces, []any{account}, scanID)
	}))
	ReadRange.Handle(router, View(db, func(tx *store.Tx, r Range) ([]wire.Message, error) {
		return spaces.ReadRange(tx, r.Space, r.After, r.Through, wire.MaxPageSize)
	}))
	ReadMessages.Handle(router, View(db, readMessages))
}

func readChanges(tx *store.Tx, c Cursor) (batch Batch, err error) {
	space := wire.Space{ID: c.Space}
	switch err := tx.One(selectCursor, []any{c.Service, c.Space}, &space.Domain, &space.Version, &c.Version); {
	case errors.Is(err, store.ErrNone):
		return batch, wire.Errorf(wire.CodeNotFound, "no such space")
	case err != nil:
		return batch, err
	}
	batch.Space, batch.Domain = space.ID, space.Domain
	if c.Version < space.Version { // otherwise the batch has version 0
		batch.Messages, err = spaces.ReadChanges(tx, space, c.Version, wire.MaxPageSize)
	}
	return batch, err
}

func readMessages(tx *store.Tx, refs []MessageRef) ([]*wire.Message, error) {
	if len(refs) > wire.MaxPageSize {
		return nil, wire.Errorf(wire.CodeTooLarge, "at most %d messages can be read at once", wire.MaxPageSize)
	}
	found := make([]*wire.Message, len(refs))
	for i, ref := range refs {
		switch m, err := spaces.ReadMessage(tx, ref.Space, ref.Sequence); {
		case err == nil:
			found[i] = &m
		case !HasCode(err, wire.CodeNotFound):
			return nil, err
		}
	}
	return found, nil
}

// hints streams the IDs of the spaces that this node changes. A reader that falls behind loses
// hints, and finds those spaces with ListPending.
type hints struct{ queues sync.Map } // the keys are chan string

func (h *hints) send(space string) {
	for queue := range h.queues.Range {
		select {
		case queue.(chan string) <- space:
		default:
		}
	}
}

// ServeHTTP implements http.Handler.
func (h *hints) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	queue := make(chan string, maxQueuedHints)
	h.queues.Store(queue, nil)
	defer h.queues.Delete(queue)
	for len(queue) > 0 || http.NewResponseController(w).Flush() == nil {
		select {
		case space := <-queue:
			if _, err := io.WriteString(w, space+"\n"); err != nil {
				return
			}
		case <-r.Context().Done():
			return
		}
	}
}

// WatchHints calls subscribed once, and then changed for each space that the connected node changes,
// until the context or the connection ends.
func WatchHints(ctx context.Context, core http.RoundTripper, subscribed func(), changed func(space string)) error {
	stream, err := newClient(core).Open(ctx, http.MethodPost, baseURL+hintsStream, nil)
	if err != nil {
		return err
	}
	defer stream.Close()
	subscribed()
	lines := bufio.NewScanner(stream)
	for lines.Scan() {
		if wire.IsSpaceID(lines.Text()) {
			changed(lines.Text())
		}
	}
	return lines.Err()
}
