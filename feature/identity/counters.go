package identity

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/counters"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/internal/net/strictapi"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
)

func registerCounters(api huma.API, set *counters.Set) {
	huma.Register(api, route.Describe("get-counters", http.MethodGet, counters.Path, "Get the event counters of this instance (the appliance)", route.Needs{}, 200, 403),
		func(ctx context.Context, _ *struct{}) (*route.Body[counters.IdentityCounters], error) {
			if !core.CallerOf(ctx).Transport.Appliance {
				return nil, errApplianceOnly()
			}
			counts := set.Read()
			counts.UnknownInput = strictapi.ReadStats().Refused
			return route.Respond(counts, nil)
		})
}

func registerDependencies(api huma.API, set *dependency.Set) {
	huma.Register(api, route.Describe("list-dependencies", http.MethodGet, counters.DependenciesPath, "List the states of directories and identity providers (the appliance)", route.Needs{}, 200, 403),
		func(ctx context.Context, _ *struct{}) (*route.Body[counters.Dependencies], error) {
			if !core.CallerOf(ctx).Transport.Appliance {
				return nil, errApplianceOnly()
			}
			return route.Respond(counters.Dependencies{Dependencies: set.List(ctx)}, nil)
		})
}

func errApplianceOnly() error {
	return problem.New(http.StatusForbidden, "only the appliance may call this operation", "")
}
