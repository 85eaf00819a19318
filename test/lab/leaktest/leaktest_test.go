package leaktest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// recorder runs a cleanup at once, and keeps its errors.
type recorder struct {
	testing.TB
	errors string
}

func (r *recorder) Cleanup(f func()) { f() }

func (r *recorder) Error(args ...any) { r.errors += fmt.Sprint(args...) }

func waitForever() { <-make(chan int) }

func TestOnlyLeakedGoroutinesAreReported(t *testing.T) {
	go func() { <-t.Context().Done() }()
	go waitForever()
	r := &recorder{TB: t}
	must.WaitFor(t, "a report", func() bool {
		CheckAtEnd(r)
		return r.errors != ""
	})
	if !strings.Contains(r.errors, "waitForever") || strings.Contains(r.errors, t.Name()+".func1") {
		t.Errorf("want only the stack of waitForever:\n%s", r.errors)
	}
}
