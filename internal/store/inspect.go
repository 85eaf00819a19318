package store

import (
	"context"
	"errors"
	"strings"
)

// SQLiteDomains returns the names of the domains that have tables in an existing SQLite database.
func SQLiteDomains(ctx context.Context, file string) (domains []string, err error) {
	s, err := Inspect(ctx, Config{Database: file})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	var tables []string
	err = s.engine.transact(ctx, &attempt{kind: readTx}, func(tx *Tx) (err error) {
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
