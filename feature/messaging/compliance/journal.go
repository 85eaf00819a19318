package compliance

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	// MaxLag is how long a superseded state waits for a subscriber, and how long a subscription lasts
	// without a renewal.
	MaxLag         = 30 * 24 * time.Hour
	renewalSpacing = time.Minute
	pruneInterval  = 10 * time.Second // while there are superseded states
	maxSubscribers = 32               // of an organization

	fromLagging = ` FROM msg_subscriber u JOIN msg_space s ON s.domain = u.domain LEFT JOIN msg_cursor c ON c.service = u.name AND c.space = s.id WHERE `
)

var (
	getSubscriber    = Domain.Query(`SELECT seen FROM msg_subscriber WHERE name = ?`)
	countSubscribers = Domain.Query(`SELECT COUNT(*) FROM msg_subscriber WHERE domain = ?`)
	countActive      = Domain.Query(`SELECT COUNT(*) FROM msg_subscriber WHERE domain = ? AND seen > ?`)
	putSubscriber    = Domain.Query(`INSERT INTO msg_subscriber (name, domain, seen) VALUES (?, ?, ?) ON CONFLICT (name) DO UPDATE SET seen = excluded.seen`)
	deleteSubscriber = Domain.Query(`DELETE FROM msg_subscriber WHERE name = ?`)
	skipHistory      = Domain.Query(`INSERT INTO msg_cursor (service, space, version) SELECT CAST(? AS TEXT), id, version FROM msg_space WHERE domain = ? ON CONFLICT DO NOTHING`)
	deleteCursors    = Domain.Query(`DELETE FROM msg_cursor WHERE service = ?`)
	listFeeds        = Domain.Query(`SELECT u.name, u.seen, (SELECT CAST(COALESCE(SUM(` + spaces.FormatChangeCount("s", "COALESCE(c.version, 0)") + `), 0) AS BIGINT) FROM msg_space s
		LEFT JOIN msg_cursor c ON c.service = u.name AND c.space = s.id WHERE s.domain = u.domain) FROM msg_subscriber u WHERE u.name LIKE ? ORDER BY u.name`)

	countLagging     = Domain.Query(`SELECT COUNT(*)` + fromLagging + `s.id = ? AND COALESCE(c.version, 0) < ? AND u.seen > ?`)
	getCursor        = Domain.Query(`SELECT s.domain, s.version, COALESCE(c.version, 0) FROM msg_space s LEFT JOIN msg_cursor c ON c.space = s.id AND c.service = ? WHERE s.id = ?`)
	insertSuperseded = Domain.Query(`INSERT INTO msg_superseded (space, version, sequence, sender, replaced, message) VALUES (?, ?, ?, ?, ?, ?)`)
	listSuperseded   = Domain.Query(`SELECT message FROM msg_superseded WHERE space = ? AND version > ? ORDER BY version LIMIT ?`)
	findSuperseded   = Domain.Query(`SELECT EXISTS (SELECT 1 FROM msg_superseded WHERE space = ? AND sequence = ?)`)
	countSuperseded  = Domain.Query(`SELECT COUNT(*) FROM msg_superseded`)
	eraseSuperseded  = Domain.Query(`DELETE FROM msg_superseded WHERE sender = ?`)
	pruneSuperseded  = Domain.Query(`DELETE FROM msg_superseded WHERE replaced < ? OR NOT EXISTS (SELECT 1` + fromLagging +
		`s.id = msg_superseded.space AND COALESCE(c.version, 0) < msg_superseded.version AND s.expired < msg_superseded.sequence)`)
)

// Subscription names an archive or a DLP provider of an organization.
type Subscription struct {
	Domain, Service, Name string
	// SkipHistory makes a new subscription begin with the next change.
	SkipHistory bool
}

// CursorName returns the contentlink.Cursor.Service of the subscription.
func (s Subscription) CursorName() string { return s.Service + "/" + s.Name + "@" + s.Domain }

// Procedures of subscribers. They use contentlink.ListPending and contentlink.Advance as well.
const (
	// Subscribe creates or renews a subscription.
	Subscribe contentlink.Procedure[Subscription, struct{}] = "compliance/subscribe"
	// Unsubscribe removes a subscription and its cursors.
	Unsubscribe contentlink.Procedure[Subscription, struct{}] = "compliance/unsubscribe"
	// ReadChanges is contentlink.ReadChanges with the superseded states.
	ReadChanges contentlink.Procedure[contentlink.Cursor, contentlink.Batch] = "compliance/changes"
)

// Journal keeps the states of messages that subscribers would otherwise miss.
type Journal struct {
	db   spaces.Database
	log  *slog.Logger
	wake chan struct{} // of Run
}

// NewJournal returns a Journal.
func NewJournal(db spaces.Database, log *slog.Logger) *Journal {
	return &Journal{db: db, log: log, wake: make(chan struct{}, 1)}
}

// Register serves the procedures of subscribers.
func (j *Journal) Register(router *contentlink.Router) {
	for procedure, change := range map[contentlink.Procedure[Subscription, struct{}]]func(*store.Tx, Subscription) error{Subscribe: subscribe, Unsubscribe: unsubscribe} {
		procedure.Handle(router, func(ctx context.Context, s Subscription) (struct{}, error) {
			if !wire.IsLabel(s.Service) || !wire.IsLabel(s.Name) {
				return struct{}{}, wire.Errorf(wire.CodeBadRequest, "the name of a feed must be %s", wire.LabelSyntax)
			}
			return struct{}{}, j.db.Update(ctx, func(tx *store.Tx) error { return change(tx, s) })
		})
	}
	ReadChanges.Handle(router, contentlink.View(j.db, readChanges))
}

func subscribe(tx *store.Tx, s Subscription) error {
	var seen, count int64
	switch err := tx.One(getSubscriber, []any{s.CursorName()}, &seen); {
	case err == nil && time.Since(store.Time(seen)).Abs() < renewalSpacing:
		return nil
	case errors.Is(err, store.ErrNone):
		if err := tx.One(countSubscribers, []any{s.Domain}, &count); err != nil {
			return err
		}
		if count >= maxSubscribers {
			return wire.Errorf(wire.CodeTooLarge, "an organization can have %d archive and DLP feeds; remove one", maxSubscribers)
		}
		if s.SkipHistory {
			if _, err := tx.Exec(skipHistory, s.CursorName(), s.Domain); err != nil {
				return err
			}
		}
	case err != nil:
		return err
	}
	_, err := tx.Exec(putSubscriber, s.CursorName(), s.Domain, store.Micros(time.Now()))
	return err
}

// HasSubscribers reports whether an organization has an archive or a DLP provider.
func HasSubscribers(tx *store.Tx, domain string) (bool, error) {
	var count int64
	err := tx.One(countActive, []any{domain, store.Micros(time.Now().Add(-MaxLag))}, &count)
	return count > 0, err
}

func unsubscribe(tx *store.Tx, s Subscription) error {
	if _, err := tx.Exec(deleteSubscriber, s.CursorName()); err != nil {
		return err
	}
	_, err := tx.Exec(deleteCursors, s.CursorName())
	return err
}

// Observe keeps the previous state of an edited or deleted message if a subscriber has yet to read it.
func (j *Journal) Observe(tx *store.Tx, change spaces.Change) error {
	m, previous := change.Message, change.Previous
	if previous == nil || previous.Revision == m.Revision && previous.DeletedBy == m.DeletedBy {
		return nil
	}
	var lagging int64
	now := time.Now()
	if err := tx.One(countLagging, []any{change.Space.ID, previous.Version, store.Micros(now.Add(-MaxLag))}, &lagging); err != nil || lagging == 0 {
		return err
	}
	encoded, err := json.Marshal(previous)
	if err != nil {
		return err
	}
	select {
	case j.wake <- struct{}{}:
	default:
	}
	_, err = tx.Exec(insertSuperseded, change.Space.ID, previous.Version, m.Sequence, m.Sender, store.Micros(now), string(encoded))
	return err
}

// IsAwaited reports whether a superseded state of a message is kept for a subscriber.
func IsAwaited(tx *store.Tx, space string, sequence int64) (kept bool, err error) {
	err = tx.One(findSuperseded, []any{space, sequence}, &kept)
	return kept, err
}

// Erase removes the superseded states of an account's messages.
func (*Journal) Erase(tx *store.Tx, account string) error {
	_, err := tx.Exec(eraseSuperseded, account)
	return err
}

func readChanges(tx *store.Tx, c contentlink.Cursor) (batch contentlink.Batch, err error) {
	space := wire.Space{ID: c.Space}
	switch err := tx.One(getCursor, []any{c.Service, c.Space}, &space.Domain, &space.Version, &c.Version); {
	case errors.Is(err, store.ErrNone):
		return batch, wire.Errorf(wire.CodeNotFound, "no such space")
	case err != nil || c.Version >= space.Version:
		return batch, err
	}
	batch.Space, batch.Domain = space.ID, space.Domain
	if batch.Messages, err = spaces.ReadChanges(tx, space, c.Version, pageSize); err != nil {
		return batch, err
	}
	states, err := store.All(tx, listSuperseded, []any{c.Space, c.Version, pageSize + 1}, func(row store.Row) (m wire.Message, err error) {
		encoded, err := scanText(row)
		if err == nil {
			err = json.Unmarshal([]byte(encoded), &m)
		}
		return m, err
	})
	states = append(slices.DeleteFunc(states, func(m wire.Message) bool { return m.Version > batch.Version }), batch.Messages.Messages...)
	slices.SortFunc(states, func(a, b wire.Message) int { return cmp.Compare(a.Version, b.Version) })
	if len(states) > pageSize {
		states, batch.More, batch.Version = states[:pageSize], true, states[pageSize-1].Version
	}
	batch.Messages.Messages = states
	return batch, err
}

// ListFeeds returns the subscriptions of an organization.
func (j *Journal) ListFeeds(ctx context.Context, domain string) (wire.Feeds, error) {
	feeds, err := j.readFeeds(ctx, "%@"+domain)
	return wire.Feeds{Feeds: append([]wire.Feed{}, feeds...)}, err
}

func (j *Journal) readFeeds(ctx context.Context, pattern string) (feeds []wire.Feed, err error) {
	err = j.db.View(ctx, func(tx *store.Tx) error {
		feeds, err = store.All(tx, listFeeds, []any{pattern}, func(row store.Row) (f wire.Feed, err error) {
			var seen int64
			err = row.Scan(&f.Name, &seen, &f.Pending)
			f.Name, _, _ = strings.Cut(f.Name, "@")
			f.Seen = store.Time(seen)
			return f, err
		})
		return err
	})
	return feeds, err
}

// Backlog is the state of all subscriptions.
type Backlog struct {
	DLP     int `metric:"dlp_pending_changes" help:"Changes of messages that the slowest DLP provider has not checked."`
	Archive int `metric:"archive_pending_changes" help:"Changes of messages that the slowest archive has not acknowledged."`
}

// MeasureBacklog reads the Backlog from the database.
func (j *Journal) MeasureBacklog(ctx context.Context) (b Backlog, err error) {
	feeds, err := j.readFeeds(ctx, "%")
	for _, f := range feeds {
		if strings.HasPrefix(f.Name, wire.DLPService+"/") {
			b.DLP = max(b.DLP, int(f.Pending))
		} else {
			b.Archive = max(b.Archive, int(f.Pending))
		}
	}
	return b, err
}

// Run removes the states that have been read, have expired, or have waited for MaxLag. It is idle
// while there are none.
func (j *Journal) Run(ctx context.Context) error {
	for {
		if !run.Sleep(ctx, pruneInterval) {
			return nil
		}
		remaining, err := j.Prune(ctx, time.Now())
		if err != nil && ctx.Err() == nil {
			j.log.Warn("superseded messages not removed; retrying", "err", err)
		}
		if err == nil && remaining == 0 {
			select {
			case <-j.wake:
			case <-ctx.Done():
			}
		}
	}
}

// Prune makes one pass of Run, and returns the number of states that remain.
func (j *Journal) Prune(ctx context.Context, now time.Time) (remaining int64, err error) {
	count := func(tx *store.Tx) error { return tx.One(countSuperseded, nil, &remaining) }
	if err := j.db.View(ctx, count); err != nil || remaining == 0 {
		return 0, err
	}
	err = j.db.Update(ctx, func(tx *store.Tx) error {
		now, err := tx.RetentionTime(now)
		if err != nil {
			return err
		}
		if _, err := tx.Exec(pruneSuperseded, store.Micros(now.Add(-MaxLag))); err != nil {
			return err
		}
		return count(tx)
	})
	return remaining, err
}
