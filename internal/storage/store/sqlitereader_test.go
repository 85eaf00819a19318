package store

import (
	"database/sql"
	"errors"
	"path/filepath"
	"testing"
)

func TestReaderCompilesQueryOnce(t *testing.T) {
	s, err := Open(t.Context(), Config{Database: filepath.Join(t.TempDir(), "db")})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	// abs fails for the smallest integer.
	query, compiled := plain(`SELECT abs(?) UNION ALL SELECT 0`), map[*sql.Stmt]bool{}
	if err := s.View(t.Context(), func(tx *Tx) error {
		for want := range int64(10) {
			var got int64
			if err := tx.One(query, []any{int64(-1 << 63)}, &got); err == nil {
				return errors.New("the overflow is not reported")
			}
			// It leaves the second row unread.
			if err := Each(tx, query, []any{-want}, func(row Row) (bool, error) { return false, row.Scan(&got) }); err != nil {
				return err
			}
			if got != want {
				t.Errorf("got %d, want %d", got, want)
			}
			compiled[tx.on.(*sqliteReader).prepared[query.text]] = true
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	if len(compiled) != 1 || compiled[nil] {
		t.Fatalf("the statements are %v, want one", compiled)
	}
	for statement := range compiled {
		if _, err := statement.ExecContext(t.Context(), 1); err == nil || err.Error() != "sql: statement is closed" {
			t.Errorf("the statement after its transaction: %v, want it closed", err)
		}
	}
}
