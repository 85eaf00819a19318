package storetest

import (
	"os/exec"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/pgserver"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// Server is a PostgreSQL server that belongs to a test.
type Server = pgserver.Server

// StartServer starts a new server, with settings as in postgresql.conf.
func StartServer(settings ...string) (*Server, error) { return pgserver.StartServer(settings...) }

// Command returns a program of PostgreSQL, to be run as the server's user.
func Command(program string, args ...string) (*exec.Cmd, error) {
	return pgserver.Command(program, args...)
}

// Run runs a program of PostgreSQL to its end.
func Run(program string, args ...string) error { return pgserver.Run(program, args...) }

// Pair starts a server and one that follows it, without which nothing is acknowledged. The first one is for the test to kill.
func Pair(t testing.TB) (primary, standby *Server) {
	t.Helper()
	Need(t)
	primary, err := StartServer()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = primary.Close() }) // killed by then
	if standby, err = primary.Standby("second"); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := standby.Close(); err != nil {
			t.Error(err)
		}
	})
	// After the copy was made: the standby will wait for nobody.
	for _, q := range []string{"ALTER SYSTEM SET synchronous_standby_names = 'ANY 1 (second)'", "SELECT pg_reload_conf()"} {
		if _, err := primary.Query(t.Context(), "postgres", q); err != nil {
			t.Fatal(err)
		}
	}
	return primary, standby
}

// Need skips the test under -short, and otherwise calls suite.Missing unless PostgreSQL is installed.
func Need(t testing.TB) {
	t.Helper()
	suite.SkipIfShort(t)
	if err := pgserver.Installed(); err != nil {
		suite.Missing(t, "PostgreSQL", "run scripts/deps.sh")
	}
}
