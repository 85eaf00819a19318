package httpserver

import "github.com/sotto-edge/sotto/internal/telemetry/obs"

type stats struct {
	Refused uint64 `metric:"connections_refused_total" help:"TCP connections to the HTTPS and admin ports refused by the per-source limit."`
	Body    uint64 `metric:"body_timeouts_total" help:"HTTP requests whose body timed out while a handler was reading it."`
	Write   uint64 `metric:"write_timeouts_total" help:"HTTP responses aborted because the client stopped reading."`
}

// Expose registers the metrics of a process's limiter and timeouts.
func Expose(m *obs.Metrics, limiter *Limiter, timeouts *Timeouts) {
	obs.Expose(m, "sotto_http", func() (stats, error) {
		return stats{limiter.Refused(), timeouts.Body.Load(), timeouts.Write.Load()}, nil
	})
}
