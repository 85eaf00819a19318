// Package auditlog serves searches of the audit log, which package core writes, and deletes its old records.
package auditlog

import (
	"context"
	"math"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/feature/identity/search"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// auditWindow is how many record numbers one filtered request examines. It bounds the time of a
// search in a log of any size.
const auditWindow = 50_000

const selectAudit = `SELECT number, at, event, outcome, reason, actor, device, object FROM id_audit
		WHERE organisation = ? AND number > ? AND number < ? AND ? IN ('', actor) AND ? IN ('', outcome) AND at >= ? AND at < ?
		AND (? = '%' OR event LIKE ? ESCAPE '\')
		AND (? = '%%' OR lower(event || ' ' || reason || ' ' || actor || ' ' || device || ' ' || object) LIKE lower(?) ESCAPE '\') ORDER BY number`

var (
	searchAuditOldestFirst = core.Domain.Query(selectAudit + ` LIMIT ?`)
	searchAuditNewestFirst = core.Domain.Query(selectAudit + ` DESC LIMIT ?`)
)

type auditPage struct {
	Organisation string `query:"organisation" maxLength:"253" doc:"Domain of the organisation. For operators; other users see their own organisation."`
	After        int64  `query:"after" minimum:"0" doc:"Only records with a higher number."`
	Before       int64  `query:"before" minimum:"0" doc:"Only records with a lower number."`
	Order        string `query:"order" enum:"oldest,newest" default:"oldest"`
	Event        string `query:"event" maxLength:"64" doc:"Prefix of the event, such as support. or session.open."`
	Actor        string `query:"actor" maxLength:"254"`
	Outcome      string `query:"outcome" enum:"done,refused"`
	Search       string `query:"search" maxLength:"254" doc:"Substring of the event, reason, actor, device or object."`
	Limit        int    `query:"limit" minimum:"1" maximum:"1000" default:"100"`

	Since time.Time `query:"since" doc:"Only records at or after this time."`
	Until time.Time `query:"until" doc:"Only records before this time."`
}

// Log serves the audit log.
type Log struct {
	core *core.Core
}

// New returns a Log.
func New(core *core.Core) *Log {
	return &Log{core: core}
}

// Register adds the operations to the API.
func (l *Log) Register(api huma.API) {
	l.registerCount(api)
	huma.Register(api, route.Describe("audit", http.MethodGet, "/v1/audit", "List audit records, by default oldest first", route.Needs{Level: route.SignedInOrOperator, Right: policy.Audit}, 200, 400, 404),
		func(ctx context.Context, in *auditPage) (*route.Body[wire.Records], error) {
			return route.Respond(l.listRecords(ctx, core.CallerOf(ctx), in))
		})
}

func (l *Log) listRecords(ctx context.Context, c *core.Caller, in *auditPage) (wire.Records, error) {
	organisation, err := search.ResolveScope(c, in.Organisation, in.Event, in.Actor, in.Search)
	if err != nil {
		return wire.Records{}, err
	}
	event, pattern := search.EscapeLike.Replace(in.Event)+"%", search.ToSubstringPattern(in.Search)
	since, until := store.Micros(in.Since), int64(math.MaxInt64)
	if !in.Until.IsZero() {
		until = store.Micros(in.Until)
	}
	return core.Read(ctx, l.core, func(tx *store.Tx) (out wire.Records, err error) {
		newest, err := core.ReadCounter(tx, "audit")
		if err != nil {
			return out, err
		}
		query, after, before := searchAuditOldestFirst, in.After, newest+1
		if in.Before > 0 {
			before = min(before, in.Before)
		}
		if in.Order == "newest" {
			query = searchAuditNewestFirst
		}
		switch isFiltered := in.Event+in.Actor+in.Outcome+in.Search != "" || !in.Since.IsZero() || !in.Until.IsZero(); {
		case !isFiltered || before-after <= auditWindow+1:
		case in.Order == "newest":
			after, out.Next = before-auditWindow-1, before-auditWindow
		default:
			before, out.Next = after+auditWindow+1, after+auditWindow
		}
		found, err := store.All(tx, query, []any{organisation, after, before, in.Actor, in.Outcome, since, until, event, event, pattern, pattern, in.Limit}, scanRecord)
		out.Rows = append([]wire.Record{}, found...)
		if len(found) == in.Limit {
			out.Next = found[len(found)-1].Number
		}
		return out, err
	})
}

func scanRecord(row store.Row) (r wire.Record, err error) {
	var at int64
	err = row.Scan(&r.Number, &at, &r.Event, &r.Outcome, &r.Reason, &r.Actor, &r.Device, &r.Object)
	r.At = store.Time(at)
	return r, err
}
