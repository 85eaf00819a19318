package kmsserver

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/internal/storage/growth"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/periodic"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/kms/auditarchive"
	"github.com/sotto-edge/sotto/kms/candidate"
	"github.com/sotto-edge/sotto/kms/rotation"
)

// startJobs starts the periodic work of the KMS. Its result says why the last archiving has stopped.
func (c Config) startJobs(p *service.Process, metrics *obs.Metrics, schedule rotation.Schedule, candidates candidate.Registry) func() auditarchive.Stop {
	var stop atomic.Value
	stop.Store(auditarchive.Stop{})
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
	archives := auditarchive.LocateDirectory(c.Data)
	if c.AuditKeepDays > 0 {
		archiver := auditarchive.Archiver{Ledger: schedule.Ledger, Dir: archives, Days: c.AuditKeepDays}
		jobs = append(jobs, &periodic.Job{
			Name: "audit_archive", FirstDelay: time.Second, Interval: time.Hour,
			Do: func(ctx context.Context) error {
				err := archiver.ArchiveDue(ctx, time.Now())
				stop.Store(auditarchive.DescribeStop(err))
				return err
			},
			OnError: func(err error) { p.Log.Error("old audit records stay in the database", "err", err) },
		})
	}
	meter := p.ReportStorage(service.KMSData(c.Data, c.Database), map[string]string{growth.AuditArchives: archives})
	growth.Expose(metrics, meter.Get, []string{"keys", "kms_audit", growth.AuditArchives})
	for _, job := range jobs {
		metrics.ExposeJob(job)
		p.Group.Go(job.Name, job.Run)
	}
	return func() auditarchive.Stop { return stop.Load().(auditarchive.Stop) }
}
