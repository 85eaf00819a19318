package admin

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"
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
}

// Deed is something that was done, refused, or failed.
type Deed struct {
	ID      string    `json:"id"`
	At      time.Time `json:"at"`
	Kind    string    `json:"kind" enum:"admin,meeting,security,failure"`
	Event   string    `json:"event" doc:"Event name. For administrator actions, the API operation; for failures, the log message." example:"participant.joined"`
	Outcome string    `json:"outcome" enum:"done,refused,failed"`
	Reason  string    `json:"reason,omitempty"`
	Actor   string    `json:"actor,omitempty" doc:"Account ID of the actor, or the participant ID if the actor has no account."`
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
	askActivity struct {
		Kind   string    `query:"kind" enum:"admin,meeting,security,failure"`
		Actor  string    `query:"actor" maxLength:"500" doc:"Account ID, or the ID of a participant without an account."`
		Room   string    `query:"room" maxLength:"64" doc:"Room ID, as in the meeting link."`
		Since  time.Time `query:"since" doc:"Only entries at or after this time."`
		Until  time.Time `query:"until" doc:"Only entries before this time."`
		Before string    `query:"before" maxLength:"100" pattern:"^[0-9]{1,18}-[a-z0-9-]+$" doc:"Only entries older than the entry with this ID. For the next page, pass the last ID of the current page."`
		Limit  int       `query:"limit" minimum:"1" maximum:"1000" default:"100"`
	}
	activityList struct {
		Body struct {
			Activity []Deed `json:"activity" nullable:"false"`
		}
	}
)

func (o operations) registerActivity(api huma.API) {
	huma.Register(api, huma.Operation{
		OperationID: "list-activity", Method: http.MethodGet, Path: "/admin/v1/activity",
		Summary: "List actions, denied requests and failures, newest first", Errors: []int{http.StatusUnauthorized},
	}, o.listActivity)
}

func (o operations) listActivity(ctx context.Context, in *askActivity) (*activityList, error) {
	list, err := o.cfg.Activity.Activity(ctx, ActivityQuery(*in))
	if err != nil {
		return nil, o.refusal("list activity", err)
	}
	out := &activityList{}
	out.Body.Activity = append([]Deed{}, list...) // [] rather than null
	return out, nil
}
