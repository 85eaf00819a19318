// Package kms benchmarks the key service: handshakes, key creation and key reads, by clients with
// one outstanding request each.
//
// The service runs as a separate `sotto kms serve` process with auditing and sealing enabled, and
// its cost is read from that process. Every response is checked. Nothing is left running when Run
// returns.
//
// The database is in the system's temporary directory unless -database names another location.
// Every key release waits for a write to that disk.
package kms

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/sotto-edge/sotto/bench/internal/runner"
	"github.com/sotto-edge/sotto/bench/internal/terminal"
)

// Command is `sotto bench kms`.
type Command struct {
	Clients  int           `default:"64" help:"Concurrent clients; each has one session and one request in flight."`
	Duration time.Duration `default:"5s" help:"Measurement time for each request type."`
	Suite    string        `enum:"hybrid,p256" default:"hybrid" help:"Key exchange of the secure channel: hybrid (ML-KEM-768 with X25519) or p256."`
	Postgres string        `placeholder:"URL" help:"Empty PostgreSQL database to measure after SQLite."`
	runner.Flags
}

const maxClients = 2000

// Validate implements what kong asks for.
func (c *Command) Validate() error {
	switch {
	case c.Clients < 1 || c.Clients > maxClients:
		return fmt.Errorf("--clients must be between 1 and %d", maxClients)
	case c.Duration < 100*time.Millisecond:
		return errors.New("--duration must be at least 100ms")
	}
	return nil
}

// Run measures and prints the result.
func (c *Command) Run(t terminal.Terminal) error {
	return runner.Run(t, c.Flags, func(ctx context.Context, env runner.Env) (*Result, error) {
		c.Server = env.Server
		return measure(ctx, c)
	})
}

// Text is the result as a table for people.
func (r *Result) Text() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%d clients, cipher suite %s\n\n", r.Clients, r.Suite)
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "database\trequest\tper second\tp50\tp99\tserver CPU")
	for _, e := range r.Engines {
		for _, l := range e.Loads {
			fmt.Fprintf(w, "%s\t%s\t%.0f\t%s\t%s\t%.0f µs\n", e.Engine, l.Request, l.PerSecond, milliseconds(l.LatencyP50), milliseconds(l.LatencyP99), l.ServerCPUNSPerRequest/1e3)
		}
	}
	_ = w.Flush() // into memory
	return b.String()
}

func milliseconds(seconds float64) string { return fmt.Sprintf("%.2f ms", seconds*1e3) }
