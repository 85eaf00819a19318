package auditarchive

import (
	"context"
	"errors"
	"fmt"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
)

var listTruncated = audit.Domain.Query(`SELECT org FROM audit_head h WHERE NOT EXISTS (SELECT 1 FROM audit_row r WHERE r.org = h.org AND r.seq = 1)`)

// CheckRestored compares the archives in a directory with the checkpoints of a database, which may be sealed.
// It returns the number of records that precede the oldest file, and fails if later ones are missing or changed.
func CheckRestored(ctx context.Context, database store.Config, dir string) (absent int64, err error) {
	s, err := store.Inspect(ctx, database)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	var orgs []string
	if err := s.View(ctx, func(tx *store.Tx) (err error) {
		orgs, err = store.All(tx, listTruncated, nil, func(row store.Row) (org string, err error) {
			err = row.Scan(&org)
			return org, err
		})
		return err
	}); err != nil {
		return 0, err
	}
	for _, org := range orgs {
		checkpoint, err := findCheckpoint(ctx, s, org)
		if err != nil {
			return 0, err
		}
		r, err := Verify([]string{dir}, org, checkpoint, nil)
		if err != nil {
			return 0, err
		} else if p, found := r.findBreak(); found {
			return 0, fmt.Errorf("the audit records of %s up to %s", org, p)
		}
		absent += r.First - 1
	}
	return absent, nil
}
