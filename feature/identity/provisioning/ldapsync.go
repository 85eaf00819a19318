package provisioning

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/counters"
	"github.com/sotto-edge/sotto/feature/identity/ldapdir"
	"github.com/sotto-edge/sotto/feature/identity/secrets"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	// syncLease is how long a directory stays reserved for an instance that has stopped renewing.
	syncLease   = time.Minute
	syncTimeout = 30 * time.Minute
	// syncPoll is how often an instance looks for directories that another one has changed.
	syncPoll = 30 * time.Second
	// ldapRequestWait is how long an API request waits for a directory, within the clients' timeouts.
	ldapRequestWait = 15 * time.Second
)

var (
	listScheduledDirectories = core.Domain.Query(`SELECT id, CASE WHEN next_sync > lease_until THEN next_sync ELSE lease_until END FROM id_directory WHERE next_sync > 0`)
	setDirectoryLease        = core.Domain.Query(`UPDATE id_directory SET lease = ?, lease_until = ? WHERE id = ? AND lease = ?`)
	finishDirectorySync      = core.Domain.Query(`UPDATE id_directory SET lease = '', lease_until = 0, last_success = ?, next_sync = ?, last_sync = ?, last_dry_run = ? WHERE id = ? AND lease = ?`)
)

var (
	errSyncRunning = errors.New("a synchronization is in progress")
	errLeaseLost   = errors.New("the directory was changed or deleted during the synchronization")
)

// ldapSync schedules the synchronization of LDAP directories. A lease in the database lets one
// instance at a time synchronize a directory.
type ldapSync struct {
	core         *core.Core
	secrets      secrets.Wrapper
	provisioners *provisioners
	tasks        *run.Group

	shared  bool     // other instances use the database
	changed run.Bell // wakes the scheduler
	pools   sync.Map // *ldapdir.Pool by directory ID
}

// schedule starts the synchronizations that are due, until the context ends.
func (l *ldapSync) schedule(ctx context.Context) error {
	for ctx.Err() == nil {
		changed := l.changed.Wait()
		wait, err := l.startDue(ctx)
		if err != nil && ctx.Err() == nil {
			l.core.Log.Warn("identity: scheduling directory synchronization failed", "err", err)
		}
		var wake <-chan time.Time
		if wait > 0 || err != nil || l.shared {
			wake = time.After(min(cmp.Or(wait, syncPoll), syncPoll))
		}
		select {
		case <-wake:
		case <-changed:
		case <-ctx.Done():
		}
	}
	return nil
}

// startDue returns the time until the next synchronization, or 0 if none is scheduled.
func (l *ldapSync) startDue(ctx context.Context) (wait time.Duration, err error) {
	type scheduled struct {
		id  string
		due int64
	}
	var all []scheduled
	if err := l.core.Poll(ctx, func(tx *store.Tx) (err error) {
		all, err = store.All(tx, listScheduledDirectories, nil, func(row store.Row) (d scheduled, err error) {
			err = row.Scan(&d.id, &d.due)
			return d, err
		})
		return err
	}); err != nil {
		return 0, err
	}
	for _, next := range all {
		left := store.Time(next.due).Sub(l.core.Now())
		if left <= 0 {
			left = syncPoll
			_, err := l.start(ctx, nil, wire.SyncRequest{}, func(tx *store.Tx) (directoryRow, error) {
				d, err := core.QueryOne(tx, getDirectory, scanDirectory, next.id)
				if err == nil && (d.nextSync == 0 || d.nextSync > store.Micros(l.core.Now())) {
					err = errSyncRunning // another instance was first
				}
				return d, err
			})
			if err != nil && !errors.Is(err, errSyncRunning) && !errors.Is(err, store.ErrNone) {
				return 0, err
			}
		}
		wait = min(cmp.Or(wait, left), left)
	}
	return wait, nil
}

// start takes the lease of the directory that find returns, and synchronizes it in the background.
// requester is nil for a scheduled run.
func (l *ldapSync) start(ctx context.Context, requester *core.Caller, request wire.SyncRequest, find func(*store.Tx) (directoryRow, error)) (<-chan struct{}, error) {
	var d directoryRow
	if err := l.core.Update(ctx, func(tx *store.Tx) (err error) {
		if d, err = find(tx); err != nil {
			return err
		}
		now, expired := l.core.Now(), d.lease
		if d.leaseUntil > store.Micros(now) {
			return errSyncRunning
		}
		d.lease = id.New("r_")
		if _, err = tx.Exec(setDirectoryLease, d.lease, store.Micros(now.Add(syncLease)), d.id, expired); err != nil || requester == nil {
			return err
		}
		return l.core.Record(tx, requester.NewEntry("directory.sync.request", d.organisation, fmt.Sprintf("%s: dry run %t, %d removals confirmed", d.id, request.DryRun, request.AllowRemovals)))
	}); err != nil {
		return nil, err
	}
	finished := make(chan struct{})
	l.tasks.Go("directory synchronization", func(ctx context.Context) error {
		defer l.changed.Ring()
		defer close(finished)
		if err := l.finish(ctx, d, request.DryRun, l.synchronize(ctx, d, request)); err != nil {
			l.core.Log.Warn("identity: storing the result of a directory synchronization failed", "directory", d.id, "err", err)
		}
		return nil
	})
	return finished, nil
}

// findForRequest returns an LDAP directory that the caller may still manage.
func (l *ldapSync) findForRequest(tx *store.Tx, c *core.Caller, directory string) (directoryRow, error) {
	if err := c.Reauthorize(tx, policy.Accounts); err != nil {
		return directoryRow{}, err
	}
	d, err := findDirectory(tx, c, directory)
	if err != nil {
		return d, err
	}
	return d, d.requireType(wire.DirectoryLDAP)
}

// syncNow starts a new run, after the one in progress, which may have read the directory too early.
func (l *ldapSync) syncNow(ctx context.Context, c *core.Caller, directory string, request wire.SyncRequest) error {
	timeout := time.After(ldapRequestWait)
	for {
		finished, err := l.start(ctx, c, request, func(tx *store.Tx) (directoryRow, error) { return l.findForRequest(tx, c, directory) })
		var retry <-chan time.Time
		if errors.Is(err, errSyncRunning) {
			retry = time.After(200 * time.Millisecond)
		} else if err != nil {
			return l.core.ReportError(ctx, err)
		}
		select {
		case <-retry:
			continue
		case <-finished:
		case <-timeout:
		case <-ctx.Done():
		}
		if err != nil {
			return problem.New(http.StatusConflict, err.Error(), "try again when it has finished")
		}
		return nil
	}
}

func (l *ldapSync) findPool(directory string) *ldapdir.Pool {
	pool, _ := l.pools.LoadOrStore(directory, new(ldapdir.Pool))
	return pool.(*ldapdir.Pool)
}

func (l *ldapSync) readDirectory(ctx context.Context, d directoryRow) (ldapdir.Snapshot, error) {
	settings, err := d.unwrapLDAP(l.secrets)
	if err != nil {
		return ldapdir.Snapshot{}, err
	}
	return l.findPool(d.id).Read(ctx, settings)
}

func (l *ldapSync) testConnection(ctx context.Context, c *core.Caller, directory string) (wire.DirectoryTest, error) {
	var d directoryRow
	if err := l.core.UpdateAsCaller(ctx, c, policy.Accounts, func(tx *store.Tx) (_ core.Entry, err error) {
		d, err = l.findForRequest(tx, c, directory)
		return c.NewEntry("directory.test", d.organisation, d.id), err
	}); err != nil {
		return wire.DirectoryTest{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, ldapRequestWait)
	defer cancel()
	settings, err := d.unwrapLDAP(l.secrets)
	if err != nil {
		step := wire.DirectoryTestStep{Step: "bind", Status: "fail", Detail: err.Error(), Hint: "enter the bind password and the client key again"}
		return wire.DirectoryTest{Steps: []wire.DirectoryTestStep{step}}, nil
	}
	return ldapdir.Check(ctx, settings), nil
}

// renewLease fails if the run no longer holds the lease.
func (l *ldapSync) renewLease(tx *store.Tx, d directoryRow) error {
	renewed, err := tx.Exec(setDirectoryLease, d.lease, store.Micros(l.core.Now().Add(syncLease)), d.id, d.lease)
	if err == nil && renewed == 0 {
		return errLeaseLost
	}
	return err
}

func (l *ldapSync) keepLease(ctx context.Context, d directoryRow, cancel func()) {
	for {
		select {
		case <-time.After(syncLease / 4):
			if errors.Is(l.core.Update(ctx, func(tx *store.Tx) error { return l.renewLease(tx, d) }), errLeaseLost) {
				cancel()
			}
		case <-ctx.Done():
			return
		}
	}
}

// synchronize reads a directory whose lease it holds, and applies it.
func (l *ldapSync) synchronize(ctx context.Context, d directoryRow, request wire.SyncRequest) wire.SyncReport {
	ctx, cancel := context.WithTimeout(ctx, syncTimeout)
	var renewing sync.WaitGroup
	renewing.Go(func() { l.keepLease(ctx, d, cancel) })
	defer renewing.Wait()
	defer cancel()

	report := wire.SyncReport{Outcome: wire.SyncSucceeded, Started: l.core.Now().UTC()}
	run := &ldapRun{provisioner: l.provisioners.newProvisioner(d), sync: l, allowedRemovals: request.AllowRemovals}
	run.dryRun = request.DryRun
	snapshot, err := l.readDirectory(ctx, d)
	if err == nil {
		err = run.applySnapshot(ctx, snapshot)
	}
	if err == nil && run.blockedBy == "" && snapshot.UnknownStatus != nil {
		err = snapshot.UnknownStatus
	}
	var failure *ldapdir.Error
	switch {
	case errors.As(err, &failure):
		report.Outcome, report.Error, report.Hint = wire.SyncFailed, cleanText(err.Error(), 1000), cleanText(failure.Hint, 1000)
	case err != nil:
		report.Outcome, report.Error = wire.SyncFailed, cleanText(err.Error(), 1000)
	case run.blockedBy != "":
		report.Outcome, report.Error = wire.SyncBlocked, run.blockedBy
		report.Hint = fmt.Sprintf("check the base DN and the filters; if this is intended, synchronize and allow %d removals", run.removals)
	}
	report.Finished, report.Removals, report.ProvisioningReport = l.core.Now().UTC(), run.removals, run.report
	return report
}

// finish stores a report, schedules the next run and releases the lease. It audits and logs a run only
// if that changed something or ended differently from the one before.
func (l *ldapSync) finish(ctx context.Context, d directoryRow, dryRun bool, report wire.SyncReport) error {
	var previous wire.SyncReport
	text, err := core.EncodeJSON(report)
	if err := errors.Join(err, core.DecodeJSON(cmp.Or(d.lastSync, "{}"), &previous)); err != nil {
		return err
	}
	noteworthy := false
	switch {
	case ctx.Err() != nil: // the service is stopping, and the run stays due
	case dryRun:
		d.lastDryRun = text
	default:
		l.core.Counters.Update(func(all *counters.IdentityCounters) { all.DirectorySyncs[report.Outcome]++ })
		d.lastSync, noteworthy = text, len(report.Changes) > 0 || report.Outcome != previous.Outcome || report.ProblemCount != previous.ProblemCount
		if report.Outcome == wire.SyncSucceeded {
			d.lastSuccess = store.Micros(report.Finished)
		}
		if !d.Paused {
			d.nextSync = store.Micros(report.Finished.Add(time.Duration(d.LDAP.IntervalSeconds) * time.Second))
		}
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
	defer cancel()
	summary := fmt.Sprintf("%d created, %d updated, %d disabled, %d enabled, %d problems", report.Created, report.Updated, report.Disabled, report.Enabled, report.ProblemCount)
	err = l.core.Update(ctx, func(tx *store.Tx) error {
		held, err := tx.Exec(finishDirectorySync, d.lastSuccess, d.nextSync, d.lastSync, d.lastDryRun, d.id, d.lease)
		if noteworthy = noteworthy && (held > 0 || err != nil); err != nil || !noteworthy {
			return err
		}
		return l.core.Record(tx, core.Entry{Organisation: d.organisation, Event: "directory.sync", Actor: d.id, Object: summary, Reason: core.Cause(report.Error)})
	})
	if noteworthy && report.Outcome == wire.SyncSucceeded {
		l.core.Log.Info("identity: directory synchronized", "directory", d.Name, "result", summary)
	} else if noteworthy {
		l.core.Log.Warn("identity: directory synchronization incomplete", "directory", d.Name, "outcome", report.Outcome, "err", report.Error, "hint", report.Hint)
	}
	return err
}
