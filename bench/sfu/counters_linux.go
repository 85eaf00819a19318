package sfu

import (
	"context"
	"errors"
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
	return counters{
		at: time.Now(), threads: threads, standbys: standbys.CPU(),
		packets: r.totals().Packets, kernelPackets: metrics["sotto_sfu_kernel_packets_total"],
	}, errors.Join(metricsErr, threadsErr, standbysErr)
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
