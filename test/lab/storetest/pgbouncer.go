package storetest

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/test/lab/suite"
)

// PgBouncer starts PgBouncer in transaction mode in front of the shared server, and returns a
// function that creates a database and returns its URL through the pooler. Consecutive transactions
// get different server connections. The test is skipped if PgBouncer is not installed.
func PgBouncer(t testing.TB) (fresh func() string) {
	t.Helper()
	Need(t)
	program := suite.RequireTool(t, "pgbouncer")
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address := listener.Addr().(*net.TCPAddr)
	_ = listener.Close()            // it only reserved the port
	cmd, err := Command("postgres") // for its user: PgBouncer refuses root too
	if err != nil {
		t.Fatal(err)
	}
	dir := Shared(t).Dir
	file := filepath.Join(dir, fmt.Sprintf("pgbouncer-%d.ini", address.Port))
	if err := os.WriteFile(file, fmt.Appendf(nil, `[databases]
* = host=%s user=postgres
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = %d
unix_socket_dir =
auth_type = any
pool_mode = transaction
default_pool_size = 6
server_round_robin = 1
`, dir, address.Port), 0o644); err != nil {
		t.Fatal(err)
	}
	cmd.Path, cmd.Args = program, []string{program, "-q", file}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	for deadline := time.Now().Add(time.Minute); ; <-time.After(10 * time.Millisecond) {
		if conn, err := net.Dial("tcp", address.String()); err == nil {
			_ = conn.Close()
			break
		} else if time.Now().After(deadline) {
			t.Fatalf("PgBouncer did not start: %v", err)
		}
	}
	return func() string {
		_, name, _ := strings.Cut(Postgres.Fresh(t), "dbname=")
		return fmt.Sprintf("postgres://postgres@%s/%s?sslmode=disable", address, name)
	}
}
