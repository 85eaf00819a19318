package auditlog

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/holdcheck"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const deletionBatch = 1000

var (
	listOldest   = core.Domain.Query(`SELECT number, at, actor, device, object || ' ' || reason FROM id_audit WHERE number > ? ORDER BY number LIMIT ?`)
	deleteRecord = core.Domain.Query(`DELETE FROM id_audit WHERE number = ?`)
	countBefore  = core.Domain.Query(`SELECT count(*) FROM id_audit WHERE at < ?`)
)

// FindHeld returns those of the accounts that a legal hold covers.
type FindHeld func(ctx context.Context, accounts []string) ([]string, error)

type agedRecord struct {
	number              int64
	actor, device, text string
	accounts            []string // that it names
}

// DeleteBefore deletes the records from before a time, except those that name a held account by its ID,
// by a present or former address, or by one of its devices.
func (l *Log) DeleteBefore(ctx context.Context, cutoff time.Time, findHeld FindHeld) error {
	var names aliases
	isHeld := map[string]bool{} // the others are checked for each batch, because a hold may begin meanwhile
	isKept := func(r agedRecord) bool {
		return slices.ContainsFunc(r.accounts, func(a string) bool { return isHeld[a] })
	}
	for after := int64(0); ; {
		records, last, err := l.listExpired(ctx, after, cutoff)
		if err == nil && len(records) > 0 && names == nil {
			names, err = core.Read(ctx, l.core, readAliases)
		}
		if err != nil || len(records) == 0 {
			return err
		}
		var unknown []string
		for i := range records {
			r := &records[i]
			if r.device != "" && isAccountID(r.actor) && names[r.device] == nil { // id_device forgets a device long before the log does
				names[r.device] = []string{r.actor}
			}
			if r.accounts = names.findAccounts(r.actor + " " + r.device + " " + r.text); !isKept(*r) {
				unknown = append(unknown, r.accounts...)
			}
		}
		slices.Sort(unknown)
		held, err := findHeld(ctx, slices.Compact(unknown))
		if err != nil {
			return err
		}
		for _, account := range held {
			isHeld[account] = true
		}
		records = slices.DeleteFunc(records, isKept)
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
			var r agedRecord
			err := row.Scan(&r.number, &at, &r.actor, &r.device, &r.text)
			if last = r.number; at < store.Micros(cutoff) {
				records = append(records, r)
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
			if !core.CallerOf(ctx).Transport.Appliance {
				return nil, problem.New(http.StatusForbidden, "only the appliance counts audit records", "")
			}
			return route.Respond(core.Read(ctx, l.core, func(tx *store.Tx) (out holdcheck.AuditCount, err error) {
				err = tx.One(countBefore, []any{store.Micros(in.Before)}, &out.Records)
				return out, err
			}))
		})
}
