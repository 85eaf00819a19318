// Package lazyregexp compiles a regular expression when it is first used.
//
// Every process of the binary initializes every package, and a counted repetition such as {1,64}
// compiles to about 50 kB. Use [New] for such an expression in a package-level variable.
package lazyregexp

import (
	"regexp"
	"sync"
)

// New returns a function that returns the compiled expression. That function panics if the
// expression is invalid, which a test in test/archtest rules out.
func New(expression string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(expression) })
}
