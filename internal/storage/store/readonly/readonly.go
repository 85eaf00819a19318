// Package readonly reads which schemas a database has, and changes none of its data. Opening it through
// package store would move the write-ahead log of a killed process into the database.
package readonly

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/internal/storage/store"
)

// ListSchemas returns the domains that have applied a migration. A missing SQLite file has none.
func ListSchemas(ctx context.Context, database string) ([]string, error) {
	if !store.Remote(database) {
		return listSQLiteSchemas(ctx, database)
	}
	db, err := store.Inspect(ctx, store.Config{Database: database, Connections: 1})
	if err != nil {
		return nil, err
	}
	versions, err := db.ReadNewerVersions(ctx) // without Config.Domains, every version is newer
	return slices.Collect(maps.Keys(versions)), errors.Join(err, db.Close())
}

// logHeaderBytes is the size of a write-ahead log without frames.
const logHeaderBytes = 32

func listSQLiteSchemas(ctx context.Context, file string) (schemas []string, err error) {
	if !exists(file) {
		return nil, nil
	}
	if file, err = filepath.Abs(file); err != nil {
		return nil, err
	}
	// Without these options, a reader creates the log and its index, or rebuilds the index in place.
	// With readonly_shm, SQLite never accepts a log that has only its header.
	if log, err := os.Stat(file + "-wal"); err != nil || log.Size() <= logHeaderBytes {
		return readSQLiteSchemas(ctx, file, "&immutable=1")
	}
	if exists(file + "-shm") {
		if schemas, err = readSQLiteSchemas(ctx, file, "&readonly_shm=1"); err == nil {
			return schemas, nil
		}
	}
	// Whatever the server can recover from must not stop it here. This changes only the index, which holds no data.
	return readSQLiteSchemas(ctx, file, "")
}

func readSQLiteSchemas(ctx context.Context, file, options string) (schemas []string, err error) {
	options = "mode=ro&_pragma=busy_timeout(5000)" + options
	db, err := sql.Open("sqlite", (&url.URL{Scheme: "file", Path: file, RawQuery: options}).String())
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	var tables string
	if err := db.QueryRowContext(ctx, `SELECT coalesce(group_concat(name, ' '), '') FROM sqlite_master
		WHERE type = 'table' AND name GLOB 'schema_*' AND name NOT GLOB '*[^a-z0-9_]*'`).Scan(&tables); err != nil {
		return nil, err
	}
	for table := range strings.FieldsSeq(tables) {
		var version int64
		if err := db.QueryRowContext(ctx, `SELECT coalesce(max(version_id), 0) FROM `+table).Scan(&version); err != nil {
			return nil, fmt.Errorf("%s: %w", table, err)
		}
		if version > 0 { // a backup leaves version 0 for each domain that the database lacks
			schemas = append(schemas, strings.TrimPrefix(table, "schema_"))
		}
	}
	return schemas, nil
}

func exists(file string) bool {
	_, err := os.Stat(file)
	return err == nil
}
