// Command compare benchmarks Sotto and other servers in one run: the SFU against mediasoup, an
// earlier release, both variants of the pion SFU (bench/peer) and Janus, and the TURN relay against
// coturn. docs/reference/benchmarks.md describes the method.
//
// Each measurement is a separate `sotto bench sfu` process with a fresh server. The servers
// alternate under each load, so that a change in the machine's speed affects all of them. For the
// relay, `sotto bench turn -beside coturn` alternates between two running servers. Measurements
// that cannot run (a server is not installed, or the user is not root) are reported and skipped.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/sotto-edge/sotto/bench/internal/report"
	"github.com/sotto-edge/sotto/bench/internal/target"
	"github.com/sotto-edge/sotto/bench/sfu"
	"github.com/sotto-edge/sotto/bench/turn"
	"github.com/sotto-edge/sotto/test/lab/netns"
)

// The defaults fit into 16 minutes.
const (
	defaultServers   = "sotto,sockets,protected,release,mediasoup"
	defaultScenarios = "gallery,tcp,meeting,turn"
)

// warmup lets bandwidth estimates, packet histories and the heap settle after the joins.
const warmup = 5 * time.Second

// options are the command line.
type options struct {
	sotto, peer string
	release     string
	mediasoup   string
	runs        int
	seconds     int
	scenarios   []string
	servers     []string
	report      string
	chartFile   string
	results     string
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, os.Args[1:], os.Stdout, os.Stderr); err != nil {
		fmt.Fprintln(os.Stderr, "compare:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string, out, progress io.Writer) error {
	o, err := parse(args, progress)
	if err != nil {
		return err
	}
	t := &table{options: o, cells: map[cell][]*sfu.Result{}}
	t.selectServers(ctx, netns.Possible())
	if slices.Contains(t.scenarios, relaying) {
		if err := turn.Missing(turn.Coturn); err != nil {
			t.missing = append(t.missing, fmt.Sprintf("coturn is not compared: %v", err))
			t.scenarios = slices.DeleteFunc(t.scenarios, func(s string) bool { return s == relaying })
		}
	}
	for _, m := range t.missing {
		fmt.Fprintln(progress, m)
	}
	fmt.Fprintln(progress, "Each run takes up to a minute. Other work on the machine spoils the results.")
	if err := t.measure(ctx, progress); err != nil {
		return err
	}
	if slices.Contains(t.scenarios, relaying) {
		if err := t.relay(ctx, progress); err != nil {
			return err
		}
	}
	t.print(out)
	t.printRelay(out)
	if chart := t.drawChart(gallery); chart != nil && o.chartFile != "" {
		if err := os.WriteFile(o.chartFile, chart, 0o644); err != nil {
			return err
		}
		fmt.Fprintf(out, "\nchart: %s\n", o.chartFile)
	}
	if o.report == "" {
		return t.verdict()
	}
	if err := report.Save(o.report, t.page()); err != nil {
		return err
	}
	fmt.Fprintf(out, "\nreport: %s\n", o.report)
	return t.verdict()
}

func parse(args []string, errs io.Writer) (options, error) {
	var o options
	names := []string{}
	for _, s := range scenarios {
		names = append(names, s.name)
	}
	names = append(names, relaying)
	set := flag.NewFlagSet("compare", flag.ContinueOnError)
	set.SetOutput(errs)
	set.StringVar(&o.sotto, "sotto", "bin/sotto", "the sotto binary")
	set.StringVar(&o.peer, "peer", "bin/sotto-peer", "the pion SFU (go build ./bench/peer)")
	set.StringVar(&o.release, "release", "", "the sotto binary of an earlier release")
	set.StringVar(&o.mediasoup, "mediasoup", target.MediasoupScript, "the script of mediasoup's signaling server")
	set.IntVar(&o.runs, "runs", 3, "runs per server and scenario")
	set.IntVar(&o.seconds, "seconds", 8, "duration of each run in seconds")
	list := set.String("scenarios", defaultScenarios, "scenarios to run, of "+strings.Join(names, ","))
	who := set.String("servers", defaultServers, "servers to compare, of "+strings.Join(servers, ","))
	set.StringVar(&o.report, "report", "", "file for an HTML report with charts")
	set.StringVar(&o.chartFile, "chart", "", "file for an SVG chart of the gallery")
	set.StringVar(&o.results, "results", "", "file to which each result is appended as one line of JSON")
	if err := set.Parse(args); err != nil {
		return o, err
	}
	o.scenarios, o.servers = strings.Split(*list, ","), strings.Split(*who, ",")
	switch {
	case set.NArg() > 0:
		return o, fmt.Errorf("unexpected arguments %q", set.Args())
	case o.runs < 1 || o.seconds < 1:
		return o, errors.New("-runs and -seconds must be at least 1")
	}
	for _, s := range o.scenarios {
		if !slices.Contains(names, s) {
			return o, fmt.Errorf("unknown scenario %q; choose from %s", s, strings.Join(names, ", "))
		}
	}
	for _, s := range o.servers {
		if !slices.Contains(servers, s) {
			return o, fmt.Errorf("unknown server %q; choose from %s", s, strings.Join(servers, ", "))
		}
	}
	return o, nil
}

// measure goes through all loads, the servers taking turns: A B C A B C, each beginning once.
func (t *table) measure(ctx context.Context, progress io.Writer) error {
	n, all := 0, 0
	for _, s := range scenarios {
		if slices.Contains(t.scenarios, s.name) {
			all += t.runs * len(s.of(t.servers))
		}
	}
	for _, s := range scenarios {
		if !slices.Contains(t.scenarios, s.name) {
			continue
		}
		for turn := range t.runs {
			who := s.of(t.servers)
			for i := range who {
				server := who[(turn+i)%len(who)]
				n++
				begin := time.Now()
				r, err := t.one(ctx, s, server)
				if ctx.Err() != nil {
					return ctx.Err()
				}
				if err != nil {
					fmt.Fprintf(progress, "%d/%d %s, %s: %v\n", n, all, s.name, server, err)
					t.failed = append(t.failed, fmt.Sprintf("%s, %s: %v", s.name, server, err))
					continue
				}
				t.machine = r.Machine
				at := cell{s.name, server}
				t.cells[at] = append(t.cells[at], r)
				fmt.Fprintf(progress, "%d/%d %s, %s: %s (%s)\n", n, all, s.name, server, t.describeRun(s, server, r), time.Since(begin).Round(time.Second))
			}
		}
	}
	return nil
}

// one runs one measure.
func (t *table) one(ctx context.Context, s scenario, server string) (*sfu.Result, error) {
	var out, errs bytes.Buffer
	c := exec.CommandContext(ctx, t.sotto, t.arguments(s, server)...)
	c.Stdout, c.Stderr = &out, &errs
	c.Cancel = func() error { return c.Process.Signal(syscall.SIGTERM) } // it stops its server
	if err := c.Run(); err != nil {
		return nil, fmt.Errorf("%w: %s", err, strings.TrimSpace(errs.String()))
	}
	r := &sfu.Result{}
	if err := json.Unmarshal(out.Bytes(), r); err != nil {
		return nil, fmt.Errorf("parse results: %w", err)
	}
	return r, t.keep(out.Bytes())
}

// keep adds an object to the file of results.
func (t *table) keep(object []byte) error {
	if t.results == "" {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(t.results), 0o755); err != nil {
		return err
	}
	f, err := os.OpenFile(t.results, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	_, err = f.Write(object)
	return errors.Join(err, f.Close())
}
