package sharedstate

import (
	"strings"

	"github.com/sotto-edge/sotto/internal/storage/store"
)

var selectNames = Domain.Query(`SELECT name FROM shared_value WHERE expires = 0 AND substr(name, 1, ?) = ?`)

// ListPermanent returns the names with an ASCII prefix whose values never expire, without the prefix.
func ListPermanent(tx *store.Tx, prefix string) ([]string, error) {
	return store.All(tx, selectNames, []any{int64(len(prefix)), prefix}, func(row store.Row) (name string, err error) {
		err = row.Scan(&name)
		return strings.TrimPrefix(name, prefix), err
	})
}
