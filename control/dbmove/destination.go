package dbmove

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/storage/store/lossmarker"
	"github.com/sotto-edge/sotto/internal/storage/store/pgconfig"
)

// unfinishedTable is created only in a database without tables, so all others beside it are a partial copy.
// It has the prefix and the column of the tables of versions, which the store neither loads nor compares.
const unfinishedTable = "schema_" + lossmarker.UnfinishedMove

// CheckVacant returns an error if the store cannot use a database, and [ErrNotEmpty] if that has other
// tables than those of an unfinished copy.
func CheckVacant(ctx context.Context, cfg store.Config) error {
	db, err := store.Inspect(ctx, cfg)
	if err != nil {
		return err
	}
	if err := db.Close(); err != nil {
		return err
	}
	return runTransaction(ctx, cfg.Database, func(tx pgx.Tx) error {
		_, err := listPartialCopy(ctx, tx)
		return err
	})
}

// BeginCopy marks a database as unfinished, and drops what an earlier attempt has left in it.
func BeginCopy(ctx context.Context, url string) error {
	return runTransaction(ctx, url, func(tx pgx.Tx) error {
		tables, err := listPartialCopy(ctx, tx)
		if err != nil {
			return err
		}
		if len(tables) > 0 { // includes unfinishedTable, so this fails if another process has just finished
			if _, err := tx.Exec(ctx, "DROP TABLE "+strings.Join(tables, ", ")); err != nil {
				return fmt.Errorf("drop the partial copy: %w", err)
			}
		}
		_, err = tx.Exec(ctx, "CREATE TABLE "+unfinishedTable+" (version_id BIGINT PRIMARY KEY)")
		return err
	})
}

// FinishCopy lets servers start on a database. It may be repeated.
func FinishCopy(ctx context.Context, url string) error {
	return runTransaction(ctx, url, func(tx pgx.Tx) error {
		_, err := tx.Exec(ctx, "DROP TABLE IF EXISTS "+unfinishedTable)
		return err
	})
}

// listPartialCopy returns the tables of an unfinished move as SQL identifiers, or [ErrNotEmpty].
func listPartialCopy(ctx context.Context, tx pgx.Tx) ([]string, error) {
	rows, err := tx.Query(ctx, `SELECT quote_ident(relname) FROM pg_class WHERE relkind = 'r' AND relnamespace = current_schema()::regnamespace`)
	if err != nil {
		return nil, err
	}
	tables, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err == nil && len(tables) > 0 && !slices.Contains(tables, unfinishedTable) {
		return nil, ErrNotEmpty
	}
	return tables, err
}

func runTransaction(ctx context.Context, url string, work func(pgx.Tx) error) error {
	cfg, err := pgconfig.Parse(url, "sotto migrate")
	if err != nil {
		return err
	}
	cfg.DefaultQueryExecMode = pgx.QueryExecModeSimpleProtocol // works through a pooler
	conn, err := pgx.ConnectConfig(ctx, cfg.ConnConfig)
	if err != nil {
		return err
	}
	return errors.Join(pgx.BeginFunc(ctx, conn, work), conn.Close(ctx))
}
