// Package operations is what operators use to run a node: the admin listener's routes, the activity
// log, usage reports, webhooks, the fault monitor, doctor and the check of a configuration.
//
// Call [OpenEvents] before the features that report events, and [Open] after them.
package operations

import (
	"log/slog"
	"net/http"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/control/adminaccess/tokentable"
	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/control/component"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/feature/cluster/member"
	"github.com/sotto-edge/sotto/internal/auth/dpop"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/periodic"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling"
)

// Config configures [Open].
type Config struct {
	Settings   config.Config
	ConfigFile string // empty: none
	DataDir    string
	Program    string
	Version    string
	Node       string
	URL        string
	// Reloaded returns the configuration of the last reload, or nil.
	Reloaded func() *config.Config
	// Ready returns the reason why the node is not ready.
	Ready func() error
	// ListFeatures returns the features that are in use.
	ListFeatures func() []string
	// Examine runs doctor's checks with the eBPF programs that are in use, instead of loading new ones.
	Examine func(config.Config) []doctor.Line
	Backups BackupCatalog // may be nil

	// API has the parts of the admin API that other features implement.
	API admin.Config
	// Public serves the HTTPS port, some of whose routes the admin listener shares.
	Public  http.Handler
	Console http.Handler

	Certificate *tlscert.Source // of the HTTPS port
	Store       *store.Store
	Database    *store.Monitor
	Deferral    *store.Deferral // may be nil
	Events      *Events
	Meetings    *signaling.Service
	Media       *sfu.Node
	RoomIDs     *id.Rooms
	Services    *supervisor.Set
	Identity    *Identity       // nil: no identity service
	Routing     *member.Routing // nil on a single node
	Log         *slog.Logger
	Metrics     *obs.Metrics

	Dependencies *dependency.Set
}

// Identity is what the admin API needs to authenticate accounts.
type Identity struct {
	Domain   string // of the organization that owns the appliance
	Follower *issuer.Follower
	Replays  dpop.Cluster // nil on a single node
}

// Operations is the admin listener's handler and the fault monitor. Start its tasks after the services.
type Operations struct {
	component.Parts
	// Handler is everything that the admin listener serves. An operation is open to a role only
	// if it declares a permission.
	Handler http.Handler
}

// Open builds the admin API and the console, and adds the checks of the node to the monitor.
func Open(cfg Config, faults *health.Monitor) (*Operations, error) {
	bearer, secret, err := token.LoadBearer(datadir.AdminToken(cfg.DataDir))
	if err != nil {
		return nil, err
	}
	gate := &adminaccess.Gate{
		AdminToken: secret, Tokens: &adminaccess.Tokens{Table: tokentable.Table{Database: cfg.Database}, Grants: cfg.API.Sources.Grants, Now: time.Now},
		Record: cfg.recordAdminRequest, Log: cfg.Log,
	}
	if cfg.Identity != nil {
		gate.AuthenticateAccount = newAdminAccounts(cfg.Identity).authenticate
	}
	addHealthChecks(&cfg, faults)
	api := completeAPI(&cfg, faults)
	api.Authorized, api.Sources.Tokens = bearer.Matches, gate.Tokens

	var operations adminaccess.API
	if cfg.Routing != nil {
		cfg.Events.watchCluster(cfg.Routing)
		operations = cfg.Routing.NewAdminHandler(api)
	} else {
		operations = admin.New(api, cfg.Log)
	}
	mux := http.NewServeMux()
	mux.Handle("/", operations)
	for _, pattern := range adminaccess.ListSharedPatterns() {
		mux.Handle(pattern, cfg.Public)
	}
	// The console reads the response of an identity provider from its URL. Browsers keep the fragment.
	mux.HandleFunc("GET /sign-in/callback", func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, "/console/?"+r.URL.RawQuery, http.StatusSeeOther)
	})
	for _, pattern := range []string{"GET /{$}", "GET /console", "GET /console/"} {
		mux.Handle(pattern, cfg.Console)
	}
	o := &Operations{Handler: adminaccess.WithOrigin(cfg.Settings.Server.AdminURL, gate.Wrap(adminaccess.ProtectRooms(cfg.RoomIDs, mux), operations.Routes))}
	addPublicConsole(&o.Parts, &cfg, *gate, operations)
	exposeDatabase(cfg.Database, cfg.Metrics)
	reconcile := &periodic.Job{
		Name: "admin_token_grants", Interval: time.Minute, FirstDelay: time.Millisecond, Do: gate.Tokens.Reconcile,
		OnError: func(err error) { cfg.Log.Warn("cannot reconcile named admin tokens with their grants", "err", err) },
	}
	cfg.Metrics.ExposeJob(reconcile)
	o.AddTask("admin token grants", reconcile.Run)
	o.AddRoute(http.RedirectHandler(locateConsole(cfg.Settings), http.StatusSeeOther), "GET /admin-console")
	o.AddTask("fault monitor", faults.Run)
	return o, nil
}

// recordAdminRequest records a request under its room's ID, however the caller named the room.
func (cfg *Config) recordAdminRequest(r adminaccess.Record) {
	if room, ok := cfg.RoomIDs.Resolve(r.Room); ok {
		r.Room = room
	}
	cfg.Events.log.recordAdminRequest(r)
}

// completeAPI adds this feature's own parts to cfg.API.
func completeAPI(cfg *Config, faults *health.Monitor) admin.Config {
	api, events := cfg.API, cfg.Events
	api.Ready = cfg.Ready
	api.Faults, api.Sources.ListAdvice = faults.DescribeFaults, faults.DescribeAdvice
	api.Services = func() []string {
		return slices.Concat(cfg.Services.StatusLines(faults.Faults()), describeDatabase(cfg.Database, cfg.Routing))
	}
	api.Metrics = cfg.Services.IncludeMetrics(cfg.Metrics.Handler())
	api.Activity = monitoredActivity{events.log, cfg.Database}
	api.Sources.Installation = func() adminops.Installation {
		return adminops.Installation{
			URL: cfg.URL, Program: cfg.Program, Version: cfg.Version, Node: cfg.Node, IdentityDomain: cfg.Settings.Identity.Domain, Features: cfg.ListFeatures(),
		}
	}
	api.Sources.Diagnostics = newDiagnostics(cfg, faults)
	if cfg.Backups != nil {
		api.Sources.Backups = newBackupAdmin(cfg)
	}
	api.Sources.Usage = newUsageReader(events.log.usage, cfg.Database)
	if events.webhooks.HasEndpoints() {
		api.Webhooks = webhookAdmin{events.webhooks}
	}
	return api
}
