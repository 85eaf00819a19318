package lab

import (
	"flag"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// loggedLines is the number of lines of a process's output that a failed test logs.
const loggedLines = 120

// T is the part of testing.TB that this package uses.
type T interface {
	must.T
	Error(args ...any)
	Logf(format string, args ...any)
	Failed() bool
	Skip(args ...any)
	TempDir() string
}

// skipIfShort is suite.SkipIfShort, which this package cannot import.
func skipIfShort(t T) {
	t.Helper()
	if short := flag.Lookup("test.short"); short != nil && short.Value.String() == "true" {
		t.Skip("runs without -short")
	}
}

// Start launches a lab and closes it when the test ends. Config.Binary defaults to [Binary].
func Start(t T, cfg Config) *Lab {
	t.Helper()
	skipIfShort(t)
	if cfg.Binary == "" {
		cfg.Binary, cfg.unguarded = Binary(t), !cfg.Guard
	}
	l := must.Get(Launch(must.Context(t), cfg))(t)
	t.Cleanup(func() {
		if err := l.Close(); err != nil {
			t.Error(err)
		}
		for _, n := range l.Nodes {
			LogIfFailed(t, n.Name, n.Log())
		}
	})
	return l
}

// LogIfFailed logs the end of a log if the test has failed, or if SOTTO_LAB_LOGS is set.
func LogIfFailed(t T, name, log string) {
	if t.Failed() || os.Getenv("SOTTO_LAB_LOGS") != "" {
		lines := strings.Split(log, "\n")
		t.Logf("log of %s:\n%s", name, strings.Join(lines[max(0, len(lines)-loggedLines):], "\n"))
	}
}

// Binary returns the path of the sotto binary. The Makefile names it in SOTTO_BIN; without that
// variable, the first call builds it.
func Binary(t T) string {
	t.Helper()
	skipIfShort(t)
	if binary := os.Getenv("SOTTO_BIN"); binary != "" {
		return binary
	}
	return Program(t, "sotto")
}

// Program returns the path of sotto-edge or sotto-turn, which are beside SOTTO_BIN. Without that variable,
// the first call builds the program.
func Program(t T, name string) string {
	t.Helper()
	skipIfShort(t)
	if binary := os.Getenv("SOTTO_BIN"); binary != "" {
		return filepath.Join(filepath.Dir(binary), name)
	}
	build, _ := builds.LoadOrStore(name, sync.OnceValues(func() (string, error) { return buildProgram(name) }))
	return must.Get(build.(func() (string, error))())(t)
}

// startProgramReaper returns the reaper of what belongs to no lab: the results of buildProgram, and
// the processes of StartProcess if the program crashes. It runs when the program exits.
var startProgramReaper = sync.OnceValues(startReaper)

// builds has a function for each program, which builds it at the first call.
var builds sync.Map

func buildProgram(name string) (string, error) {
	r, err := startProgramReaper()
	if err != nil {
		return "", err
	}
	binary := filepath.Join(r.dir, name)
	build := exec.Command("go", "build", "-ldflags=-s -w", "-o", binary, "github.com/sotto-edge/sotto/cmd/"+name)
	if out, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("lab: build %s: %w\n%s", name, err, out)
	}
	return binary, nil
}

// TempDir returns a directory whose path is short enough for Unix sockets, and removes it when the
// test ends.
func TempDir(t T) string {
	t.Helper()
	dir := must.Get(os.MkdirTemp("", "sotto-"))(t)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return dir
}

// WriteFile writes a file that only its owner can read, and returns its path. A relative name is
// placed in a new temporary directory.
func WriteFile(t T, name, text string) string {
	t.Helper()
	if !filepath.IsAbs(name) {
		name = filepath.Join(t.TempDir(), name)
	}
	must.Succeed(t, os.WriteFile(name, []byte(text), 0o600))
	return name
}

// ReserveAddress returns a loopback address that is free for TCP and UDP, and that no other test
// gets before this one ends.
func ReserveAddress(t T) string {
	t.Helper()
	port, reservation, err := reservePort()
	must.Succeed(t, err)
	t.Cleanup(func() { _ = reservation.Close() })
	return netip.AddrPortFrom(loopback, port).String()
}
