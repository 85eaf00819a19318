package assistant

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
)

const (
	maxJobs           = 32
	maxJobsPerAccount = 2
	jobTimeout        = 30 * time.Minute
	pollWait          = 5 * time.Second
	// idleTimeout ends a job, and discards its result, when its client has stopped polling.
	idleTimeout = time.Minute
)

func errNoJob() error { return wire.Errorf(wire.CodeNotFound, "no such summary; start it again") }

type jobKey struct{ account, id string }

// job is a summary in the making. It outlives a request, because a model can take minutes.
type job struct {
	space   string
	cancel  context.CancelFunc
	expiry  *time.Timer
	percent atomic.Int32

	done   chan struct{} // closed when result and err are set
	result Summary
	err    error
}

// awaitResult returns only the progress if the job does not finish within pollWait.
func (j *job) awaitResult(ctx context.Context) (Summary, error) {
	select {
	case <-ctx.Done():
		return Summary{}, ctx.Err()
	case <-time.After(pollWait):
		return Summary{Percent: int(j.percent.Load())}, nil
	case <-j.done:
	}
	switch {
	case j.err == nil:
		return j.result, nil
	case errors.Is(j.err, context.Canceled):
		return Summary{}, errNoJob()
	case errors.Is(j.err, errTimeout), errors.Is(j.err, context.DeadlineExceeded):
		return Summary{}, newProblem(CodeModelTimeout, errTimeout.Error())
	}
	return Summary{}, newProblem(CodeModelFailed, j.err.Error())
}

// jobTable runs the jobs of one process. It is safe for concurrent use.
type jobTable struct {
	workers sync.WaitGroup

	mu   sync.Mutex
	jobs map[jobKey]*job // nil after close
}

func newJobTable() *jobTable { return &jobTable{jobs: map[jobKey]*job{}} }

// startJob does nothing if the job exists.
func (t *jobTable) startJob(key jobKey, space string, work func(context.Context, func(percent int)) (Summary, error)) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	own := 0
	for other := range t.jobs {
		if other.account == key.account {
			own++
		}
	}
	switch {
	case t.jobs == nil:
		return wire.Errorf(wire.CodeUnavailable, "the service is stopping; repeat the request")
	case t.jobs[key] != nil:
		return nil
	case own >= maxJobsPerAccount || len(t.jobs) >= maxJobs:
		return newProblem(CodeBusy, "too many summaries are in progress")
	}
	ctx, cancel := context.WithTimeout(context.Background(), jobTimeout)
	j := &job{space: space, cancel: cancel, done: make(chan struct{}), expiry: time.AfterFunc(idleTimeout, func() { t.removeJob(key) })}
	t.jobs[key] = j
	t.workers.Go(func() {
		defer close(j.done)
		j.result, j.err = work(ctx, func(percent int) { j.percent.Store(int32(percent)) })
	})
	return nil
}

// renewJob postpones the expiry of a job and returns it, or nil.
func (t *jobTable) renewJob(key jobKey) *job {
	t.mu.Lock()
	defer t.mu.Unlock()
	j := t.jobs[key]
	if j != nil {
		j.expiry.Reset(idleTimeout)
	}
	return j
}

func (t *jobTable) removeJob(key jobKey) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if j := t.jobs[key]; j != nil {
		j.expiry.Stop()
		j.cancel()
		delete(t.jobs, key)
	}
}

// close cancels all jobs and waits for them.
func (t *jobTable) close() {
	t.mu.Lock()
	for _, j := range t.jobs {
		j.expiry.Stop()
		j.cancel()
	}
	t.jobs = nil
	t.mu.Unlock()
	t.workers.Wait()
}
