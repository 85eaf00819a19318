package kmsserver

import (
	"context"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/internal/kms/candidate"
	"github.com/sotto-edge/sotto/internal/kms/rotation"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/store"
	"github.com/sotto-edge/sotto/internal/system/periodic"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

// startJobs starts the periodic work of the KMS.
func (c Config) startJobs(p *service.Process, metrics *obs.Metrics, schedule rotation.Schedule, candidates candidate.Registry) {
	jobs := []*periodic.Job{{
		Name: "key_rotation", FirstDelay: time.Second, Interval: 10 * time.Minute,
		Do:      func(ctx context.Context) error { return schedule.RotateIfDue(ctx, time.Now()) },
		OnError: func(err error) { p.Log.Error("scheduled key rotation failed and will be retried", "err", err) },
	}}
	if store.Remote(c.Database) {
		jobs = append(jobs, sharedstate.NewPurgeJob(schedule.Store, p.Log), &periodic.Job{
			Name: "service_keys", Interval: candidate.ShareInterval, Do: candidates.Share,
			OnError: func(err error) { p.Log.Warn("cannot share the services' public keys with other nodes", "err", err) },
		})
	}
	for _, job := range jobs {
		metrics.ExposeJob(job)
		p.Group.Go(job.Name, job.Run)
	}
}
