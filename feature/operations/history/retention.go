package history

import (
	"context"
	"errors"
	"math"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// maxStoredSegments bounds the history at about 1 GB.
const maxStoredSegments = 250_000

const deleteBatch = 1000 // segments in a transaction

// roomShare divides the limit into what one room keeps while the history is full.
const roomShare = 10

var (
	countSegments    = Domain.Query(`SELECT count(*) FROM history_segment`)
	countMeetings    = Domain.Query(`SELECT count(*) FROM history_meeting WHERE seen < ?`)
	findOldest       = Domain.Query(`SELECT id FROM history_meeting WHERE started < ? AND seen < ? ORDER BY started LIMIT 1`)
	findLargestRoom  = Domain.Query(`SELECT m.room, count(*) FROM history_segment s JOIN history_meeting m ON m.id = s.meeting GROUP BY m.room ORDER BY 2 DESC LIMIT 1`)
	findOldestOfRoom = Domain.Query(`SELECT id FROM history_meeting WHERE room = ? ORDER BY started LIMIT 1`)
	deleteSegments   = Domain.Query(`DELETE FROM history_segment WHERE id IN (SELECT id FROM history_segment WHERE meeting = ? LIMIT ?)`)
	deleteMeeting    = Domain.Query(`DELETE FROM history_meeting WHERE id = ? AND NOT EXISTS (SELECT 1 FROM history_segment WHERE meeting = ?)`)
	listAccounts     = Domain.Query(`SELECT account FROM history_segment WHERE account > '' UNION SELECT organizer FROM history_meeting WHERE organizer > ''`)
	eraseNames       = Domain.Query(`UPDATE history_segment SET name = '', search = '', account = '' WHERE account = ?`)
	eraseTitles      = Domain.Query(`UPDATE history_meeting SET title = '', search = '', organizer = '' WHERE organizer = ?`)
)

// EraseAccount removes the name, the ID and the meeting titles of USER or USER@DOMAIN from the history.
func EraseAccount(tx *store.Tx, account string) (err error) {
	user, _, _ := strings.Cut(account, "@")
	if _, err = tx.Exec(eraseNames, user); err == nil {
		_, err = tx.Exec(eraseTitles, user)
	}
	return err
}

// prune deletes the meetings that have expired or exceed the limit, and erases deleted accounts.
func (h *History) prune(ctx context.Context, now time.Time, limit int64) error {
	var stored int64
	var trusted time.Time
	var accounts []string
	if err := h.cfg.Database.View(ctx, func(tx *store.Tx) (err error) {
		if trusted, err = tx.RetentionTime(now); err != nil {
			return err
		}
		if accounts, err = store.All(tx, listAccounts, nil, scanText); err != nil {
			return err
		}
		return tx.One(countSegments, nil, &stored)
	}); err != nil {
		return err
	}
	for _, account := range accounts {
		if h.cfg.Accounts != nil && h.cfg.Accounts.Account(account).State == issuer.AccountGone {
			if err := h.cfg.Database.Update(ctx, func(tx *store.Tx) error { return EraseAccount(tx, account) }); err != nil {
				return err
			}
		}
	}
	for stored > limit {
		deleted, err := h.trimLargestRoom(ctx, stored-limit, limit/roomShare)
		if err != nil {
			return err
		}
		if stored -= deleted; deleted == 0 {
			break
		}
	}
	for days := h.cfg.Settings().KeepDays; ; {
		before := store.Micros(trusted.AddDate(0, 0, -days))
		if days == 0 || stored > limit {
			before = math.MaxInt64
		}
		switch deleted, err := h.deleteOldest(ctx, before); {
		case errors.Is(err, store.ErrNone):
			return nil
		case err != nil:
			return err
		case stored > limit && deleted == 0: // another node is pruning too
			return nil
		default:
			stored -= deleted
		}
	}
}

// trimLargestRoom deletes up to excess segments of the room that has the most, and leaves it its share. Anyone
// with a link can add segments to a room, and must not push out the meetings of the others.
func (h *History) trimLargestRoom(ctx context.Context, excess, share int64) (deleted int64, err error) {
	var room string
	var segments int64
	err = h.cfg.Database.View(ctx, func(tx *store.Tx) error { return tx.One(findLargestRoom, nil, &room, &segments) })
	for excess = min(excess, segments-max(share, deleteBatch)); err == nil && deleted < excess; {
		var batch int64
		err = h.cfg.Database.Update(ctx, func(tx *store.Tx) (err error) {
			var meeting string
			if err = tx.One(findOldestOfRoom, []any{room}, &meeting); err == nil {
				batch, err = deleteFromMeeting(tx, meeting, min(deleteBatch, excess-deleted))
			}
			return err
		})
		deleted += batch
	}
	if errors.Is(err, store.ErrNone) { // another node is pruning too
		err = nil
	}
	return deleted, err
}

// deleteFromMeeting deletes some segments of a meeting, and the meeting with the last of them.
func deleteFromMeeting(tx *store.Tx, meeting string, count int64) (segments int64, err error) {
	if segments, err = tx.Exec(deleteSegments, meeting, count); err == nil {
		_, err = tx.Exec(deleteMeeting, meeting, meeting)
	}
	return segments, err
}

// deleteOldest deletes a batch of the oldest meeting that ended before a time.
func (h *History) deleteOldest(ctx context.Context, before int64) (segments int64, err error) {
	var meeting string
	if err := h.cfg.Database.View(ctx, func(tx *store.Tx) error { return tx.One(findOldest, []any{before, before}, &meeting) }); err != nil {
		return 0, err
	}
	err = h.cfg.Database.Update(ctx, func(tx *store.Tx) (err error) {
		segments, err = deleteFromMeeting(tx, meeting, deleteBatch)
		return err
	})
	return segments, err
}

// CountBefore returns the number of meetings that ended before a time.
func (h *History) CountBefore(ctx context.Context, before time.Time) (count int64, err error) {
	err = h.cfg.Database.View(ctx, func(tx *store.Tx) error { return tx.One(countMeetings, []any{store.Micros(before)}, &count) })
	return count, err
}
