// Package metadata reports on messages and files without their content: who sent one when, and how
// much space they take.
//
// Start with [Reader]. It derives everything from the stored messages, so sending costs nothing more,
// and retention applies by itself.
package metadata

import (
	"context"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/feature/messaging/files"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	// clockSkew allows for messages whose times are not in the order of their sequence numbers.
	clockSkew = time.Minute

	filesOfMessage = `FROM msg_file f WHERE f.space = m.space AND f.sequence = m.sequence`
	eventName      = `CASE WHEN m.kind <> 'text' THEN 'space.' || m.kind WHEN EXISTS (SELECT 1 ` + filesOfMessage + `) THEN 'file.shared' ELSE 'message.sent' END`
	changedMembers = `CASE WHEN m.kind <> 'text' THEN m.accounts ELSE '' END`
)

var (
	// Messages have no index by time. listEvents reads each space backward, as far as the period reaches.
	listEvents = files.Domain.Query(`WITH s AS MATERIALIZED (SELECT id,
			COALESCE((SELECT o.sequence FROM msg_message o WHERE o.space = msg_space.id AND o.created < ? ORDER BY o.sequence DESC LIMIT 1), 0) AS older
			FROM msg_space WHERE domain = ?)
		SELECT m.created, m.space, m.sequence, ` + eventName + `, m.sender, ` + changedMembers + `, m.revision, m.deleted_by
		FROM s CROSS JOIN msg_message m WHERE m.space = s.id AND m.sequence > s.older
		AND m.created >= ? AND (m.created, m.space, m.sequence) < (?, ?, ?) AND (? = '' OR ? = ` + eventName + `)
		AND (m.space || ' ' || m.sender || ' ' || m.deleted_by || ' ' || ` + changedMembers + ` LIKE ? ESCAPE '\' OR ` + eventName + ` LIKE ? ESCAPE '\'
			OR EXISTS (SELECT 1 ` + filesOfMessage + ` AND f.id = ?))
		ORDER BY m.created DESC, m.space DESC, m.sequence DESC LIMIT ?`)
	listFiles = files.Domain.Query(`SELECT id, size FROM msg_file WHERE space = ? AND sequence = ? ORDER BY id`)
)

// Reader reads the metadata of an organization's spaces.
type Reader struct{ Database spaces.Database }

// EventQuery selects events.
type EventQuery struct {
	Search string    `query:"search" maxLength:"320" doc:"Part of an account, a space ID or the event; or a file ID."`
	Event  string    `query:"event" enum:"message.sent,file.shared,space.joined,space.left"`
	Since  time.Time `query:"since" doc:"Only events at or after this time."`
	Until  time.Time `query:"until" doc:"Only events before this time."`
	Before string    `query:"before" pattern:"^[0-9]{1,17}_[0-9a-f-]{36}_[0-9]{1,18}$" doc:"ID of the last event of the previous page."`
	Limit  int       `query:"limit" minimum:"1" maximum:"1000" default:"100"`
}

// SpaceEvents is a page of events, newest first.
type SpaceEvents struct {
	Events []SpaceEvent `json:"events" nullable:"false"`
}

// SpaceEvent is a message or a change of members.
type SpaceEvent struct {
	ID        string       `json:"id"`
	At        time.Time    `json:"at"`
	Event     string       `json:"event" doc:"message.sent, file.shared, space.joined or space.left."`
	Actor     string       `json:"actor"`
	Space     string       `json:"space"`
	Sequence  int64        `json:"sequence"`
	Members   []string     `json:"members,omitempty" nullable:"false" doc:"Accounts that joined or left."`
	Revision  int64        `json:"revision,omitempty" doc:"Above 0 once the message has been edited."`
	DeletedBy string       `json:"deletedBy,omitempty"`
	Files     []SharedFile `json:"files,omitempty" nullable:"false"`
}

// SharedFile is a file of a message. Its name is encrypted.
type SharedFile struct {
	ID    string `json:"id"`
	Bytes int64  `json:"bytes"`
}

// position is an exclusive upper bound in the order of events.
type position struct {
	at       int64
	space    string
	sequence int64
}

func (q EventQuery) findStart() position {
	start := position{at: math.MaxInt64}
	if parts := strings.Split(q.Before, "_"); len(parts) == 3 { // the API has validated it
		start.at, _ = strconv.ParseInt(parts[0], 10, 64)
		start.sequence, _ = strconv.ParseInt(parts[2], 10, 64)
		start.space = parts[1]
	}
	if !q.Until.IsZero() && store.Micros(q.Until) <= start.at {
		return position{at: store.Micros(q.Until)}
	}
	return start
}

// ListEvents searches ever longer periods until the page is full, so recent events are cheap to find.
func (r Reader) ListEvents(ctx context.Context, domain string, q EventQuery) (SpaceEvents, error) {
	events, end, since := []SpaceEvent{}, q.findStart(), max(0, store.Micros(q.Since))
	text := strings.ReplaceAll(strings.ToValidUTF8(q.Search, ""), "\x00", "")
	pattern := store.MatchSubstring(strings.ToLower(text))
	for period := time.Hour.Microseconds(); end.at >= since && len(events) < q.Limit; period *= 16 {
		start := max(since, min(end.at, store.Micros(time.Now()))-period)
		var found []SpaceEvent
		if err := r.Database.View(ctx, func(tx *store.Tx) (err error) {
			found, err = readEvents(tx, start-clockSkew.Microseconds(), domain, start, end.at, end.space, end.sequence,
				q.Event, q.Event, pattern, pattern, text, q.Limit-len(events))
			return err
		}); err != nil {
			return SpaceEvents{}, err
		}
		if events, end = append(events, found...), (position{at: start}); start == since {
			break
		}
	}
	return SpaceEvents{events}, nil
}

func readEvents(tx *store.Tx, args ...any) ([]SpaceEvent, error) {
	events, err := store.All(tx, listEvents, args, func(row store.Row) (e SpaceEvent, err error) {
		var at int64
		var members string
		err = row.Scan(&at, &e.Space, &e.Sequence, &e.Event, &e.Actor, &members, &e.Revision, &e.DeletedBy)
		e.ID, e.At, e.Members = fmt.Sprintf("%d_%s_%d", at, e.Space, e.Sequence), store.Time(at), strings.Fields(members)
		return e, err
	})
	for i, e := range events {
		if e.Event == "file.shared" && err == nil {
			events[i].Files, err = store.All(tx, listFiles, []any{e.Space, e.Sequence}, func(row store.Row) (f SharedFile, err error) {
				err = row.Scan(&f.ID, &f.Bytes)
				return f, err
			})
		}
	}
	return events, err
}
