package store

import (
	"context"
	"strings"
)

var postgresTables = plain(`SELECT relname FROM pg_class WHERE relkind = 'r' AND relnamespace = current_schema()::regnamespace ORDER BY relname`)

// PostgresDomains returns the names of the domains that have tables in a PostgreSQL database. Unlike
// Versions, it creates nothing.
func (s *Store) PostgresDomains(ctx context.Context) (domains []string, err error) {
	var tables []string
	err = s.Poll(ctx, func(tx *Tx) (err error) {
		tables, err = All(tx, postgresTables, nil, func(r Row) (name string, err error) {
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
