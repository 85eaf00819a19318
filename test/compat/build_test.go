package compat

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/sotto-edge/sotto/test/archtest"
	"github.com/sotto-edge/sotto/test/lab/compatlist"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

var tree = flag.String("tree", "../..", "source `directory` to test")

// scratch holds what the tests build. It is removed at the end.
var scratch string

func TestMain(m *testing.M) {
	flag.Parse()
	var err error
	if *tree, err = filepath.Abs(*tree); err == nil {
		scratch, err = os.MkdirTemp("", "sotto-compat-")
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	defer os.RemoveAll(scratch)
	if m.Run(); *compatlist.Update {
		if _, err := command(*tree, "go", "test", "./cmd/sotto", "-run", "^TestReleasedCommandLine$", "-update"); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.RemoveAll(scratch)
			os.Exit(1)
		}
	}
}

// shared returns a function that computes a value once for all tests.
func shared[T any](compute func() (T, error)) func(*testing.T) T {
	once := sync.OnceValues(compute)
	return func(t *testing.T) T {
		t.Helper()
		suite.SkipIfShort(t)
		v, err := once()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

var sources = shared(func() ([]*archtest.File, error) { return archtest.Load(os.DirFS(*tree)) })

// currentBinary returns the path of the binary under test.
func currentBinary(t *testing.T) string {
	t.Helper()
	sources(t) // the test cache tracks the files that the test reads, but not those that a child reads
	return buildCurrent(t)
}

var buildCurrent = shared(func() (string, error) {
	if binary := os.Getenv("SOTTO_BIN"); binary != "" {
		return binary, nil
	}
	binary := filepath.Join(scratch, "sotto")
	return binary, buildProgram(*tree, "./cmd/sotto", binary)
})

// command runs a program in dir and returns its standard output. Go commands inherit GOFLAGS, so
// that they share the build cache of the tests.
func command(dir, program string, args ...string) (string, error) {
	c := exec.Command(program, args...)
	c.Dir = dir
	c.Env = append(os.Environ(), "CGO_ENABLED=0")
	var stderr bytes.Buffer
	c.Stderr = &stderr
	out, err := c.Output()
	if err != nil {
		return "", fmt.Errorf("%s %s: %w\n%s%s", filepath.Base(program), strings.Join(args, " "), err, out, &stderr)
	}
	return string(out), nil
}

// run is command for a program that must succeed.
func run(t *testing.T, program string, args ...string) string {
	t.Helper()
	out, err := command("", program, args...)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func readFile(t *testing.T, elem ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(elem...))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func writeFile(t *testing.T, file, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

func glob(elem ...string) []string {
	names, _ := filepath.Glob(filepath.Join(elem...)) // the patterns are valid
	return names
}

func globOne(t *testing.T, elem ...string) string {
	t.Helper()
	names := glob(elem...)
	if len(names) != 1 {
		t.Fatalf("%s matches %q, want one file", filepath.Join(elem...), names)
	}
	return names[0]
}

func encodeJSON(t *testing.T, v any) string {
	t.Helper()
	return string(must.Get(json.MarshalIndent(v, "", " "))(t))
}

func decodeJSON[T any](t *testing.T, text string) (v T) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &v); err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	return v
}
