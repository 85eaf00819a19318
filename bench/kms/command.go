// Package kms is the bench of the key service: sessions that are opened, keys that are made and keys that are read, by clients that wait for
// each answer before they ask again.
//
// It owns the load and the measure. It promises that what the service costs is read from its own process, started for the bench as
// `sotto kms serve` with everything on (audit, seal, journal); that every answer is looked at; and that nothing runs on when Run returns.
//
// The database is on the disk of the system's folder for temporary files, or where -database says. Each release waits for that disk.
package kms

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"github.com/sotto-edge/sotto/bench/internal/report"
	"github.com/sotto-edge/sotto/bench/internal/terminal"
)

// Command is `sotto bench kms`.
type Command struct {
	Clients  int           `default:"64" help:"Concurrent clients; each has one session and one request in flight."`
	Duration time.Duration `default:"5s" help:"Measurement time for each request type."`
	Suite    string        `enum:"hybrid,p256" default:"hybrid" help:"Key exchange of the secure channel: hybrid (ML-KEM-768 with X25519) or p256."`
	Postgres string        `placeholder:"URL" help:"Empty PostgreSQL database to measure after SQLite."`
	JSON     bool          `help:"Print one JSON object instead of the table."`
	Report   string        `placeholder:"F.html" help:"Write an HTML report with charts to this file."`

	Server string `hidden:"" help:"Server binary to measure (default: this one)." type:"path"`
}

const maxClients = 2000

// Validate implements what kong asks for.
func (c *Command) Validate() error {
	switch {
	case c.Clients < 1 || c.Clients > maxClients:
		return fmt.Errorf("from one to %d clients", maxClients)
	case c.Duration < 100*time.Millisecond:
		return errors.New("a tenth of a second at least")
	}
	return nil
}

// Run measures, and prints what was found.
func (c *Command) Run(t terminal.Terminal) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	r, err := measure(ctx, c)
	if err != nil {
		return err
	}
	return report.Give(t.Out, r, c.JSON, c.Report)
}

// Text is the result as a table for people.
func (r *Result) Text() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%d clients, channels by %s\n\n", r.Clients, r.Suite)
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
