package library

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/feature/recording/catalog"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const retentionInterval = time.Hour

// Causes of a deletion.
const (
	causeOwner     = "owner"
	causeOperator  = "operator"
	causeRetention = "retention"
)

var (
	errHeld    = fmt.Errorf("%w: the recording is under a legal hold", admin.ErrRefused)
	errRunning = fmt.Errorf("%w: the recording is still running", admin.ErrRefused)
)

// DeleteRecording implements admin.RecordingLibrary.
func (l *Library) DeleteRecording(ctx context.Context, id string) error {
	if l.cfg.Directory != "" {
		if err := l.inventory.scan(ctx, true); err != nil {
			return err
		}
	}
	err := l.deleteRecording(ctx, id, Event{Detail: causeOperator})
	if errors.Is(err, admin.ErrNotFound) {
		if _, listErr := l.findChain(ctx, nil, id); listErr == nil {
			return newUnavailableError("the node that stores the recording has not registered it yet")
		}
	}
	return err
}

// deleteRecording deletes the recording that has a part with this ID. e has the cause, and the
// account of an owner. Other nodes remove their copies when they next poll the catalog.
func (l *Library) deleteRecording(ctx context.Context, part string, e Event) error {
	err := updateWithoutCopy(ctx, l, func(tx *store.Tx, requireNoCopy func(recording string) error) error {
		d, err := catalog.GetDirectory(tx, part)
		if err != nil {
			return err
		}
		all, err := catalog.GetRecording(tx, d.Recording)
		if err != nil {
			return err
		}
		if d.Deleted || e.Detail == causeOwner && all.Owner() != e.Actor {
			return admin.ErrNotFound
		}
		if e.Room, e.Recording = d.Room, d.Recording; all.IsRunning(time.Now()) {
			return errRunning
		}
		if err := checkHolds(tx, l.cfg.Accounts, d.Recording, all.Owner()); err != nil {
			return err
		}
		if err := requireNoCopy(d.Recording); err != nil {
			return err
		}
		for _, p := range all.ListParts() {
			if l.cfg.Bucket != nil && p.OnDisk && p.Node != l.cfg.Node { // so that any node removes its journal
				if err := catalog.MarkInBucket(tx, p.ID); err != nil {
					return err
				}
			}
		}
		return catalog.DeleteRecording(tx, d.Recording)
	})
	switch e.Name = "recording.deleted"; {
	case errors.Is(err, errHeld) && e.Detail != causeRetention:
		l.counters.heldDeletions.Add(1)
		e.Refused, e.Detail = true, "legal hold"
		l.cfg.Audit(e)
	case err == nil:
		l.counters.deletions.Add(1)
		l.cfg.Audit(e)
		notify(l.inventory.wake)
	}
	return err
}

// deleteExpired applies the retention period, and removes the entries that no recording has used.
func (l *Library) deleteExpired(ctx context.Context) error {
	err := l.update(ctx, func(tx *store.Tx) error { return catalog.DeleteAbandoned(tx, time.Now()) })
	if err != nil || l.cfg.Keep == 0 {
		return err
	}
	if err := l.inventory.scan(ctx, false); err != nil {
		return err
	}
	var parts []string
	err = l.view(ctx, func(tx *store.Tx) error {
		now, err := tx.RetentionTime(time.Now())
		if err == nil {
			parts, err = catalog.ListExpired(tx, now.Add(-l.cfg.Keep))
		}
		return err
	})
	for _, part := range parts {
		failure := l.deleteRecording(ctx, part, Event{Detail: causeRetention})
		if failure != nil && !errors.Is(failure, admin.ErrRefused) && !errors.Is(failure, admin.ErrNotFound) {
			return failure
		}
	}
	return err
}

// CountBefore returns the number of recordings that ended before a time. It includes those under a
// legal hold, which the number must not reveal.
func (l *Library) CountBefore(ctx context.Context, before time.Time) (count int64, err error) {
	if l.cfg.Directory != "" {
		if err := l.inventory.scan(ctx, true); err != nil {
			return 0, err
		}
	}
	err = l.view(ctx, func(tx *store.Tx) error {
		parts, err := catalog.ListExpired(tx, before)
		count = int64(len(parts))
		return err
	})
	return count, err
}
