package storetest

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// A template is a database that has the tables of some domains, and no data.
type template struct {
	domains  []*store.Domain
	engine   Engine
	file     []byte // on SQLite
	database string // on PostgreSQL
}

var templates struct {
	sync.Mutex
	list []template
}

// Migrated returns the address of a new database that has the tables of the domains. It copies a
// template, because the migrations take longer than most tests.
func (e Engine) Migrated(t testing.TB, domains ...*store.Domain) string {
	t.Helper()
	templates.Lock()
	defer templates.Unlock()
	i := slices.IndexFunc(templates.list, func(known template) bool { return known.engine == e && slices.Equal(known.domains, domains) })
	if i < 0 {
		i, templates.list = len(templates.list), append(templates.list, e.createTemplate(t, domains))
	}
	if e == SQLite {
		path := e.Fresh(t)
		must.Succeed(t, os.WriteFile(path, templates.list[i].file, 0o600))
		return path
	}
	server, name := Shared(t), fmt.Sprintf("test_%d", shared.databases.Add(1))
	must.Succeed(t, Run("createdb", "-h", server.Dir, "-U", "postgres", "-T", templates.list[i].database, name))
	return server.DSN(name)
}

// Open opens a database from [Engine.Migrated] until the end of the test.
func (e Engine) Open(t testing.TB, domains ...*store.Domain) *store.Store {
	t.Helper()
	return Open(t, e.Migrated(t, domains...), domains...)
}

func (e Engine) createTemplate(t testing.TB, domains []*store.Domain) template {
	t.Helper()
	address, created := e.Fresh(t), template{domains: slices.Clone(domains), engine: e}
	must.Succeed(t, must.Get(store.Open(t.Context(), store.Config{Database: address, Domains: domains}))(t).Close())
	if e == SQLite {
		created.file = must.Get(os.ReadFile(address))(t)
	} else {
		_, created.database, _ = strings.Cut(address, "dbname=")
	}
	return created
}
