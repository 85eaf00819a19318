// Package terminal holds the writers for a benchmark's results and progress messages. It is
// separate from package bench because the benchmarks may not import their parent.
package terminal

import "io"

// Terminal is where a bench writes to.
type Terminal struct {
	Out io.Writer // results
	Err io.Writer // progress
}
