package faults

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"runtime"
	"runtime/debug"
	"time"

	"github.com/sotto-edge/sotto/bench/internal/proc"
	"github.com/sotto-edge/sotto/bench/internal/runner"
	"github.com/sotto-edge/sotto/test/lab/netns"
)

const (
	// stepTimeout limits every wait for the servers.
	stepTimeout = 2 * time.Minute
	// settleTime is how long media is observed before a fault and after it has recovered.
	settleTime = 2 * time.Second
	// From sessionsWithSpread on, clients spread their resumes. They learn the node's load with each heartbeat.
	sessionsWithSpread = 100
	heartbeatInterval  = 10 * time.Second
	// suspension is the length of the fault "stop".
	suspension = 5 * time.Second
	// maxBaselineRounds limits the rounds of plain reconnection, which are slow.
	maxBaselineRounds = 3
)

// enterNamespace runs the command again in a network namespace. Without root the nodes run on
// loopback, where no link can be cut.
func enterNamespace(c *Command) (done bool, err error) {
	if netns.Possible() != nil && c.Fault != "cut" {
		return false, nil
	}
	return netns.Enter()
}

// A run is one execution of the command.
type run struct {
	*Command
	progress func(format string, args ...any)
	result   *result
	cores    proc.CoreSplit
}

func measure(ctx context.Context, c *Command, progress func(string, ...any)) (_ *result, err error) {
	r := &run{Command: c, progress: progress, result: &result{
		Bench: "failover", Fault: c.Fault, Sessions: c.Sessions, Participants: c.Participants, Light: c.Light, Sample: c.Sample, Saturated: c.Saturate,
		Namespaces: netns.Inside(), SeparateCores: c.SeparateCores, Machine: proc.Here(),
	}}
	if c.SeparateCores {
		if r.cores, err = proc.SplitCores(max(1, runtime.NumCPU()/2)); err != nil {
			return nil, err
		}
	}
	if c.Fault == "none" {
		err = r.measureSteadyState(ctx)
	} else {
		r.result.rounds, err = r.measureRounds(ctx, true, c.Rounds)
		if err == nil && !c.NoBaseline {
			r.result.baseline, err = r.measureRounds(ctx, false, min(c.Rounds, maxBaselineRounds))
		}
	}
	r.result.summarize()
	return r.result, err
}

func (r *run) startSite(ctx context.Context, clustered bool) (s *site, err error) {
	err = r.cores.StartServers(func() (err error) {
		s, err = startSite(ctx, r.Command, clustered)
		return err
	})
	if err != nil && s != nil {
		s.close(ctx, &err)
	}
	return s, err
}

func (r *run) measureRounds(ctx context.Context, clustered bool, n int) (rounds []round, err error) {
	s, err := r.startSite(ctx, clustered)
	if err != nil {
		return nil, err
	}
	defer s.close(ctx, &err)
	name := "plain reconnection"
	if clustered {
		name = "cluster"
	}
	for i := range n {
		if i > 0 {
			if err := r.cores.StartServers(func() error { return s.restore(ctx, r.Fault) }); err != nil {
				return nil, fmt.Errorf("%s: restore the node: %w", name, err)
			}
		}
		outcome, err := r.measureRound(ctx, s)
		if err != nil {
			return nil, fmt.Errorf("%s, round %d: %w", name, i+1, err)
		}
		rounds = append(rounds, outcome)
		r.progress("%s, round %d of %d: longest gap %s", name, i+1, n, formatSeconds(collectGaps(rounds[i:], clientGaps.worst).Max()))
	}
	return rounds, nil
}

// measureRound starts new meetings on the victim and injects the fault.
func (r *run) measureRound(ctx context.Context, s *site) (outcome round, err error) {
	l, err := startLoad(ctx, r.Command, s)
	if err != nil {
		return outcome, err
	}
	defer l.close(ctx)
	ctx, cancel := context.WithTimeout(ctx, stepTimeout+time.Duration(r.Sessions)*time.Second/4)
	defer cancel()
	if err := l.discardMedia(true); err != nil {
		return outcome, err
	}
	if r.Sessions >= sessionsWithSpread {
		if err := runner.Sleep(ctx, heartbeatInterval); err != nil {
			return outcome, err
		}
	}
	defer deferCollection()()
	r.progress("all clients receive media; the fault follows in %s", settleTime)
	stop, err := r.saturateCores()
	defer stop()
	start := time.Now()
	if err := errors.Join(err, runner.Sleep(ctx, settleTime)); err != nil {
		return outcome, err
	}
	offers, rejoins := l.countNegotiations()
	l.faulted.Store(true)
	fault := time.Now()
	if err := s.inject(ctx, r.Fault); err != nil {
		return outcome, err
	}
	if err := errors.Join(l.waitForMedia(ctx, time.Now()), l.waitForSignaling(ctx), runner.Sleep(ctx, settleTime)); err != nil {
		return outcome, err
	}
	// A node that returns may become a standby, which takes an ICE restart but is no part of the failover.
	outcome.offers, _ = l.countNegotiations()
	if r.Fault == "stop" && s.clustered {
		if err := errors.Join(runner.Sleep(ctx, time.Until(fault.Add(suspension))), s.victim.Resume(), runner.Sleep(ctx, settleTime)); err != nil {
			return outcome, err
		}
	}
	outcome.clients = l.findGaps(start, fault, time.Now())
	if err := errors.Join(l.discardMedia(false), l.waitForMedia(ctx, fault)); err != nil {
		return outcome, err
	}
	_, outcome.rejoins = l.countNegotiations()
	outcome.offers, outcome.rejoins = outcome.offers-offers, outcome.rejoins-rejoins
	return outcome, nil
}

// deferCollection keeps this process's garbage collector, which would stall all clients at once, out
// of a measurement.
func deferCollection() (restore func()) {
	previous := debug.SetGCPercent(1000)
	runtime.GC()
	return func() { debug.SetGCPercent(previous) }
}

// measureSteadyState runs the load on a cluster and on a single server at the same time, so that the
// machine's noise affects both alike.
func (r *run) measureSteadyState(ctx context.Context) (err error) {
	var loads []*load
	for _, clustered := range []bool{true, false} {
		if !clustered && r.NoBaseline {
			break
		}
		s, startErr := r.startSite(ctx, clustered)
		if startErr != nil {
			return startErr
		}
		defer s.close(ctx, &err)
		l, startErr := startLoad(ctx, r.Command, s)
		if startErr != nil {
			return startErr
		}
		defer l.close(ctx)
		loads = append(loads, l)
	}
	r.progress("measuring for %s", r.Duration)
	if err := runner.Sleep(ctx, settleTime); err != nil {
		return err
	}
	return r.observe(ctx, loads)
}

// observe measures the CPU time of each load's node, and the cluster's gaps and reactions.
func (r *run) observe(ctx context.Context, loads []*load) error {
	cluster := loads[0]
	offers, rejoins := cluster.countNegotiations()
	stop, saturateErr := r.saturateCores()
	start := time.Now()
	before, beforeErr := readCPU(loads)
	sleepErr := runner.Sleep(ctx, r.Duration)
	after, afterErr := readCPU(loads)
	end := time.Now()
	stop()
	takeovers, takeoversErr := cluster.site.lab.SumMetric(ctx, "sotto_cluster_takeovers_total")
	evictions, evictionsErr := cluster.site.lab.SumMetric(ctx, "sotto_cluster_evictions_total")
	if err := errors.Join(saturateErr, beforeErr, sleepErr, afterErr, takeoversErr, evictionsErr); err != nil {
		return err
	}
	outcome := round{clients: cluster.findGaps(start, start, end)}
	outcome.offers, outcome.rejoins = cluster.countNegotiations()
	outcome.offers, outcome.rejoins = outcome.offers-offers, outcome.rejoins-rejoins
	r.result.rounds = []round{outcome}

	cores := func(i int) float64 { return float64(after[i]-before[i]) / float64(end.Sub(start)) }
	steady := &steadyState{Seconds: end.Sub(start).Seconds(), Takeovers: int(takeovers), Evictions: int(evictions), OwnerCores: cores(0)}
	if len(loads) > 1 {
		steady.SingleCores, steady.CPURatio = cores(1), cores(0)/cores(1)
	}
	r.result.Steady = steady
	return nil
}

func readCPU(loads []*load) (times []time.Duration, err error) {
	for _, l := range loads {
		pid := l.site.victim.PID()
		if pid == 0 {
			return nil, errors.New("the node has exited")
		}
		ran, err := proc.Ran(pid)
		if err != nil {
			return nil, err
		}
		times = append(times, ran)
	}
	return times, nil
}

// saturateCores starts the busy processes of -saturate. They also end if this process does.
func (r *run) saturateCores() (stop func(), err error) {
	var busy []*exec.Cmd
	for r.Saturate && err == nil && len(busy) < 2*runtime.NumCPU() {
		cmd := exec.Command("sh", "-c", "while kill -0 $PPID; do :; done")
		if err = cmd.Start(); err == nil {
			busy = append(busy, cmd)
		}
	}
	return func() {
		for _, cmd := range busy {
			_ = cmd.Process.Kill()
			_ = cmd.Wait() // reports the signal
		}
	}, err
}
