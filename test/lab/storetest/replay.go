package storetest

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/internal/storage/store"
)

// ReplayMigration runs the Down part of a migration file and then its Up part, which so upgrades the
// rows that the test has written.
func ReplayMigration(t testing.TB, s *store.Store, file string) {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	up, down, _ := strings.Cut(string(text), "-- +goose Down")
	statements := strings.Split(regexp.MustCompile("--.*").ReplaceAllString(down+up, ""), ";")
	for _, statement := range statements[:len(statements)-1] {
		if err := s.Update(t.Context(), func(tx *store.Tx) error {
			_, err := tx.Exec(store.NewDomain("replay", nil).Query(statement))
			return err
		}); err != nil {
			t.Fatalf("%s: %v", statement, err)
		}
	}
}
