package admin

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/control/httpapi"
	"github.com/sotto-edge/sotto/internal/format/csvexport"
)

// Activity knows what was done on the node.
type Activity interface {
	// Activity returns what was done, the newest first.
	Activity(ctx context.Context, q ActivityQuery) ([]Deed, error)
}

// ActivityQuery says what is wanted. Fields left zero do not count.
type ActivityQuery struct {
	Kind, Actor, Room string
	Since, Until      time.Time
	Before            string // id of a deed: those that are older
	Limit             int

	Event, Outcome, Source, Object string

	// Search and HideReads are as in [ActivityFilter].
	Search    string
	HideReads bool
}

// Deed is something that was done, refused, or failed.
type Deed struct {
	ID      string    `json:"id"`
	At      time.Time `json:"at"`
	Kind    string    `json:"kind" enum:"admin,meeting,security,failure"`
	Event   string    `json:"event" doc:"Event name. For administrator actions, the API operation; for failures, the log message." example:"participant.joined"`
	Outcome string    `json:"outcome" enum:"done,refused,failed"`
	Reason  string    `json:"reason,omitempty"`
	Actor   string    `json:"actor,omitempty" doc:"Account ID of the actor, admin-token, token:NAME, or the ID of a participant without an account."`
	Source  string    `json:"source,omitempty" doc:"Source IP address or IPv6 prefix."`
	Room    string    `json:"room,omitempty"`
	Object  string    `json:"object,omitempty" doc:"ID of the affected object."`
	Times   int64     `json:"times" doc:"Number of occurrences since the previous identical entry."`
}

// Activity returns nothing.
func (None) Activity(context.Context, ActivityQuery) ([]Deed, error) { return nil, nil }

// Request is something that an administrator has asked for, or somebody who is none.
type Request struct {
	Operation string // its id in the description; empty: he has not shown the token
	Reads     bool   // it changes nothing
	Room      string // that it is about
	Object    string // id of the participant or allocation that it is about
	Remote    string // address of who asks
	Status    int
}

// witnessed tells of each request after it.
func witnessed(tell func(Request)) func(huma.Context, func(huma.Context)) {
	return func(ctx huma.Context, next func(huma.Context)) {
		next(ctx)
		op := ctx.Operation()
		tell(Request{
			Operation: op.OperationID, Reads: op.Method == http.MethodGet, Remote: ctx.RemoteAddr(), Status: ctx.Status(),
			Room: ctx.Param("room"), Object: cmp.Or(ctx.Param("participant"), ctx.Param("id"), ctx.Param("name")),
		})
	}
}

type (
	activityPage struct {
		ActivityFilter
		Before string `query:"before" maxLength:"100" pattern:"^[0-9]{1,18}-[a-z0-9-]+$" doc:"Only entries older than the entry with this ID. For the next page, pass the last ID of the current page."`
		Limit  int    `query:"limit" minimum:"1" maximum:"1000" default:"100"`
	}
	activityList struct {
		Body struct {
			Activity []Deed `json:"activity" nullable:"false"`
		}
	}
)

func (o operations) registerActivity(api huma.API) {
	huma.Register(api, adminaccess.Require(adminaccess.AuditRead, huma.Operation{
		OperationID: "list-activity", Method: http.MethodGet, Path: "/admin/v1/activity",
		Summary: "List actions, denied requests and failures, newest first", Errors: []int{http.StatusUnauthorized},
	}), o.listActivity)
	huma.Register(api, adminaccess.Require(adminaccess.AuditRead, httpapi.DeclareMediaType("text/csv", huma.Operation{
		OperationID: "export-activity", Method: http.MethodGet, Path: "/admin/v1/activity.csv",
		Summary: "Export the activity log as CSV (RFC 4180), newest first", Errors: []int{http.StatusUnauthorized},
	})), o.exportActivity)
}

func (o operations) listActivity(ctx context.Context, in *activityPage) (*activityList, error) {
	list, err := o.cfg.Activity.Activity(ctx, in.buildQuery(in.Before, in.Limit))
	if err != nil {
		return nil, o.refusal("list activity", err)
	}
	out := &activityList{}
	out.Body.Activity = append([]Deed{}, list...) // [] rather than null
	return out, nil
}

// ActivityFilter holds the query parameters of the activity list and export.
type ActivityFilter struct {
	Kind    string    `query:"kind" enum:"admin,meeting,security,failure"`
	Actor   string    `query:"actor" maxLength:"500" doc:"Account ID, admin-token, token:NAME, or the ID of a participant without an account."`
	Room    string    `query:"room" maxLength:"64" doc:"Room ID, as in the meeting link."`
	Since   time.Time `query:"since" doc:"Only entries at or after this time."`
	Until   time.Time `query:"until" doc:"Only entries before this time."`
	Event   string    `query:"event" maxLength:"500"`
	Outcome string    `query:"outcome" enum:"done,refused,failed"`
	Source  string    `query:"source" maxLength:"64" doc:"IP address or IPv6 prefix, as in the entries."`
	Object  string    `query:"object" maxLength:"500"`

	Search    string `query:"search" maxLength:"320" doc:"Substring of the event, actor, source, object or reason."`
	HideReads bool   `query:"hideReads" doc:"Leave out the list and get operations that page views cause. Denied requests, exports, downloads and reads of tokens remain."`
}

func (f ActivityFilter) buildQuery(before string, limit int) ActivityQuery {
	return ActivityQuery{
		Kind: f.Kind, Actor: f.Actor, Room: f.Room, Since: f.Since, Until: f.Until, Before: before, Limit: limit,
		Event: f.Event, Outcome: f.Outcome, Source: f.Source, Object: f.Object, Search: f.Search, HideReads: f.HideReads,
	}
}

const exportPageSize = 1000

func (o operations) exportActivity(ctx context.Context, in *ActivityFilter) (*huma.StreamResponse, error) {
	page, err := o.cfg.Activity.Activity(ctx, in.buildQuery("", exportPageSize))
	if err != nil {
		return nil, o.refusal("export activity", err)
	}
	return &huma.StreamResponse{Body: func(out huma.Context) {
		csvexport.SetHeaders(out.SetHeader, "activity.csv")
		w := csvexport.NewWriter(out.BodyWriter())
		w.WriteRow("id", "at", "kind", "event", "outcome", "reason", "actor", "source", "room", "object", "times")
		for err == nil {
			for _, e := range page {
				w.WriteRow(e.ID, e.At, e.Kind, e.Event, e.Outcome, e.Reason, e.Actor, e.Source, e.Room, e.Object, e.Times)
			}
			if err = w.Flush(); err == nil {
				if len(page) < exportPageSize {
					return
				}
				page, err = o.cfg.Activity.Activity(ctx, in.buildQuery(page[len(page)-1].ID, exportPageSize))
			}
		}
		o.log.Warn("activity export failed", "err", err)
		panic(http.ErrAbortHandler) // a truncated export must not look complete
	}}, nil
}
