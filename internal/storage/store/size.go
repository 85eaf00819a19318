package store

import "context"

// selectSize differs between the engines, so no Domain can declare it.
var selectSize = Query{
	text:     `SELECT page_count * page_size FROM pragma_page_count(), pragma_page_size()`,
	numbered: `SELECT pg_database_size(current_database())`,
}

// ReadSize returns the size of the database in bytes, without its write-ahead log.
func ReadSize(ctx context.Context, m *Monitor) (size int64, err error) {
	err = m.View(ctx, func(tx *Tx) error { return tx.One(selectSize, nil, &size) })
	return size, err
}

var selectTableSizes = Query{
	text:     `SELECT m.tbl_name, sum(d.pgsize) FROM dbstat d JOIN sqlite_master m ON m.name = d.name WHERE d.aggregate = TRUE GROUP BY m.tbl_name`,
	numbered: `SELECT relname, coalesce(pg_total_relation_size(oid), 0) FROM pg_class WHERE relkind = 'r' AND pg_table_is_visible(oid)`,
}

// ReadTableSizes returns the bytes of each table with its indexes. On SQLite, it reads every page.
func (tx *Tx) ReadTableSizes() (map[string]int64, error) {
	sizes := map[string]int64{}
	return sizes, Each(tx, selectTableSizes, nil, func(row Row) (bool, error) {
		var table string
		var bytes int64
		err := row.Scan(&table, &bytes)
		sizes[table] = bytes
		return true, err
	})
}
