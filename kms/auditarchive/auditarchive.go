// Package auditarchive moves the old records of a KMS's audit log into files
// (docs/reference/kms.md#archives). Call [Archiver.ArchiveDue] periodically. [Verify] and [List] read
// the files.
//
// Guarantees:
//   - A record leaves the database only once its file is durable, the whole chain has verified, and
//     any syslog server has been sent it.
//   - An interruption loses nothing. It may leave a file that no checkpoint names.
package auditarchive

import (
	"context"
	"fmt"
	"math"
	"path/filepath"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/decision"
)

const (
	// MinDays and MaxDays limit Archiver.Days.
	MinDays, MaxDays = 7, 36500

	day = 24 * time.Hour
	// fileRows bounds the time for which key releases wait.
	fileRows = 10_000
	// resentRows is how many rows the sink repeats, because syslog acknowledges nothing.
	resentRows = 100
	// maxForwardingDelay is the age from which an unsent row means that the sink is behind.
	maxForwardingDelay = time.Hour
)

var selectSent = audit.Domain.Query(`SELECT coalesce(max(seq), 0) FROM audit_sink WHERE org = ?`)

// LocateDirectory returns the directory of the archives in a KMS's data directory.
func LocateDirectory(data string) string { return filepath.Join(data, "audit-archives") }

// Archiver archives the chain of one organization.
type Archiver struct {
	decision.Ledger
	Dir  string
	Days int
}

// ArchiveDue archives the records that are older than Days, once there are those of a day.
func (a Archiver) ArchiveDue(ctx context.Context, systemTime time.Time) error {
	var cutoff time.Time
	var oldest []audit.Row
	sent := int64(math.MaxInt64)
	if err := a.Store.View(ctx, func(tx *store.Tx) error {
		now, err := tx.RetentionTime(systemTime)
		if cutoff = now.Add(-time.Duration(a.Days) * day); err == nil && a.Sink != nil {
			err = tx.One(selectSent, []any{a.Host}, &sent)
		}
		if err == nil {
			oldest, err = audit.Rows(tx, a.Host, 0, 1)
		}
		return err
	}); err != nil || len(oldest) == 0 || oldest[0].At.After(cutoff.Add(-day)) {
		return err
	}
	report, err := a.Keyring.Audit().Verify(ctx, a.Store, a.Host)
	if err != nil || report.Sealed {
		return err
	} else if len(report.Problems) > 0 {
		return stopError{fmt.Errorf("the audit log is not intact (%s); run `sotto kms audit verify`", report.Problems[0]), Stop{NotIntact, report.Problems[0].String()}}
	}
	for position, last := report.Archived, min(report.Head.Seq, sent-resentRows); ; {
		next, err := a.archiveBatch(ctx, position, last, cutoff)
		if err != nil {
			return err
		} else if next == position {
			return a.checkForwarding(ctx, position.Seq, sent, cutoff, systemTime)
		}
		position = next
	}
}

// checkForwarding fails if rows are overdue while the syslog server is behind.
func (a Archiver) checkForwarding(ctx context.Context, archived, sent int64, cutoff, now time.Time) error {
	return a.Store.View(ctx, func(tx *store.Tx) error {
		oldest, err := audit.Rows(tx, a.Host, archived, 1)
		if err != nil || len(oldest) == 0 || oldest[0].At.After(cutoff.Add(-day)) {
			return err
		}
		unsent, err := audit.Rows(tx, a.Host, sent, 1)
		if err != nil || len(unsent) == 0 || now.Sub(unsent[0].At) < maxForwardingDelay {
			return err
		}
		return stopError{fmt.Errorf("the syslog server has not been sent the records from row %d on", unsent[0].Seq), Stop{NotForwarded, fmt.Sprint(unsent[0].Seq)}}
	})
}

// archiveBatch archives the rows after a position into one file, and returns the new position.
func (a Archiver) archiveBatch(ctx context.Context, position audit.Anchor, last int64, cutoff time.Time) (audit.Anchor, error) {
	var rows []audit.Row
	if err := a.Store.View(ctx, func(tx *store.Tx) (err error) {
		rows, err = audit.Rows(tx, a.Host, position.Seq, fileRows)
		return err
	}); err != nil {
		return position, err
	}
	end := position
	for _, r := range rows {
		if r.Seq > last || !r.At.Before(cutoff) {
			break
		}
		next := chainRow(end, r)
		if r.Seq != end.Seq+1 || next.Hash != r.Hash {
			return position, fmt.Errorf("row %d of the audit log has changed since its verification", end.Seq+1)
		}
		end = next
	}
	if end == position {
		return position, nil
	}
	if err := writeFile(a.Dir, a.Host, position, end, rows[:end.Seq-position.Seq]); err != nil {
		return position, fmt.Errorf("write an archive of the audit log: %w", err)
	}
	return end, a.Update(ctx, func(tx *store.Tx) (audit.Entry, error) {
		return audit.Entry{}, a.Keyring.Audit().Truncate(tx, a.Host, position.Seq+1, end)
	})
}

func chainRow(previous audit.Anchor, r audit.Row) audit.Anchor {
	if previous.Seq == 0 {
		return r.Chain(nil)
	}
	return r.Chain(previous.Hash[:])
}
