package activity

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	columns = `at, id, kind, event, outcome, reason, actor, source, room, object, times`
	newest  = ` at >= ? AND (at, id) < (?, ?) AND (? = '' OR kind = ?)
		AND ? IN ('', event) AND ? IN ('', outcome) AND ? IN ('', source) AND ? IN ('', object)
		AND NOT (? AND ` + isRead + `) AND (? OR ` + containsText + `) ORDER BY at DESC, id DESC LIMIT ?`

	isRead = `kind = 'admin' AND (event = 'run-doctor' OR event LIKE 'list-%' OR event LIKE 'get-%' AND event NOT LIKE '%-token')`
	// containsText skips texts that may hold a room ID or a meeting code. A reader who sees those
	// redacted could otherwise find them character by character.
	containsText = `lower(event || ' ' || actor || ' ' || source || ' ' || CASE WHEN object || reason LIKE '%-_____-_____-_____-%'
		OR object || reason LIKE '%___-___-____%' OR (kind = 'failure' OR event = 'unlisted-route') AND object || reason LIKE '%/%'
		THEN '' ELSE object || ' ' || reason END) LIKE lower(?) ESCAPE '\'`

	selectKind = `SELECT ` + columns + ` FROM activity WHERE kind = ? AND` + newest
	// The first conditions of these select a partial index.
	selectEvent   = `SELECT ` + columns + ` FROM activity WHERE event <> 'participant.joined' AND event <> 'participant.left' AND event = ? AND` + newest
	selectOutcome = `SELECT ` + columns + ` FROM activity WHERE outcome <> 'done' AND outcome = ? AND` + newest
)

// One for each index.
var (
	rows   = Domain.Query(`SELECT ` + columns + ` FROM activity WHERE` + newest)
	rowsBy = Domain.Query(`SELECT ` + columns + ` FROM activity WHERE actor = ? AND (? = '' OR room = ?) AND` + newest)
	rowsOf = Domain.Query(selectKind)
	rowsIn = Domain.Query(`SELECT ` + columns + ` FROM activity WHERE room = ? AND` + newest)

	rowsWithEvent   = Domain.Query(selectEvent)
	rowsWithOutcome = Domain.Query(selectOutcome)
)

// Query says what is wanted. Fields left zero do not count.
type Query struct {
	Kind         Kind
	Actor, Room  string
	Since, Until time.Time
	Before       string // ID of a row: those that are older
	Limit        int    // most rows [100]

	Outcome               Outcome
	Event, Source, Object string

	Search    string // substring of the event, actor, source, object or reason
	HideReads bool   // leave out the list and get operations of the admin API, except those for a token
}

// ErrPlace is the error of a Query whose Before is no ID.
var ErrPlace = errors.New("activity: invalid entry ID")

// ID names a row, and says where those begin that are older.
func (r Row) ID() string { return strconv.FormatInt(store.Micros(r.At), 10) + "-" + r.id }

// Rows returns what was recorded, the newest first. All that was added before is among it.
func (l *Log) Rows(ctx context.Context, q Query) ([]Row, error) {
	at, id := int64(math.MaxInt64), ""
	if q.Before != "" {
		before, rest, ok := strings.Cut(q.Before, "-")
		micros, err := strconv.ParseInt(before, 10, 64)
		if !ok || err != nil {
			return nil, ErrPlace
		}
		at, id = micros, rest
	}
	if until := store.Micros(q.Until); !q.Until.IsZero() && until < at {
		at, id = until, ""
	}
	var since int64
	if !q.Since.IsZero() {
		since = store.Micros(q.Since)
	}
	if q.Limit == 0 {
		q.Limit = 100
	}
	if err := l.write(ctx); err != nil {
		return nil, err
	}
	which, args := rows, []any(nil)
	switch {
	case q.Actor != "":
		which, args = rowsBy, []any{q.Actor, q.Room, q.Room}
	case q.Room != "":
		which, args = rowsIn, []any{q.Room}
	case q.Event != "" && q.Event != "participant.joined" && q.Event != "participant.left":
		which, args = rowsWithEvent, []any{proper(q.Event)}
	case q.Outcome != "" && q.Outcome != Done:
		which, args = rowsWithOutcome, []any{string(q.Outcome)}
	case q.Kind != "":
		which, args = rowsOf, []any{string(q.Kind)}
	}
	args = append(args, since, at, id, string(q.Kind), string(q.Kind), proper(q.Event), string(q.Outcome), proper(q.Source), proper(q.Object),
		q.HideReads, q.Search == "", store.MatchSubstring(q.Search), q.Limit)
	var out []Row
	if err := l.cfg.Store.View(ctx, func(tx *store.Tx) (err error) {
		out, err = store.All(tx, which, args, scan)
		return err
	}); err != nil {
		return nil, fmt.Errorf("activity: %w", err)
	}
	return out, nil
}

func scan(from store.Row) (r Row, err error) {
	var at int64
	err = from.Scan(&at, &r.id, &r.Kind, &r.Event, &r.Outcome, &r.Reason, &r.Actor, &r.Source, &r.Room, &r.Object, &r.Times)
	r.At = store.Time(at)
	return r, err
}
