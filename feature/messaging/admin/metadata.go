package admin

import (
	"context"
	"net/http"
	"slices"

	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/messaging/metadata"
)

type eventsQuery struct {
	InOrganization
	metadata.EventQuery
}

// RegisterMetadata adds the audit trail of messages and files, and their storage use.
func RegisterMetadata(a *API) {
	reader := metadata.Reader{Database: a.cfg.Database}
	Register(a, adminaccess.AuditRead, "list-space-events", http.MethodGet, "/events", "Search the metadata of messages, files and changes of members",
		func(ctx context.Context, in *eventsQuery) (*Body[metadata.SpaceEvents], error) {
			domain, err := a.ResolveOrganization(in.InOrganization)
			if err != nil {
				return nil, err
			}
			if domain != a.cfg.Organization && !slices.Contains(adminaccess.GetPrincipal(ctx).Roles, adminaccess.Operator) {
				return nil, problem.New(http.StatusForbidden, "only an operator may read the events of another organization", "")
			}
			events, err := reader.ListEvents(ctx, domain, in.EventQuery)
			return &Body[metadata.SpaceEvents]{events}, err
		})
	Register(a, adminaccess.MessagingRead, "get-space-storage", http.MethodGet, "/storage", "Get the size of an organization's messages and files, and its largest spaces",
		func(ctx context.Context, in *InOrganization) (*Body[metadata.SpaceStorage], error) {
			domain, err := a.ResolveOrganization(*in)
			if err != nil {
				return nil, err
			}
			storage, err := reader.MeasureStorage(ctx, domain)
			return &Body[metadata.SpaceStorage]{storage}, err
		})
}
