package identity

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/feature/identity/accounts"
	"github.com/sotto-edge/sotto/feature/identity/auditlog"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/devicepolicy"
	"github.com/sotto-edge/sotto/feature/identity/devices"
	"github.com/sotto-edge/sotto/feature/identity/directory"
	"github.com/sotto-edge/sotto/feature/identity/flow"
	"github.com/sotto-edge/sotto/feature/identity/grants"
	"github.com/sotto-edge/sotto/feature/identity/mail"
	"github.com/sotto-edge/sotto/feature/identity/provisioning"
	"github.com/sotto-edge/sotto/feature/identity/status"
	"github.com/sotto-edge/sotto/feature/identity/switches"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/periodic"
)

const (
	housekeepingInterval    = time.Minute
	idempotencyKeyRetention = 48 * time.Hour
)

// housekeeping deletes the expired rows of all parts, and disables inactive accounts.
type housekeeping struct {
	core      *core.Core
	store     *store.Store
	retention *store.RetentionClock
	users     *accounts.Users
	sessions  *devices.Sessions

	auditRetention time.Duration
	auditPrunedAt  atomic.Int64 // in Unix seconds
}

func (h *housekeeping) run(ctx context.Context) error {
	_, _ = h.retention.Advance(ctx, h.core.Now()) // records a short run too; runOnce reports failures
	job := periodic.Job{
		Name: "identity_housekeeping", Interval: housekeepingInterval, Do: h.runOnce,
		OnError: func(err error) { h.core.Log.Warn("identity: housekeeping failed", "err", err) },
	}
	if h.auditRetention > 0 {
		job.FirstDelay = time.Second
	}
	return job.Run(ctx)
}

func (h *housekeeping) runOnce(ctx context.Context) error {
	now, err := h.retention.Advance(ctx, h.core.Now())
	if err != nil {
		return err
	}
	err = h.core.Update(ctx, func(tx *store.Tx) error {
		if err := h.sessions.AnnounceUnrecorded(tx); err != nil {
			return err
		}
		for _, deleteExpired := range []func(*store.Tx, time.Time) error{
			core.DeleteExpiredChanges, accounts.DeleteExpiredCodes, flow.DeleteExpired, grants.DeleteExpired, provisioning.DeleteExpired, devices.DeleteExpired,
			status.DeleteExpired, devicepolicy.DeleteExpired, mail.DeleteExpired,
		} {
			if err := deleteExpired(tx, now); err != nil {
				return err
			}
		}
		return switches.UpdateAllAssignments(tx)
	})
	_, forgetErr := h.store.Forget(ctx, now.Add(-idempotencyKeyRetention))
	return errors.Join(err, forgetErr, h.users.DisableInactive(ctx, now), h.pruneAudit(ctx, now))
}

// pruneAudit runs hourly, because it reads the held records again each time.
func (h *housekeeping) pruneAudit(ctx context.Context, now time.Time) error {
	if h.auditRetention <= 0 || now.Sub(time.Unix(h.auditPrunedAt.Load(), 0)).Abs() < time.Hour {
		return nil
	}
	err := auditlog.New(h.core).DeleteBefore(ctx, now.Add(-h.auditRetention), directory.NewHoldFinder(h.core))
	if err == nil {
		h.auditPrunedAt.Store(now.Unix())
	}
	return err
}
