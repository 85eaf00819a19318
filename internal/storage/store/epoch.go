package store

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store/outage"
)

var (
	selectHistory = own.Query(`SELECT 0, epoch, kept_until, noticed FROM store_epoch
		UNION ALL SELECT 1, lane, commits, 0 FROM store_lane WHERE writer = ? ORDER BY 1, 2`)
	insertEpoch = own.Query(`INSERT INTO store_epoch (epoch, kept_until, noticed) VALUES (?, ?, ?)`)
)

// history is what a database has recorded of its epochs and of one writer.
type history struct {
	first, epoch int64 // 0: it has none
	rewinds      []outage.Rewind
	commits      map[int64]int64 // by lane
	// hasLossReport means that the last epoch is from FormatLossReport, whose argument is reportedUntil.
	hasLossReport bool
	reportedUntil int64
}

func readHistory(tx *Tx, writer int64) (history, error) {
	h := history{commits: map[int64]int64{}}
	_, err := All(tx, selectHistory, []any{writer}, func(row Row) (_ struct{}, err error) {
		var isLane, key, value, noticed int64
		if err = row.Scan(&isLane, &key, &value, &noticed); isLane == 1 {
			h.commits[key] = value
		} else {
			h.addEpoch(key, value, noticed)
		}
		return struct{}{}, err
	})
	return h, err
}

func (h *history) addEpoch(epoch, keptUntil, noticed int64) {
	if h.epoch = epoch; h.first == 0 {
		h.first = epoch
	}
	if h.hasLossReport, h.reportedUntil = noticed < 0, keptUntil; noticed <= 0 {
		return
	}
	rewind := outage.Rewind{Epoch: epoch, Noticed: Time(noticed)}
	if keptUntil != 0 {
		rewind.KeptUntil = Time(keptUntil)
	}
	h.rewinds = append(h.rewinds, rewind)
}

// beginEpoch follows the clock, which alone exceeds the lost epochs that only other nodes know.
func (h *history) beginEpoch(tx *Tx, after, keptUntil, noticed int64) error {
	h.addEpoch(max(h.epoch+1, after+1, Micros(time.Now())), keptUntil, noticed)
	_, err := tx.Exec(insertEpoch, h.epoch, keptUntil, noticed)
	return err
}

// isBehind reports whether the database has lost writes, and no later epoch accounts for that.
func (h *history) isBehind(known position) bool {
	if h.epoch != known.Epoch {
		return h.epoch < known.Epoch
	}
	for lane, commits := range known.Commits {
		if h.commits[lane] < commits {
			return true
		}
	}
	return false
}

// ReadRewinds returns the rewinds that a database has recorded, oldest first.
func ReadRewinds(tx *Tx) ([]outage.Rewind, error) {
	h, err := readHistory(tx, 0)
	return h.rewinds, err
}

// RecordRestore begins an epoch in a restored database, so that no node reports the restore as a rewind.
func RecordRestore(ctx context.Context, database string) error {
	s, err := Open(ctx, Config{Database: database, Connections: 2})
	if err != nil {
		return err
	}
	return errors.Join(s.Update(ctx, func(tx *Tx) error {
		h, err := readHistory(tx, 0)
		if err != nil {
			return err
		}
		return h.beginEpoch(tx, 0, 0, 0)
	}), s.Close())
}

// FormatLossReport returns a statement for PostgreSQL, after which the first process repairs and reports
// a rewind, even if it has seen none of the lost writes. keptUntil is zero if it is unknown.
func FormatLossReport(keptUntil time.Time) string {
	return fmt.Sprintf(`DO $$ BEGIN IF to_regclass('store_epoch') IS NOT NULL THEN
		INSERT INTO store_epoch (epoch, kept_until, noticed) SELECT greatest(max(epoch) + 1, %d), %d, -1 FROM store_epoch HAVING count(*) > 0;
		END IF; END $$`, Micros(time.Now()), max(keptUntil.UnixMicro(), 0))
}
