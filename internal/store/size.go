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
