package store

import (
	"errors"
	"path/filepath"
	"testing"
)

func TestFullSQLiteIsUnavailable(t *testing.T) {
	s, err := Open(t.Context(), Config{Database: filepath.Join(t.TempDir(), "db")})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	err = s.Update(t.Context(), func(tx *Tx) error {
		if err := tx.One(plain(`PRAGMA max_page_count = 1`), nil, new(int64)); err != nil { // which means the present size
			return err
		}
		_, err := tx.Exec(keepKey, "scope", "key", []byte{}, make([]byte, 1<<20), 0)
		return err
	})
	if !errors.Is(err, ErrUnavailable) {
		t.Errorf("a write to a full database: %v", err)
	}
}
