// Package leaktest finds goroutines that wait for a channel or a lock that no other goroutine can reach.
package leaktest

import (
	"runtime/pprof"
	"strings"
	"testing"
)

// CheckAtEnd fails a test if its process has leaked goroutines when the test ends. Call it first, so that
// it runs after the test's other cleanups.
func CheckAtEnd(t testing.TB) {
	t.Cleanup(func() {
		var stacks strings.Builder
		profile := pprof.Lookup("goroutineleak")
		if err := profile.WriteTo(&stacks, 1); err != nil { // this runs the detection, whose result Count returns
			t.Error(err)
		} else if profile.Count() > 0 {
			t.Error(stacks.String())
		}
	})
}
