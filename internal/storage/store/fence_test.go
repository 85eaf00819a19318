package store_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/sotto-edge/sotto/internal/storage/store/pgconfig"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestFenceCountsOnlyOwnPromotions(t *testing.T) {
	if testing.Short() {
		t.Skip("needs a server of its own")
	}
	storetest.Need(t)
	pg := must.Get(storetest.StartServer())(t)
	t.Cleanup(func() { _ = pg.Close() })
	down := &storetest.Server{Dir: t.TempDir()}
	execute := func(statements ...string) {
		for _, statement := range statements {
			must.Get(pg.Query(t.Context(), "postgres", statement))(t)
		}
	}
	const refused = -1
	expect := func(database string, want int) {
		t.Helper()
		conn, err := pgx.ConnectConfig(t.Context(), must.Get(pgconfig.Parse(pg.DSN(database, down), ""))(t).ConnConfig)
		got := refused
		if !errors.Is(err, pgconfig.ErrSuperseded) {
			must.Succeed(t, err)
			must.Succeed(t, conn.Close(t.Context()))
			got = pgconfig.GetAcceptedFence().Promotion
		}
		if got != want {
			t.Errorf("%s: promotion %d, want %d", database, got, want)
		}
	}
	inherit := func(database string) {
		for _, variable := range pgconfig.FormatApplianceEnv(database) {
			name, value, _ := strings.Cut(variable, "=")
			t.Setenv(name, value)
		}
	}
	execute("CREATE DATABASE core", "CREATE DATABASE kms", "CREATE DATABASE other",
		"COMMENT ON DATABASE core IS 'Sotto site promotion 1'", "COMMENT ON DATABASE other IS 'Sotto site promotion 9'")
	expect("other", 9)
	expect("core", 1)
	fence := pgconfig.GetAcceptedFence()
	expect("kms", 0)
	inherit("host=a.invalid,b.invalid dbname=other") // the same name on another server
	expect("kms", 0)
	inherit(pg.DSN("core", down))
	expect("kms", 1)
	execute("DROP DATABASE other")
	expect("core", 1)
	expect("kms", 1)

	execute("COMMENT ON DATABASE core IS NULL") // as on a former primary
	expect("core", refused)
	expect("kms", refused)
	inherit(pg.DSN("alias", down)) // as behind a pooler
	pgconfig.SetApplianceDatabase(pg.DSN("core", down))
	expect("kms", refused)
	pgconfig.SetApplianceDatabase("")
	t.Setenv(pgconfig.FenceVariable, fence.String())
	expect("kms", refused)

	execute("DROP DATABASE core", "CREATE DATABASE core") // as for a restore
	expect("core", 0)
}
