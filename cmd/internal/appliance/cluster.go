package appliance

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/httpapi"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/control/traceexport"
	"github.com/sotto-edge/sotto/feature/cluster/dbcluster"
	"github.com/sotto-edge/sotto/feature/cluster/member"
	"github.com/sotto-edge/sotto/feature/cluster/membership"
)

func (a *Appliance) openTracing(context.Context) error {
	if a.Settings.Tracing.Endpoint == "" {
		return nil
	}
	tracer, flush, err := traceexport.Start(a.Settings.Tracing, a.Options.Version, string(membership.GetConfiguredName(a.Settings.Cluster)), a.Dependencies, a.Log)
	if err != nil {
		return fmt.Errorf("tracing: %w", err)
	}
	a.ingress.Tracer = tracer
	a.Group.Go("tracing", flush)
	return nil
}

// openCluster claims the database, and opens the cluster port if this node is a member.
func (a *Appliance) openCluster(ctx context.Context) (err error) {
	if dbcluster.IsConfigured(a.Settings.Store.Database) { // first, because the primary may be a server that is still unknown
		a.Group.Go("database hosts", func(ctx context.Context) error {
			dbcluster.NewObserver().TrackHosts(ctx, a.Log)
			return nil
		})
	}
	a.claim = member.NewDatabaseClaim(a.Settings, a.DataDir, a.Deferral, a.Log)
	a.Closers.AddFunc(a.claim.Release)
	if a.Cluster, err = member.Open(member.Config{
		Settings: a.Settings, DataDir: a.DataDir, Version: a.Options.Version, Sockets: &a.Options.Process.Sockets, Database: a.claim,
		Stop: a.stopWith, Tracer: a.ingress.Tracer, Budget: a.ingress.Budget, Log: a.Log, Metrics: a.Metrics,
	}); err != nil {
		return err
	}
	if a.Cluster != nil {
		a.Closers.Add(a.Cluster.Close)
	}
	return a.claim.CheckAdmission(ctx, a.Cluster, false)
}

// openServiceLinks opens the state that the nodes of a cluster share, and then the links to the services.
func (a *Appliance) openServiceLinks(ctx context.Context) (err error) {
	if a.Cluster != nil {
		if a.Peers, err = a.Cluster.OpenPeerServices(ctx, a.Settings.Store.Database, a.Store); err != nil {
			return err
		}
		defer func() { a.Add(a.Peers.Parts) }() // after the features have shared their services
	}
	a.Services = supervisor.NewSet(supervisor.Config{DataDir: a.DataDir, Log: a.Log, Metrics: a.Metrics})
	if err := a.features.OpenLinks(); err != nil {
		return err
	}
	if a.Identity == nil {
		a.Mux.Handle("GET /api/v1/branding", httpapi.Guard(serveEmptyBranding))
	}
	return nil
}

// serveEmptyBranding stands in for the identity service, which stores an organization's name and logo.
func serveEmptyBranding(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-cache")
	w.Header().Set("ETag", `"none"`)
	http.ServeContent(w, r, "", time.Time{}, strings.NewReader("{}"))
}
