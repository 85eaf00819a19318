package appliance

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"path/filepath"
	"slices"

	"github.com/sotto-edge/sotto/cmd/internal/daemon"
	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/destination"
	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/control/edition"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/feature/cluster/member"
	"github.com/sotto-edge/sotto/feature/cluster/redundancy"
	"github.com/sotto-edge/sotto/feature/meetings"
	"github.com/sotto-edge/sotto/feature/operations"
	"github.com/sotto-edge/sotto/feature/operations/update"
	"github.com/sotto-edge/sotto/internal/net/httpserver"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/web"
)

// openListeners opens the remaining routes and the HTTP servers, and starts the child services. The
// shutdown begins with the steps that it adds: it moves the meetings, notifies the remaining clients
// and closes the HTTPS port.
func (a *Appliance) openListeners(context.Context) error {
	a.openUpgrader()
	api := API{ListFeatures: func() []string { return nil }, Config: admin.Config{
		Conferences: a.Meetings.Admin, Recordings: a.Meetings.Admin, Tokens: a.Meetings.Admin, Encryption: a.Meetings.Admin,
		Rooms:                meetings.AdminRooms{Admin: a.Meetings.Admin},
		OpenUnguardedMeeting: a.Meetings.Admin.OpenUnguardedMeeting, Relay: a.turn, LocalRelay: a.turn, Upgrader: a.upgrader,
		Sources: adminops.Sources{Grants: a.Access, Quality: a.Meetings.Admin.SampleQuality, Settings: a.settings, AcknowledgeRewinds: a.Rewinds.Acknowledge},
	}}
	if err := a.features.ExtendAPI(&api); err != nil {
		return err
	}
	a.Add(a.settings.Attach(a.upgrader, a.Routing))
	if err := a.addInsight(&api); err != nil {
		return err
	}
	api.Sources.Applications = meetings.ApplicationKeys{Grants: a.Access, Signer: a.Tokens.Signer, Edition: a.Options.Edition}
	api.Sources.CreateStreamKey = meetings.StreamKeys{Admin: a.Meetings.Admin, Grants: a.Access, RoomIDs: a.RoomIDs, Streaming: a.Settings.Streaming}.CreateKey
	a.Mux.Handle("/", web.Handler(web.Config{Embedders: a.Settings.Server.Embedders}))
	public := httpserver.OnMux(a.HTTPS.Mux, a.ingress.NewPublicHandler(a.Settings.Server, a.HTTPS.Certificate, a.watchUpgrades(a.Routing.ForwardRequests(a.Mux))), a.ingress.Timeouts, a.Log)
	if a.Cluster != nil {
		a.Closers.AddFunc(a.Cluster.Pause) // gossip measures the load of the meetings
	}
	a.Closers.Add(func() error { return errors.Join(daemon.CloseServer(public), a.HTTPS.Mux.Close()) })
	a.Closers.AddFunc(a.Meetings.NotifyShutdown)
	if a.Cluster != nil {
		a.Closers.AddFunc(a.Cluster.Evacuate)
	}
	if err := a.startACME(); err != nil {
		return err
	}
	ops, err := a.openOperations(api)
	if err == nil {
		a.admin, err = openAdminListener(a.Host, a.ingress, a.HTTPS.Certificate, ops.Handler)
	}
	if err == nil {
		err = a.features.Start()
	}
	if err != nil {
		return err
	}
	a.Add(ops.Parts)
	a.Group.Go("database monitor", a.Database.Run)
	a.Group.Go("write probe", a.Database.Writes.Run)
	a.Group.Go("https certificate", a.HTTPS.Certificate.Watch)
	a.Group.Go("reload", run.OnHangup(a.reload))
	if a.Options.CPUProfile != "" {
		a.Group.Go("profile", obs.CPUProfile(a.Options.CPUProfile, a.Log))
	}
	a.Group.Go("https", public.Serve)
	a.Group.Go("admin", a.admin.Serve)
	return nil
}

func (a *Appliance) openOperations(api API) (*operations.Operations, error) {
	nodes := a.newClusterAdmin(&a.Meetings.MediaPlane)
	api.Cluster, api.Membership = nodes, nodes
	updater := update.Open(update.Config{
		Settings: func() config.Update { return a.settings.Current().Update },
		DataDir:  a.DataDir, Executable: a.Options.Process.Executable(), Version: a.Options.Version, Node: string(member.GetNodeName(a.Cluster, a.Settings.Cluster)),
		Process: a.upgrader, Database: a.Database, ListNodes: func() []admin.Node { return nodes.ClusterStatus().Nodes },
		ListServices: a.Services.States, Record: a.Events.Activity.Add, Log: a.Log, Metrics: a.Metrics,
	})
	a.Add(updater.Parts)
	a.Dependencies.AddSource(updater.ListDependencies)
	api.Sources.Updates = updater
	if c := a.Cluster; c != nil {
		a.Health.AddCheck(health.Interval, c.Redundancy.ListFaults)
		c.Redundancy.AddCheck(nodes.CheckMeetings)
		c.Redundancy.AddCheck(redundancy.NewDatabaseCheck(redundancy.DatabaseConfig{
			Database: a.Database, Settings: a.Settings, Self: c.Links.Self(), ListNodes: c.Members.List, HasPrimary: c.HasPrimary, DescribeCut: a.Routing.DescribeCut,
		}))
		c.Redundancy.AddCheck(redundancy.NewRewindCheck(a.Health.Faults))
		c.Redundancy.AddCheck(redundancy.NewDiskCheck(c.Links.Self(), a.DataDir))
		c.Redundancy.AddCheck(redundancy.NewVirtualAddressCheck(c.Links.Self()))
		c.Redundancy.AddCheck(redundancy.NewSettingsCheck(a.Settings))
		// A node of sotto-edge has no data of its own, so the other nodes' backups replace the ones on its disk.
		if a.Options.Edition != edition.Edge || !slices.Contains(a.Settings.Backup.To, destination.DefaultDirectory) {
			c.Redundancy.AddCheck(redundancy.NewBackupCheck(a.Settings.Backup.To, c.Links.Self()))
		}
	}
	return operations.Open(operations.Config{
		Settings: a.Settings, ConfigFile: a.Options.ConfigFile, DataDir: a.DataDir, Program: a.Options.Edition.String(), Version: a.Options.Version, URL: a.HTTPS.URL,
		Node: string(member.GetNodeName(a.Cluster, a.Settings.Cluster)), Reloaded: a.reloaded.Load, Ready: a.checkReady,
		ListFeatures: func() []string { return a.listFeatures(api.ListFeatures()) },
		Examine: func(cfg config.Config) []doctor.Line {
			e := operations.Examination{
				Engine: a.turn.DescribeEngine(), Steering: a.Meetings.Media.DescribeSteering(), Port: &operations.MediaPort{Node: a.Meetings.Node, Public: a.public},
			}
			return examineWith(a.Options.Plugins, cfg, a.DataDir, a.Options.Version, e, a.Meetings.Media.DescribeFanOut())
		},
		Backups: api.Backups,
		API:     api.Config, Public: a.Mux, Console: web.ConsoleHandler(), RoomIDs: a.RoomIDs,
		Certificate: a.HTTPS.Certificate, Store: a.Store, Database: a.Database, Events: a.Events, Meetings: a.Meetings.Service, Services: a.Services,
		Deferral: a.Deferral, Media: a.Meetings.Node, Identity: a.Identity, Routing: a.Routing, Log: a.Log, Metrics: a.Metrics, Dependencies: a.Dependencies,
	}, a.Health)
}

func (a *Appliance) newClusterAdmin(plane *member.MediaPlane) *member.Admin {
	return &member.Admin{
		Member: a.Cluster, Plane: plane, Settings: a.Settings, DataDir: a.DataDir, Version: a.Options.Version, Reload: a.reloadForMembership, Stop: a.stopWith, Log: a.Log,
		Edition: a.Options.Edition,
	}
}

// reloadForMembership keeps a small program out of a cluster of sotto, whose database it would refuse as a member.
func (a *Appliance) reloadForMembership() (config.Config, error) {
	cfg, err := a.Options.Reload()
	if err != nil {
		return cfg, err
	}
	return cfg, CheckData(a.Group.Context(), a.Options.Edition, cfg, a.DataDir)
}

// listFeatures adds the features of the core that are in use.
func (a *Appliance) listFeatures(features []string) []string {
	if a.Settings.TURN.Enabled {
		features = append(features, "turn")
	}
	if a.Cluster != nil {
		features = append(features, "cluster")
	}
	slices.Sort(features)
	return features
}

// openAdminListener returns the admin server, which does not serve yet. public is the certificate of
// the HTTPS port.
func openAdminListener(h *Host, in *daemon.Ingress, public *tlscert.Source, handler http.Handler) (*httpserver.Server, error) {
	cert, err := daemon.OpenAdminCertificate(h.Settings.Server, h.DataDir, h.Log)
	if err != nil {
		return nil, err
	}
	namedCert, err := openConsoleCertificate(h, public)
	if err != nil {
		return nil, err
	}
	port, err := h.Options.Process.Sockets.Listen("admin", h.Settings.Server.AdminListen)
	if err != nil {
		return nil, fmt.Errorf("server.admin_listen: %w (%s)", err, doctorHint)
	}
	server := in.NewAdminServer(port, cert, handler)
	if namedCert != nil {
		server.AddName(h.Settings.Server.AdminHostName(), namedCert)
	}
	h.Group.Go("admin certificate", cert.Watch)
	return server, nil
}

// openConsoleCertificate returns the certificate for the host name in server.admin_url, or nil if
// there is no such name.
func openConsoleCertificate(h *Host, public *tlscert.Source) (*tlscert.Source, error) {
	server := h.Settings.Server
	name := server.AdminHostName()
	if name == "" {
		return nil, nil
	}
	if u, err := url.Parse(server.URL); err == nil && u.Hostname() == name && server.AdminCertFile == "" {
		return public, nil
	}
	cert, err := tlscert.New(tlscert.Config{
		Files: tlscert.Files{Cert: server.AdminCertFile, Key: server.AdminKeyFile}, Dir: filepath.Join(datadir.Admin(h.DataDir), "console"), Names: []string{name},
	}, h.Log.With("for", "console"))
	if err != nil {
		return nil, fmt.Errorf("server.admin_cert_file: %w", err)
	}
	h.Group.Go("console certificate", cert.Watch)
	return cert, nil
}
