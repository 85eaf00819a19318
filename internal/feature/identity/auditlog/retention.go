package auditlog

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/feature/identity/core"
	"github.com/sotto-edge/sotto/internal/feature/identity/holdcheck"
	"github.com/sotto-edge/sotto/internal/feature/identity/route"
	"github.com/sotto-edge/sotto/internal/feature/identity/tokens"
	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/internal/store"
)

const deletionBatch = 1000

var (
	listOldest   = core.Domain.Query(`SELECT number, at, actor || ' ' || object FROM id_audit WHERE number > ? ORDER BY number LIMIT ?`)
	deleteRecord = core.Domain.Query(`DELETE FROM id_audit WHERE number = ?`)
	countBefore  = core.Domain.Query(`SELECT count(*) FROM id_audit WHERE at < ?`)

	accountID = lazyregexp.New(`\b[ub]_[a-z0-9]+`)
)

// FindHeld returns those of the accounts that a legal hold covers.
type FindHeld func(ctx context.Context, accounts []string) ([]string, error)

type agedRecord struct {
	number   int64
	accounts []string
}

// DeleteBefore deletes the records from before a time, except those that name a held account.
func (l *Log) DeleteBefore(ctx context.Context, cutoff time.Time, findHeld FindHeld) error {
	isHeld := map[string]bool{}
	for after := int64(0); ; {
		records, last, err := l.listExpired(ctx, after, cutoff)
		if err != nil || len(records) == 0 {
			return err
		}
		var unknown []string
		for _, r := range records {
			for _, account := range r.accounts {
				if _, known := isHeld[account]; !known {
					isHeld[account], unknown = false, append(unknown, account)
				}
			}
		}
		held, err := findHeld(ctx, unknown)
		if err != nil {
			return err
		}
		for _, account := range held {
			isHeld[account] = true
		}
		records = slices.DeleteFunc(records, func(r agedRecord) bool {
			return slices.ContainsFunc(r.accounts, func(a string) bool { return isHeld[a] })
		})
		if err := l.core.Update(ctx, func(tx *store.Tx) error {
			for _, r := range records {
				if _, err := tx.Exec(deleteRecord, r.number); err != nil {
					return err
				}
			}
			return nil
		}); err != nil {
			return err
		}
		after = last
	}
}

// listExpired returns the expired ones of a batch of records, and the batch's last number. A few
// records from a clock that was ahead therefore do not end the deletion.
func (l *Log) listExpired(ctx context.Context, after int64, cutoff time.Time) (records []agedRecord, last int64, err error) {
	err = l.core.View(ctx, func(tx *store.Tx) error {
		records = nil
		return store.Each(tx, listOldest, []any{after, deletionBatch}, func(row store.Row) (bool, error) {
			var at int64
			var names string
			err := row.Scan(&last, &at, &names)
			if at < store.Micros(cutoff) {
				records = append(records, agedRecord{last, accountID().FindAllString(names, -1)})
			}
			return true, err
		})
	})
	return records, last, err
}

// registerCount lets the appliance say what a retention would delete. The count includes held
// records, which it must not reveal.
func (l *Log) registerCount(api huma.API) {
	huma.Register(api, route.Describe("count-audit", http.MethodGet, holdcheck.AuditCountPath, "Count the audit records from before a time (the appliance)", route.Needs{}, 200, 400, 403),
		func(ctx context.Context, in *struct {
			Before time.Time `query:"before" required:"true"`
		},
		) (*route.Body[holdcheck.AuditCount], error) {
			if !tokens.IsAppliance(ctx) {
				return nil, problem.New(http.StatusForbidden, "only the appliance counts audit records", "")
			}
			return route.Respond(core.Read(ctx, l.core, func(tx *store.Tx) (out holdcheck.AuditCount, err error) {
				err = tx.One(countBefore, []any{store.Micros(in.Before)}, &out.Records)
				return out, err
			}))
		})
}
