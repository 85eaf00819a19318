// Package must ends a test when a step fails or a condition does not become true.
//
// It imports only the standard library, so that the tests of any package can use it. It does not
// import testing, because the benchmarks in the sotto binary use [Poll].
package must

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// Timeout bounds every wait. It detects a hang, and is generous because the machine may be loaded.
const Timeout = 2 * time.Minute

// The interval of Poll grows with the time that it has waited. With a quick check, it stays between these limits.
const (
	minInterval = 2 * time.Millisecond
	maxInterval = 25 * time.Millisecond
)

// T is the part of testing.TB that this package uses.
type T interface {
	Helper()
	Fatal(args ...any)
	Cleanup(func())
	Context() context.Context
}

// Succeed ends the test if any of the errors is not nil.
func Succeed(t T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// Get returns the result of a call, or ends the test with its error: must.Get(os.Open(name))(t).
func Get[V any](value V, err error) func(T) V {
	return func(t T) V {
		t.Helper()
		Succeed(t, err)
		return value
	}
}

// GetOrPanic is Get for code that has no test at hand.
func GetOrPanic[V any](value V, err error) V {
	if err != nil {
		panic(err)
	}
	return value
}

// Context returns a context for all steps of a test. It ends after twice Timeout, or with the test.
func Context(t T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), 2*Timeout)
	t.Cleanup(cancel)
	return ctx
}

// WaitFor calls done until it reports true, and ends the test after Timeout.
func WaitFor(t T, what string, done func() bool) {
	t.Helper()
	pending := errors.New("still waiting for " + what)
	Eventually(t, func() error {
		if !done() {
			return pending
		}
		return nil
	})
}

// Eventually calls check until it returns nil, and ends the test with its last error after Timeout.
// It also works in a cleanup function, where the test's context has ended.
func Eventually(t T, check func() error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), Timeout)
	defer cancel()
	Succeed(t, Poll(ctx, check))
}

// Poll calls check until it returns nil. If the context ends first, the error includes the last
// result of check.
func Poll(ctx context.Context, check func() error) error {
	var last error
	for start := time.Now(); ; {
		began := time.Now()
		err := check()
		if err == nil {
			return nil
		}
		if last == nil || ctx.Err() == nil { // an attempt that the context interrupted says nothing
			last = err
		}
		waited := time.Since(start)
		// A costly check, such as a command, must not starve the server of CPU time.
		rest := min(3*time.Since(began), waited/8, time.Second)
		select {
		case <-time.After(max(min(waited/32, maxInterval), minInterval, rest)):
		case <-ctx.Done():
			return fmt.Errorf("%w: %w", context.Cause(ctx), last)
		}
	}
}
