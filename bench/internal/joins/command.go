// Package joins benchmarks signaling: participants join meetings without media, and then send
// requests that become events for the others. docs/reference/load-tests.md describes the method.
package joins

import (
	"context"
	"errors"
	"time"

	"github.com/sotto-edge/sotto/bench/internal/installation"
	"github.com/sotto-edge/sotto/bench/internal/runner"
	"github.com/sotto-edge/sotto/bench/internal/terminal"
)

// maxSessionRate is in requests per second, and well below the server's limit on renames.
const maxSessionRate = 2

// Command is `sotto bench signaling`.
type Command struct {
	Connections  int           `default:"1000" help:"Number of participants to connect."`
	Participants int           `default:"10" help:"Participants per meeting."`
	Joining      int           `default:"32" help:"Concurrent joins."`
	Rate         int           `default:"200" help:"Requests per second after the joins; at most two per connection are sent."`
	Duration     time.Duration `default:"10s" placeholder:"D" help:"Time for which the connections are held and requests are sent (default: 10s)."`

	installation.Options
}

// Validate checks the flags.
func (c *Command) Validate() error {
	switch {
	case c.Connections < 2 || c.Connections > 50_000:
		return errors.New("--connections must be between 2 and 50000")
	case c.Participants < 2 || c.Participants > 1000:
		return errors.New("--participants must be between 2 and 1000")
	case c.Joining < 1 || c.Joining > 1000 || c.Rate < 1:
		return errors.New("--joining must be between 1 and 1000, and --rate at least 1")
	case c.Duration < time.Second || c.Duration > time.Hour:
		return errors.New("--duration must be between 1s and 1h")
	}
	return installation.CheckFlags(c.Options)
}

// Run measures and prints the result.
func (c *Command) Run(t terminal.Terminal) error {
	return runner.Run(t, c.Flags, func(ctx context.Context, env runner.Env) (*result, error) {
		c.Server = env.Server
		return measure(ctx, c, env.Progress)
	})
}
