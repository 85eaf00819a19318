package messaging

import (
	"context"
	"net/http"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/control/activity"
	"github.com/sotto-edge/sotto/control/refusals"
	"github.com/sotto-edge/sotto/feature/messaging/api"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
)

// runAsComplianceOfficer runs an operation if the caller is a compliance officer, and records the
// attempt in the activity log.
func runAsComplianceOfficer[T any](caller api.Caller, log *activity.Log, event, object string, operation func() (T, error)) (*api.Body[T], error) {
	claims := caller.Claims
	entry := activity.Entry{Kind: activity.Admin, Event: event, Actor: claims.Subject, Object: object}
	if !issuer.May(claims.Role, issuer.Compliance) {
		log.Often(activity.Entry{Kind: activity.Security, Event: event, Actor: claims.Subject, Outcome: activity.Refused, Reason: "not a compliance officer"}, refusals.Interval)
		return nil, wire.Errorf(wire.CodeForbidden, "only a compliance officer can do this")
	}
	result, err := operation()
	if err != nil {
		entry.Outcome, entry.Reason = activity.Failed, err.Error()
	}
	log.Add(entry)
	return api.Reply(result, err)
}

type inHold struct {
	Name string `path:"name" pattern:"^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$" doc:"Reference of the matter. It is not encrypted."`
}

type holdWithScope struct {
	Name string `path:"name" pattern:"^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$" doc:"Reference of the matter. It is not encrypted."`
	Body wire.HoldScope
}

func registerHolds(server *api.Server, custodians *accounts, log *activity.Log) {
	holds := custodians.holds
	api.Register(server, api.Operation("list-holds", http.MethodGet, "/holds", "List the legal holds (compliance officers)"),
		func(ctx context.Context, officer string, in *struct {
			api.Paged
			After string `query:"after" pattern:"^[A-Za-z0-9._-]{0,64}$" doc:"Name of the last hold on the previous page."`
		},
		) (*api.Body[wire.Holds], error) {
			return runAsComplianceOfficer(api.CallerOf(ctx), log, "list-holds", "", func() (wire.Holds, error) { return holds.List(ctx, officer, in.After, in.Limit) })
		})
	api.Register(server, api.Operation("place-hold", http.MethodPut, "/holds/{name}", "Place a legal hold (compliance officers)"),
		func(ctx context.Context, officer string, in *holdWithScope) (*api.Body[wire.Hold], error) {
			return runAsComplianceOfficer(api.CallerOf(ctx), log, "place-hold", in.Name, func() (wire.Hold, error) { return custodians.placeHold(ctx, officer, in.Name, in.Body) })
		})
	api.Register(server, api.Operation("release-hold", http.MethodDelete, "/holds/{name}", "Release a legal hold (compliance officers)"),
		func(ctx context.Context, officer string, in *inHold) (*api.Body[wire.Hold], error) {
			return runAsComplianceOfficer(api.CallerOf(ctx), log, "release-hold", in.Name, func() (wire.Hold, error) { return holds.Release(ctx, officer, in.Name) })
		})
}
