package identity_test

import (
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/sotto-edge/sotto/feature/identity"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// templates holds one migrated, empty database for each engine.
var templates struct {
	sync.Mutex
	sqlite   []byte // content of the file
	postgres string // name
	copies   int
}

// newDatabase returns the address of a migrated, empty database. It copies a template, because the
// migrations take longer than most tests. TestQueries and TestKilledAmidWrites run them themselves.
func newDatabase(t *testing.T, e storetest.Engine) string {
	t.Helper()
	templates.Lock()
	defer templates.Unlock()
	if e == storetest.SQLite {
		var err error
		if templates.sqlite == nil {
			if templates.sqlite, err = os.ReadFile(migrateDatabase(t, e)); err != nil {
				t.Fatal(err)
			}
		}
		path := e.Fresh(t)
		if err := os.WriteFile(path, templates.sqlite, 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	if templates.postgres == "" {
		_, templates.postgres, _ = strings.Cut(migrateDatabase(t, e), "dbname=")
	}
	templates.copies++
	server, name := storetest.Shared(t), fmt.Sprintf("copy_%d", templates.copies)
	if err := storetest.Run("createdb", "-h", server.Dir, "-U", "postgres", "-T", templates.postgres, name); err != nil {
		t.Fatal(err)
	}
	return server.DSN(name)
}

// migrateDatabase returns the address of a new database that has all tables and is closed.
func migrateDatabase(t *testing.T, e storetest.Engine) string {
	t.Helper()
	database := e.Fresh(t)
	s, err := store.Open(t.Context(), store.Config{Database: database, Domains: []*store.Domain{identity.Domain, sharedstate.Domain}})
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	return database
}
