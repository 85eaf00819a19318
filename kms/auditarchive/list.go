package auditarchive

import (
	"context"
	"errors"
	"fmt"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
)

const listPageRows = 1000

// OmissionError reports rows that List has left out.
type OmissionError struct {
	First, Last int64
	Cause       string
}

// Error implements error.
func (e OmissionError) Error() string {
	return fmt.Sprintf("rows %d to %d are left out: %s", e.First, e.Last, e.Cause)
}

// List visits the rows of a chain that follow a given one, oldest first, whether they are in the
// database or in archives in some directories. The KMS may archive rows meanwhile. If some rows are in
// neither, List visits the others and returns an OmissionError for each range.
func List(ctx context.Context, s *store.Store, dirs []string, org string, after int64, visit func(audit.Row) error) error {
	var omissions error
	for {
		var rows []audit.Row
		if err := s.View(ctx, func(tx *store.Tx) (err error) {
			rows, err = audit.Rows(tx, org, after, listPageRows)
			return err
		}); err != nil {
			return err
		} else if len(rows) == 0 {
			return omissions
		}
		if rows[0].Seq > after+1 {
			checkpoint, err := findCheckpoint(ctx, s, org)
			if err != nil {
				return err
			}
			if checkpoint.Seq > after {
				omission, err := listArchived(dirs, org, after, checkpoint, visit)
				if err != nil {
					return err
				}
				omissions, after = errors.Join(omissions, omission), checkpoint.Seq
				continue
			}
		}
		for _, r := range rows {
			if r.Seq > after+1 {
				omissions = errors.Join(omissions, OmissionError{after + 1, r.Seq - 1, "they were deleted from the database"})
			}
			if err := visit(r); err != nil {
				return err
			}
			after = r.Seq
		}
	}
}

func listArchived(dirs []string, org string, after int64, checkpoint audit.Anchor, visit func(audit.Row) error) (omission, err error) {
	r, err := verifyAfter(dirs, org, after, checkpoint, nil)
	if err != nil {
		return nil, err
	}
	if p, found := r.findBreak(); found {
		omission = OmissionError{after + 1, r.First - 1, p.What}
	} else if r.First > after+1 {
		omission = OmissionError{after + 1, r.First - 1, "their archives were removed"}
	}
	for i := len(r.links) - 1; i >= 0; i-- {
		f := r.links[i][0]
		var rows []audit.Row
		if s, err := readPath(f.path, func(row audit.Row) { rows = append(rows, row) }); err != nil || s != f.span {
			return nil, errors.Join(fmt.Errorf("%s has changed during the listing", f.path), err)
		}
		for _, row := range rows[max(0, after-f.previous.Seq):] {
			if err := visit(row); err != nil {
				return nil, err
			}
		}
	}
	return omission, nil
}
