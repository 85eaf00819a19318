// Package e2ee benchmarks end-to-end encryption: its cost per frame, its cost to the node, and the
// time that a join and a rekey take. docs/performance.md describes the method.
//
// Each measurement has a fresh server process, whose CPU time and memory are read from /proc. The
// members are Go clients. Nothing is left running when Run returns.
package e2ee

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/bench/internal/runner"
	"github.com/sotto-edge/sotto/bench/internal/terminal"
)

// Command is `sotto bench e2ee`.
type Command struct {
	Duration     time.Duration `default:"20s" placeholder:"D" help:"Time for which the server's CPU is measured in each of the two meetings (default: 20s)."`
	Participants int           `default:"10" help:"Size of the meeting in which CPU and joins are measured."`
	Members      int           `default:"100" help:"Size of the group in which rekeys and memory are measured."`
	Rounds       int           `default:"20" help:"Number of joins, and of rekeys."`
	runner.Flags

	LargeGroup int `placeholder:"N" help:"Measure only joins and leaves, in a group of N members without media."`
}

const (
	maxParticipants = 16
	maxMembers      = 500
	maxLargeGroup   = 1400
	sleepers        = 3 // the oldest members of a large group, which stop answering at the end
)

// Validate checks the flags.
func (c *Command) Validate() error {
	switch {
	case c.Duration < 100*time.Millisecond:
		return errors.New("--duration must be at least 100ms")
	case c.Participants < 2 || c.Participants > maxParticipants:
		return fmt.Errorf("--participants must be between 2 and %d", maxParticipants)
	case c.Members < 2 || c.Members > maxMembers:
		return fmt.Errorf("--members must be between 2 and %d", maxMembers)
	case c.Rounds < 1:
		return errors.New("--rounds must be at least 1")
	case c.LargeGroup != 0 && (c.LargeGroup < c.Rounds+sleepers || c.LargeGroup > maxLargeGroup):
		return fmt.Errorf("--large-group must be between %d and %d", c.Rounds+sleepers, maxLargeGroup)
	}
	return nil
}

// Run measures and prints the result.
func (c *Command) Run(t terminal.Terminal) error {
	if c.LargeGroup > 0 {
		return runner.Run(t, c.Flags, func(ctx context.Context, env runner.Env) (*largeGroupResult, error) {
			c.Server = env.Server
			return measureLargeGroup(ctx, c, env.Progress)
		})
	}
	return runner.Run(t, c.Flags, func(ctx context.Context, env runner.Env) (*result, error) {
		c.Server = env.Server
		return measure(ctx, c, env.Progress)
	})
}
