//go:build linux

// Command localcluster runs three nodes, PostgreSQL and a load balancer on loopback, for trying out
// a cluster. `make cluster` starts it. It needs no privileges and leaves nothing behind.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/sotto-edge/sotto/test/lab"
)

const (
	startTimeout = 2 * time.Minute
	pollInterval = 500 * time.Millisecond
)

func main() {
	cfg := lab.Config{Cluster: true, Services: true}
	flag.StringVar(&cfg.Binary, "sotto", "bin/sotto", "path of the sotto binary")
	flag.IntVar(&cfg.Nodes, "nodes", 3, "number of nodes")
	flag.IntVar(&cfg.Port, "port", 8443, "port of the load balancer; 0 selects a free one")
	restart := flag.Duration("restart", 10*time.Second, "time after which a node that has exited is started again")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	if err := run(ctx, cfg, *restart, os.Stdout); err != nil && ctx.Err() == nil {
		fmt.Fprintln(os.Stderr, "localcluster:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, cfg lab.Config, restart time.Duration, out io.Writer) (err error) {
	if cfg.Binary, err = filepath.Abs(cfg.Binary); err != nil {
		return err
	}
	fmt.Fprintf(out, "Starting PostgreSQL and %d nodes...\n", cfg.Nodes)
	starting, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	cluster, err := lab.Launch(starting, cfg)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, cluster.Close()) }()
	printInstructions(out, cluster, restart)
	w := watcher{lab: cluster, out: out, restart: restart, exited: map[*lab.Node]time.Time{}}
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(pollInterval):
			w.restartNodes(ctx)
			w.reportMeetings(ctx)
		}
	}
}

func printInstructions(out io.Writer, cluster *lab.Lab, restart time.Duration) {
	fmt.Fprintf(out, "\nOpen %s in two browser windows and start a meeting. The certificate is self-signed.\n\n", cluster.URL)
	for _, n := range cluster.Nodes {
		fmt.Fprintf(out, "  %s  kill -9 %-8d log: %s\n", n.Name, n.PID(), n.LogFile)
	}
	first := cluster.Nodes[0]
	fmt.Fprintf(out, `
Kill the node that owns the meeting, and the meeting continues on another. The node is started again
after %s. Further things to try:

  %[2]s ctl -config %[3]s cluster status
  %[2]s ctl -config %[3]s node drain

Ctrl-C stops the cluster and deletes its data.

`, restart, first.Binary, first.ConfigFile)
}

// A watcher restarts nodes, as a service manager would, and reports where the meetings run.
type watcher struct {
	lab     *lab.Lab
	out     io.Writer
	restart time.Duration
	exited  map[*lab.Node]time.Time
	reports map[string]string // last line about each room
}

func (w *watcher) restartNodes(ctx context.Context) {
	for _, n := range w.lab.Nodes {
		since, known := w.exited[n]
		switch {
		case n.PID() != 0:
			delete(w.exited, n)
		case !known:
			w.exited[n] = time.Now()
			fmt.Fprintf(w.out, "%s has exited\n", n.Name)
		case time.Since(since) >= w.restart:
			w.exited[n] = time.Now()
			ctx, cancel := context.WithTimeout(ctx, startTimeout)
			if err := n.Start(ctx); err != nil {
				fmt.Fprintln(w.out, err)
			} else {
				fmt.Fprintf(w.out, "%s is running again (kill -9 %d)\n", n.Name, n.PID())
			}
			cancel()
		}
	}
}

func (w *watcher) reportMeetings(ctx context.Context) {
	for _, n := range w.lab.Nodes {
		var list struct {
			Conferences []struct{ Room, Node, Standby string }
		}
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		err := n.Admin(ctx, http.MethodGet, "/conferences", nil, &list)
		cancel()
		if err != nil {
			continue
		}
		reports := map[string]string{}
		for _, c := range list.Conferences {
			owner := w.lab.Node(c.Node)
			if owner == nil {
				continue
			}
			reports[c.Room] = fmt.Sprintf("meeting %s runs on %s without a hot standby", c.Room, c.Node)
			if c.Standby != "" {
				reports[c.Room] = fmt.Sprintf("meeting %s runs on %s with the standby %s; try: kill -9 %d", c.Room, c.Node, c.Standby, owner.PID())
			}
		}
		for _, room := range slices.Sorted(maps.Keys(reports)) {
			if reports[room] != w.reports[room] {
				fmt.Fprintln(w.out, reports[room])
			}
		}
		w.reports = reports
		return
	}
}
