package store

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"time"

	"github.com/pressly/goose/v3"
	"github.com/pressly/goose/v3/lock"

	"github.com/sotto-edge/sotto/internal/system/run"
)

// migrate brings the tables of every domain up to date. None is touched when one of them is newer than
// this program, except under [PermitNewerSchemas].
func (s *Store) migrate(ctx context.Context) error {
	providers := make([]*goose.Provider, len(s.cfg.Domains))
	for i, d := range s.cfg.Domains {
		p, err := s.provider(d)
		if err != nil {
			return err
		}
		has, knows, err := p.GetVersions(ctx)
		if err != nil {
			return fmt.Errorf("store: read schema version of %s: %w", d.name, err)
		}
		if has <= knows {
			providers[i] = p
		} else if !isNewerSchemaPermitted() {
			return fmt.Errorf("%w: schema %s has version %d, this binary supports up to %d: run the version that wrote it, or restore a backup from before the upgrade", ErrNewer, d.name, has, knows)
		}
	}
	for i, p := range providers {
		if p == nil {
			continue
		}
		if err := s.applyMigrations(ctx, p); err != nil {
			return fmt.Errorf("store: migrate %s: %w", s.cfg.Domains[i].name, err)
		}
	}
	if e, ok := s.engine.(*sqliteEngine); ok {
		e.writer.SetMaxIdleConns(0) // closes the migrations' connection; the writer holds its own
	}
	return nil
}

// applyMigrations tries again while a table is in use, as by a backup. The other nodes use the table between
// the attempts.
func (s *Store) applyMigrations(ctx context.Context, p *goose.Provider) error {
	const pause, patience = 3 * time.Second, time.Hour
	for deadline := time.Now().Add(patience); ; {
		_, err := p.Up(ctx)
		if err == nil || s.engine.verdict(err) != blocked || time.Now().After(deadline) || !run.Sleep(ctx, pause) {
			return err
		}
	}
}

func (s *Store) provider(d *Domain) (*goose.Provider, error) {
	db, dialect := s.migrationDB()
	options := []goose.ProviderOption{goose.WithTableName(d.versions()), goose.WithDisableGlobalRegistry(true)}
	if e, ok := s.engine.(*postgresEngine); ok && e.connector.pooled { // another node may start at the same time
		options = append(options, goose.WithSessionLocker(&transactionLocker{cfg: e.connector.cfg.ConnConfig}))
	} else if ok {
		l, err := lock.NewPostgresSessionLocker()
		if err != nil {
			return nil, fmt.Errorf("store: migrate %s: %w", d.name, err)
		}
		options = append(options, goose.WithSessionLocker(l))
	}
	p, err := goose.NewProvider(dialect, db, d.migrations, options...)
	if err != nil {
		return nil, fmt.Errorf("store: migrations of %s: %w", d.name, err)
	}
	return p, nil
}

func (s *Store) migrationDB() (*sql.DB, goose.Dialect) {
	switch e := s.engine.(type) {
	case *sqliteEngine:
		return e.writer, goose.DialectSQLite3
	case *postgresEngine:
		return e.db, goose.DialectPostgres
	}
	panic("store: engine has no migrations")
}

// Check prepares every query of every domain, and says which of them this engine does not take.
func (s *Store) Check(ctx context.Context) error {
	db, dialect := s.migrationDB()
	var errs []error
	for _, d := range s.cfg.Domains {
		for _, q := range d.queries {
			text := q.text
			if dialect == goose.DialectPostgres {
				text = q.numbered
			}
			stmt, err := db.PrepareContext(ctx, text)
			if err != nil {
				errs = append(errs, fmt.Errorf("store: %s: %q: %w", d.name, q.text, err))
				continue
			}
			errs = append(errs, stmt.Close())
		}
	}
	return errors.Join(errs...)
}
