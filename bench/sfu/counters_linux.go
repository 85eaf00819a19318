package sfu

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/bench/internal/target"
)

// counters are read just outside the measurement, because serving metrics costs the server CPU time.
type counters struct {
	at            time.Time
	threads       map[string]time.Duration
	standbys      time.Duration
	packets       uint64
	kernelPackets float64
}

func (r *run) readCounters(ctx context.Context) (counters, error) {
	metrics, metricsErr := target.Metrics(ctx, r.server)
	threads, threadsErr := target.ReadThreadTimes(r.server)
	standbys, standbysErr := target.ReadStandbyUsage(r.server)
	if err := errors.Join(metricsErr, threadsErr, standbysErr); err != nil {
		return counters{}, err
	}
	for name, value := range metrics { // a shard moves between threads, so it counts as one itself
		if strings.HasPrefix(name, "sotto_sfu_shards_busy_seconds_total{") {
			threads[name] = time.Duration(value * float64(time.Second))
		}
	}
	return counters{
		at: time.Now(), threads: threads, standbys: standbys.CPU(),
		packets: r.totals().Packets, kernelPackets: metrics["sotto_sfu_kernel_packets_total"],
	}, nil
}

func (result *Result) compareCounters(before, after counters) {
	elapsed := after.at.Sub(before.at).Seconds()
	result.StandbyCPURatio = (after.standbys - before.standbys).Seconds() / elapsed
	// The server also counts its probes, which the receivers do not.
	result.KernelRatio = min(1, (after.kernelPackets-before.kernelPackets)/float64(max(1, after.packets-before.packets)))
	for id, t := range after.threads {
		result.BusiestThreadRatio = max(result.BusiestThreadRatio, (t-before.threads[id]).Seconds()/elapsed)
	}
}
