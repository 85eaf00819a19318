package lossmarker

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// CheckInterval is how often a running process calls [Marker.Check] on PostgreSQL.
const CheckInterval = 15 * time.Second

// UnfinishedMove is a domain without migrations. Its table of versions is in a PostgreSQL database from the
// start of a move from SQLite or of a restore until its end, and no process starts on the database meanwhile.
const UnfinishedMove = "unfinished_move"

const (
	// creationRow holds the time at which a process found the database empty. Backups include it, so a
	// restored database is not newer than the original.
	creationRow    = "database/created"
	maxMarkerBytes = 1 << 10
)

// origin is the content of a PostgreSQL marker. A marker from Write is empty, and matches any database.
type origin struct {
	// URL is a hash, too short to confirm a guessed password. A change of the URL is no loss.
	URL     string `json:"url"`
	Created int64  `json:"created"` // in microseconds; 0: the database has no creationRow
}

// NewEmptyDatabaseError returns the error of an emptied PostgreSQL database. It names the marker, if that exists,
// and other files that show an earlier use.
func (m Marker) NewEmptyDatabaseError(files ...string) error {
	if m.exists() {
		files = append([]string{m.locate(true)}, files...)
	}
	return newLossError("the PostgreSQL database is empty, but this node has used one before: correct its URL", strings.Join(files, ", "))
}

func (m Marker) hashURL() string { return fmt.Sprintf("%.2x", sha256.Sum256([]byte(m.Store.Database))) }

// Defer is [store.Defer] for a process that has run on this PostgreSQL URL before. It returns nil for any
// other, whose URL may be wrong, and whose files may not belong to the database.
func (m Marker) Defer(ctx context.Context, log *slog.Logger) *store.Deferral {
	if !m.usesPostgres() || m.readOrigin().URL != m.hashURL() {
		return nil
	}
	return store.Defer(ctx, m.Store.Database, log)
}

func (m Marker) inspectPostgres(ctx context.Context) (current origin, empty bool, err error) {
	db, err := store.Inspect(ctx, m.Store)
	if err != nil {
		return current, false, err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	if domains, err := db.PostgresDomains(ctx); err != nil {
		return current, false, err
	} else if slices.Contains(domains, UnfinishedMove) {
		return current, false, fmt.Errorf("%w: a move to PostgreSQL or a restore has not finished: on the node that began it, "+
			"run `sotto migrate` again or repeat the restore, or name another database", ErrLost)
	}
	current.URL = m.hashURL()
	if empty, err = db.IsEmpty(ctx); err != nil || empty {
		return current, empty, err
	}
	_, err = sharedstate.Inspect(ctx, db, creationRow, &current.Created)
	return current, false, err
}

func (m Marker) readOrigin() (recorded origin) {
	text, err := atomicfile.Read(m.locate(true), maxMarkerBytes)
	if err != nil || json.Unmarshal(text, &recorded) != nil {
		return origin{}
	}
	return recorded
}

// isIntact reports whether the open store shows the database that the marker names. A failure proves no
// loss, and that store may refuse to use a lost database, so a new connection then decides.
func (m Marker) isIntact(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	if empty, err := m.Running.IsEmpty(ctx); err != nil || empty {
		return false
	}
	var created int64
	err := m.Running.Poll(ctx, func(tx *store.Tx) error {
		_, err := sharedstate.Get(tx, creationRow, time.Time{}, &created)
		return err
	})
	return err == nil && created == m.readOrigin().Created
}

func (m Marker) checkPostgres(ctx context.Context) error {
	if m.Running != nil && m.isIntact(ctx) {
		return nil
	}
	current, empty, err := m.inspectPostgres(ctx)
	switch recorded := m.readOrigin(); {
	case err != nil:
		return err
	case empty:
		return m.NewEmptyDatabaseError()
	case current.URL == recorded.URL && current.Created > recorded.Created:
		return newLossError("another node has replaced the PostgreSQL database with an empty one: put the original back", m.locate(true))
	}
	return nil
}

// checkMigrated refuses the first start on PostgreSQL beside an SQLite database. A database with tables is
// new too if the last start was on SQLite. Only a version that keeps the position proves that, because
// earlier ones leave the marker of SQLite in place.
func (m Marker) checkMigrated(ctx context.Context) error {
	if info, err := os.Stat(m.SQLite); err != nil || info.Size() == 0 {
		return nil
	}
	wasOnSQLite := fileExists(m.locate(false)) && fileExists(m.locatePosition())
	if _, empty, err := m.inspectPostgres(ctx); err != nil || !empty && !wasOnSQLite {
		return err
	}
	return fmt.Errorf("%w: %s was never moved to PostgreSQL: stop this node and run `sotto migrate`, which needs an empty database; "+
		"if `sotto setup cluster` was interrupted, repeat that instead; to start without its data, delete that file", ErrLost, m.SQLite)
}

// dateEmptyDatabase writes creationRow before the process's tables, so that another node finds the database
// either empty or newer than its own. It returns the origin to record.
func (m Marker) dateEmptyDatabase(ctx context.Context) (current origin, err error) {
	current, empty, err := m.inspectPostgres(ctx)
	if err != nil || !empty {
		return current, err
	}
	db, err := store.Open(ctx, store.Config{Database: m.Store.Database, Domains: []*store.Domain{sharedstate.Domain}, Connections: 2})
	if err != nil {
		return current, err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	err = db.Update(ctx, func(tx *store.Tx) error {
		if _, err := sharedstate.Add(tx, creationRow, store.Micros(time.Now()), time.Time{}); err != nil {
			return err
		}
		_, err := sharedstate.Get(tx, creationRow, time.Time{}, &current.Created)
		return err
	})
	return current, err
}

func (m Marker) recordOrigin(current origin) error {
	if m.readOrigin() == current {
		return nil
	}
	text, err := json.Marshal(current)
	if err != nil {
		return err
	}
	return errors.Join(removeIfPresent(m.locate(false)), atomicfile.Put(m.locate(true), append(text, '\n'), 0o600))
}
