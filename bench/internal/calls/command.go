// Package calls is `sotto bench sip`: it places G.711 calls into meetings and measures the SIP
// gateway's CPU time and memory, its answer time, and the delay and loss of the audio.
// docs/performance.md describes the method.
//
// The server and the gateway are child processes. Nothing is left running when Run returns.
package calls

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/bench/internal/runner"
	"github.com/sotto-edge/sotto/bench/internal/terminal"
	"github.com/sotto-edge/sotto/internal/media/codec"
)

// Command is `sotto bench sip`.
type Command struct {
	Calls        int           `default:"300" help:"Number of concurrent calls."`
	Participants int           `default:"10" help:"Number of calls per meeting."`
	Speaker      string        `default:"caller" enum:"caller,host" help:"Who speaks in each meeting: a caller or the host."`
	Noise        int           `default:"42" placeholder:"LEVEL" help:"Noise on the listeners' lines in -dBov, from 35 to 127, which is silence (default: 42)."`
	Unencrypted  bool          `help:"Use meetings without end-to-end encryption."`
	Rate         float64       `default:"50" help:"Calls placed per second."`
	Duration     time.Duration `default:"20s" placeholder:"D" help:"Length of the measurement once all calls are up (default: 20s)."`
	Cores        int           `default:"1" help:"GOMAXPROCS of the gateway."`
	Profile      string        `placeholder:"F.pprof" type:"path" help:"Write a CPU profile of the gateway during the measurement to this file."`

	runner.Flags
}

const (
	maxCalls        = 4000
	maxParticipants = 100
	loudestNoise    = 35
	speakerHost     = "host"
)

// Validate checks the flags.
func (c *Command) Validate() error {
	switch {
	case c.Participants < 2 || c.Participants > maxParticipants:
		return fmt.Errorf("--participants must be between 2 and %d", maxParticipants)
	case c.Calls < c.Participants || c.Calls > maxCalls || c.Calls%c.Participants != 0:
		return fmt.Errorf("--calls must be a multiple of --participants (%d), and at most %d", c.Participants, maxCalls)
	case !(c.Rate >= 1 && c.Rate <= 10_000):
		return errors.New("--rate must be between 1 and 10000")
	case c.Duration < 2*markerInterval:
		return fmt.Errorf("--duration must be at least %v", 2*markerInterval)
	case c.Noise < loudestNoise || c.Noise > codec.SilentLevel:
		return fmt.Errorf("--noise must be between %d and %d", loudestNoise, codec.SilentLevel)
	case c.Cores < 1:
		return errors.New("--cores must be at least 1")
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
