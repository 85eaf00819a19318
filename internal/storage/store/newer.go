package store

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/pressly/goose/v3"
)

// Schema has the columns of each table, in their order.
type Schema map[string][]string

func readSchema(tx *Tx, tables []string) (Schema, error) {
	schema := Schema{}
	for _, name := range tables {
		rows, err := tx.on.query(tx.ctx, plain(`SELECT * FROM `+quote(name)+` LIMIT 0`), nil)
		if err != nil {
			return nil, err
		}
		schema[name], err = rows.Columns()
		if err := errors.Join(err, rows.Close()); err != nil {
			return nil, err
		}
	}
	return schema, nil
}

// SupportsVersion reports whether this program has the migrations of a domain up to a version.
func (c Config) SupportsVersion(domain string, version int64) bool {
	return version == 0 || slices.ContainsFunc(append([]*Domain{own}, c.Domains...), func(d *Domain) bool {
		return d.name == domain && version <= d.findLastVersion()
	})
}

func (d *Domain) findLastVersion() (last int64) {
	files, _ := fs.Glob(d.migrations, "*.sql") // the pattern is valid
	for _, file := range files {
		version, _ := goose.NumericComponent(file) // 0 for a file that is no migration
		last = max(last, version)
	}
	return last
}

// ReadNewerVersions returns the versions of the domains that a later program has migrated or added.
// The result is nil if there are none.
func (s *Store) ReadNewerVersions(ctx context.Context) (newer map[string]int64, err error) {
	listTables := Query{text: `SELECT name FROM sqlite_master WHERE type = 'table'`, numbered: postgresTables.numbered}
	err = s.View(ctx, func(tx *Tx) error {
		tables, err := All(tx, listTables, nil, func(r Row) (name string, err error) {
			err = r.Scan(&name)
			return name, err
		})
		newer = map[string]int64{}
		for _, table := range tables {
			domain, ok := strings.CutPrefix(table, versionsPrefix)
			if !ok {
				continue
			}
			var version int64
			if err := tx.One(plain(`SELECT coalesce(max(version_id), 0) FROM `+quote(table)), nil, &version); err != nil {
				return fmt.Errorf("store: read schema version of %s: %w", domain, err)
			}
			if !s.cfg.SupportsVersion(domain, version) {
				newer[domain] = version
			}
		}
		return err
	})
	if len(newer) == 0 {
		return nil, err
	}
	return newer, err
}
