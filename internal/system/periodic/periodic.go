// Package periodic runs maintenance jobs, such as expiry and renewal, at fixed intervals.
//
// Fill in a [Job], start [Job.Run] as a task, and pass the job to obs.Metrics.ExposeJob.
//
// Guarantees:
//   - The runs of a job do not overlap.
//   - A failure stops neither the job nor the process.
package periodic

import (
	"cmp"
	"context"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/system/run"
)

// Job is work that repeats. All fields but FirstDelay are required.
type Job struct {
	Name       string        // a label value of a metric, so it must not change once released
	Interval   time.Duration // from the end of one run to the start of the next
	FirstDelay time.Duration // before the first run; zero: Interval
	Do         func(context.Context) error
	OnError    func(error) // not called once the context has ended

	lastSuccess atomic.Int64
}

// Run repeats the job until the context ends. It returns nil.
func (j *Job) Run(ctx context.Context) error {
	for delay := cmp.Or(j.FirstDelay, j.Interval); run.Sleep(ctx, delay); delay = j.Interval {
		if err := j.Do(ctx); err == nil {
			j.lastSuccess.Store(time.Now().Unix())
		} else if ctx.Err() == nil {
			j.OnError(err)
		}
	}
	return nil
}

// LastSuccess returns the end of the last successful run in seconds since 1970, or 0 if there is none.
func (j *Job) LastSuccess() int64 { return j.lastSuccess.Load() }
