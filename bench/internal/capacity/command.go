// Package capacity finds the number of participants that an installation carries at full quality.
// docs/reference/load-tests.md describes the load and the limits.
//
// The participants run real signaling, MLS, ICE, DTLS and SRTP, but no PeerConnection, which would
// cost more than the server that it loads. They count packets by their cleartext headers and
// decrypt a sample. The payload is filler, which the server cannot tell from SFrame ciphertext.
package capacity

import (
	"context"
	"errors"
	"time"

	"github.com/sotto-edge/sotto/bench/internal/installation"
	"github.com/sotto-edge/sotto/bench/internal/runner"
	"github.com/sotto-edge/sotto/bench/internal/terminal"
	"github.com/sotto-edge/sotto/bench/loadtest"
)

const (
	meetingSize = 10
	speakers    = 3
)

// Command is `sotto bench capacity`.
type Command struct {
	Start    int           `default:"20" help:"Participants in the first step, in meetings of ten."`
	Step     int           `default:"20" help:"Participants added in each further step."`
	Max      int           `default:"2000" help:"Maximum number of participants."`
	Duration time.Duration `default:"5s" placeholder:"D" help:"Measurement time of each step (default: 5s)."`
	MaxDelay time.Duration `default:"150ms" placeholder:"D" help:"Limit on the p99 delay from publisher to subscriber (default: 150ms)."`
	Veth     bool          `help:"Reach the private appliance's media port over a veth pair instead of loopback (requires root)."`
	ShedLoad bool          `default:"true" negatable:"" help:"Keep the private appliance's overload protection on."`

	loadtest.Flags
}

// Validate checks the flags.
func (c *Command) Validate() error {
	for _, n := range []int{c.Start, c.Step, c.Max} {
		if n < meetingSize || n > 20_000 || n%meetingSize != 0 {
			return errors.New("--start, --step and --max must be multiples of 10, from 10 to 20000")
		}
	}
	switch {
	case c.Duration < time.Second || c.Duration > 10*time.Minute || c.MaxDelay <= 0:
		return errors.New("--duration must be between 1s and 10m, and --max-delay positive")
	case c.URL != "" && (c.Veth || !c.ShedLoad):
		return errors.New("--veth and --no-shed-load apply to the private appliance, and cannot be combined with --url")
	}
	return installation.CheckFlags(c.Flags)
}

// Run measures and prints the result.
func (c *Command) Run(t terminal.Terminal) error {
	if c.Veth {
		if done, err := enterNamespace(); done || err != nil {
			return err
		}
	}
	return runner.Run(t, runner.Flags{JSON: c.JSON, Report: c.Report, Server: c.Server}, func(ctx context.Context, env runner.Env) (*result, error) {
		c.Server = env.Server
		return measure(ctx, c, env.Progress)
	})
}
