package store

import (
	"context"
	"errors"
	"slices"
	"strings"
)

// SQLiteDomains returns the names of the domains that have tables in an existing SQLite database.
func SQLiteDomains(ctx context.Context, file string) (domains []string, err error) {
	s, err := Inspect(ctx, Config{Database: file})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	return s.listSQLiteDomains(ctx)
}

// IsEmpty reports whether the first of Config.Domains has no tables. It creates none.
func (s *Store) IsEmpty(ctx context.Context) (bool, error) {
	list := s.listSQLiteDomains
	if Remote(s.cfg.Database) {
		list = s.PostgresDomains
	}
	domains, err := list(ctx)
	configured := s.cfg.Domains[1:] // after the store's own
	return err == nil && len(configured) > 0 && !slices.Contains(domains, configured[0].name), err
}

// ReadExistingVersions is [Store.Versions] for a database that must have tables. It leaves an empty one
// empty and fails, so that no backup of a lost database supersedes the good ones.
func (s *Store) ReadExistingVersions(ctx context.Context) (map[string]int64, error) {
	if empty, err := s.IsEmpty(ctx); err != nil {
		return nil, err
	} else if empty {
		return nil, errors.New("store: the database has no tables: if it was lost, restore a backup")
	}
	return s.Versions(ctx)
}

func (s *Store) listSQLiteDomains(ctx context.Context) (domains []string, err error) {
	var tables []string
	err = s.View(ctx, func(tx *Tx) (err error) {
		tables, err = All(tx, Query{text: `SELECT name FROM sqlite_master WHERE type = 'table'`}, nil, func(r Row) (name string, err error) {
			err = r.Scan(&name)
			return name, err
		})
		return err
	})
	for _, table := range tables {
		if domain, ok := strings.CutPrefix(table, versionsPrefix); ok {
			domains = append(domains, domain)
		}
	}
	return domains, err
}
