package activity

import (
	"context"
	"errors"
	"io/fs"

	"github.com/sotto-edge/sotto/internal/storage/localcopy"
)

const (
	segmentPrefix = "activity-"
	maxSegments   = 400 // of about rowsAtOnce rows
)

var errSpoolFull = errors.New("activity: the spool is full")

// spool lists the files, called segments, of the rows that the database did not take. A row keeps its
// primary key there, so it is stored once however often a segment is sent.
type spool struct {
	names []string
	open  bool         // the last segment takes further rows
	tail  []spooledRow // its content
}

// spooledRow is the format of a row in a segment.
type spooledRow struct {
	Row
	ID string
}

// spoolRows appends rows to the last segment.
func (l *Log) spoolRows(rows []Row) error {
	s := &l.spool
	if !s.open || len(s.tail) >= rowsAtOnce {
		if len(s.names) >= maxSegments {
			return errSpoolFull
		}
		s.names, s.open, s.tail = append(s.names, segmentPrefix+rows[0].id), true, nil
	}
	tail := s.tail
	for _, r := range rows {
		tail = append(tail, spooledRow{r, r.id})
	}
	err := l.cfg.Spool.Write(s.names[len(s.names)-1], l.cfg.Now(), tail)
	if err == nil {
		s.tail = tail
	}
	return err
}

// drainSpool moves the segments into the database. A damaged one is recorded as a loss.
func (l *Log) drainSpool(ctx context.Context) error {
	dir := l.cfg.Spool
	for s := &l.spool; len(s.names) > 0; s.names = s.names[1:] {
		var saved []spooledRow
		if _, err := dir.ReadAnyAge(s.names[0], &saved); errors.Is(err, localcopy.ErrDamaged) {
			l.cfg.Log.Warn("buffered entries of the activity log are lost", "err", err)
			l.Add(Entry{Kind: Failure, Event: "activity.lost", Outcome: Failed, Reason: err.Error()})
		} else if err == nil {
			if err := l.insertRows(ctx, restoreRows(saved)); err != nil {
				return err
			}
		} else if !errors.Is(err, fs.ErrNotExist) {
			continue // the directory reports it, and the next start tries again
		}
		_ = dir.Remove(s.names[0]) // likewise
	}
	l.spool = spool{}
	return nil
}

func restoreRows(saved []spooledRow) (rows []Row) {
	for _, r := range saved {
		r.id = r.ID
		rows = append(rows, r.Row)
	}
	return rows
}
