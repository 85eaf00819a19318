package obs

import "github.com/sotto-edge/sotto/internal/system/periodic"

// ExposeJob registers the time of a job's last success. The label is not called job, because
// Prometheus gives that name to the scrape target.
func (m *Metrics) ExposeJob(j *periodic.Job) {
	m.GaugeFunc("sotto_job_last_success_timestamp_seconds", "End of the last successful run of a periodic job in this process, in seconds since 1970, or 0 before the first.",
		func() float64 { return float64(j.LastSuccess()) }, Label{"task", j.Name})
}
