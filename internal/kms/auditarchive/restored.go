package auditarchive

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/internal/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/seal"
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
		report, err := audit.New(seal.New(time.Now), time.Now).Verify(ctx, s, org)
		if err != nil {
			return 0, err
		}
		first, problems := Verify([]string{dir}, org, report.Archived, nil)
		if len(problems) > 0 {
			return 0, fmt.Errorf("the audit records of %s up to %s", org, problems[0])
		}
		absent += first - 1
	}
	return absent, nil
}
