// Package searches benchmarks search over a large history. docs/performance.md describes the method.
//
// The server is a child process on SQLite. The benchmark encrypts the messages under the real keys of
// their spaces and writes them to the stopped server's database; the search service indexes them.
// Nothing is left running when Run returns.
package searches

import (
	"context"
	"errors"

	"github.com/sotto-edge/sotto/bench/internal/runner"
	"github.com/sotto-edge/sotto/bench/internal/terminal"
)

// Command is `sotto bench search`.
type Command struct {
	Messages int    `default:"100000" help:"Number of messages."`
	Spaces   int    `default:"100" help:"Number of spaces; the user who searches is in all of them."`
	Queries  int    `default:"200" help:"Number of queries of each kind."`
	Data     string `placeholder:"DIR" type:"path" help:"Keep the messages and the index in this directory, and reuse them in later runs."`

	runner.Flags
}

// Validate checks the flags.
func (c *Command) Validate() error {
	if c.Spaces < 1 || c.Spaces > 5000 || c.Messages < max(c.Spaces, 1000) || c.Queries < 1 {
		return errors.New("--spaces must be 1 to 5000, --messages at least 1000 and one for each space, and --queries at least 1")
	}
	return nil
}

// Run measures and prints the result.
func (c *Command) Run(t terminal.Terminal) error {
	return runner.Run(t, c.Flags, func(ctx context.Context, env runner.Env) (*result, error) {
		c.Server = env.Server
		return measure(ctx, c, env.Progress)
	})
}
