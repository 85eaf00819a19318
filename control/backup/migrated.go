package backup

import (
	"fmt"
	"maps"
	"slices"

	"github.com/sotto-edge/sotto/internal/storage/store"
)

// selectVersions returns the schema versions to load the backup into, and whether they hold all of it.
func (m Manifest) selectVersions(cfg store.Config) (versions map[string]int64, whole bool) {
	versions = map[string]int64{}
	maps.Copy(versions, m.Versions)
	for domain, version := range m.Migrated {
		if !cfg.SupportsVersion(domain, version) {
			return m.Versions, false
		}
		versions[domain] = version
	}
	return versions, true
}

// projectRows passes on only the tables and columns of a schema, and adds those rows to digests.
func projectRows(schema store.Schema, digests map[string]Digest, put func(store.Table, []any) error) func(store.Table, []any) error {
	return func(t store.Table, values []any) error {
		known := store.Table{Name: t.Name, Columns: schema[t.Name]}
		if known.Columns == nil {
			return nil
		}
		row := make([]any, len(known.Columns))
		for i, column := range known.Columns {
			at := slices.Index(t.Columns, column)
			if at < 0 {
				return fmt.Errorf("%w: it has removed the column %s.%s, so restore with that version", store.ErrNewer, t.Name, column)
			}
			row[i] = values[at]
		}
		line, err := encodeRow(row)
		if err != nil {
			return err
		}
		digests[t.Name] = digests[t.Name].with(known, line)
		return put(known, row)
	}
}
