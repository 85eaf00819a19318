package features

import (
	"slices"

	"github.com/sotto-edge/sotto/cmd/internal/appliance"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/control/httpapi"
	"github.com/sotto-edge/sotto/feature/cluster/member"
	"github.com/sotto-edge/sotto/feature/identity/branding"
	"github.com/sotto-edge/sotto/feature/identity/identitylink"
	"github.com/sotto-edge/sotto/feature/identity/mail/maillink"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// openMailAndBranding connects meeting invitations, alerts, metrics and the public branding to the identity service.
func openMailAndBranding(h *appliance.Host, identity *identitylink.Link, database *store.Monitor, cluster *member.Member) {
	h.Mux.Handle(branding.PublicPattern, httpapi.Guard(branding.NewCache(identity.Feed, identity.Domain).ServeHTTP))
	identity.ExposeCounters(h.Metrics)
	link := maillink.Open(maillink.Config{
		Settings: h.Settings, DataDir: h.DataDir, Node: string(member.GetNodeName(cluster, h.Settings.Cluster)), Send: identity.Send, Database: database,
		ListFindings: func() []health.Fault { return slices.Concat(h.Health.Faults(), h.Health.Advice()) }, Log: h.Log, Metrics: h.Metrics,
	})
	h.Dependencies.AddSource(identity.FetchDependencies)
	h.Dependencies.AddSource(link.ListDependencies)
	identity.Accounts.Mailer = link
	h.Add(link.Parts)
}
