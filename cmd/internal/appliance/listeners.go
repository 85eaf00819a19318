package appliance

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/netip"
	"net/url"
	"path/filepath"
	"slices"

	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/control/adminops"
	"github.com/sotto-edge/sotto/internal/datadir"
	"github.com/sotto-edge/sotto/internal/feature/cluster/member"
	"github.com/sotto-edge/sotto/internal/feature/cluster/redundancy"
	"github.com/sotto-edge/sotto/internal/feature/identity/identitylink"
	"github.com/sotto-edge/sotto/internal/feature/meetings"
	"github.com/sotto-edge/sotto/internal/feature/messaging/retention"
	"github.com/sotto-edge/sotto/internal/feature/operations"
	"github.com/sotto-edge/sotto/internal/feature/operations/update"
	"github.com/sotto-edge/sotto/internal/feature/recording/captionlink"
	"github.com/sotto-edge/sotto/internal/httpserver"
	"github.com/sotto-edge/sotto/internal/obs"
	"github.com/sotto-edge/sotto/internal/run"
	"github.com/sotto-edge/sotto/web"
)

// openListeners opens the remaining routes and the HTTP servers, and starts the child services. The
// shutdown begins with the steps that it adds: it moves the meetings, notifies the remaining clients
// and closes the HTTPS port.
func (a *appliance) openListeners(context.Context) error {
	a.openUpgrader()
	if err := a.openLibrary(); err != nil {
		return err
	}
	links := connectorLinks{a.host, &a.https, a.services}
	streams := openLiveStreams(a, links, a.core.recordRefusals)
	captions := links.openCaptions(captionlink.Config{Seed: a.core.seed, Signer: a.core.tokens.Signer, Meetings: &a.meetings.Captions, Routing: a.routing}, a.cluster)
	checks := serviceChecks{a.cfg, a.health, a.approvals}
	checks.watchConnectors(a.services.Descriptors(), a.phones, streams.Hub, captions)
	checks.watchRemoteServices(a.kms, a.identity)
	api := admin.Config{
		Conferences: a.meetings.Admin, Recordings: a.meetings.Admin, Tokens: a.meetings.Admin, Encryption: a.meetings.Admin,
		RecordingLibrary: a.library, LiveStreams: streams,
		Relay: a.turn, Upgrader: a.upgrader, SIP: a.phones.Admin, Keys: a.kmsAdmin,
		Sources: adminops.Sources{Grants: a.access, Quality: a.meetings.Admin.SampleQuality, CaptionsToken: captions.Token},
	}
	api.Sources.Settings = a.settings
	a.add(a.settings.Attach(a.upgrader, a.routing))
	if err := addInsight(&api.Sources, a); err != nil {
		return err
	}
	api.Sources.Applications = meetings.ApplicationKeys{Grants: a.access, Signer: a.core.tokens.Signer}
	a.mux.Handle("/", web.Handler(web.Config{Embedders: a.cfg.Server.Embedders}))
	public := httpserver.OnMux(a.https.mux, a.https.cert, a.ingress.newPublicHandler(a.cfg.Server, a.https.cert, a.mux), a.ingress.timeouts, a.log)
	if a.cluster != nil {
		a.closers.AddFunc(a.cluster.Pause) // gossip measures the load of the meetings
	}
	a.closers.Add(func() error { return errors.Join(closeServer(public), a.https.mux.Close()) })
	a.closers.AddFunc(a.meetings.NotifyShutdown)
	if a.cluster != nil {
		a.closers.AddFunc(a.cluster.Evacuate)
	}
	if err := a.startACME(); err != nil {
		return err
	}
	ops, err := a.openOperations(api)
	if err == nil {
		a.admin, err = openAdminListener(a.host, a.ingress, a.https.cert, ops.Handler)
	}
	if err == nil {
		err = a.startServicesAndBackups()
	}
	if err != nil {
		return err
	}
	a.add(ops.Parts)
	if a.identity != nil {
		a.identity.Child = a.services.Child("identity")
		a.group.Go("identity", a.identity.Follower.Run)
		holds := identitylink.Holds{View: a.core.database.View, IsHeld: retention.IsUserHeld}
		a.group.Go("hold checks", func(ctx context.Context) error { return a.identity.AnswerHoldChecks(ctx, holds) })
		a.group.Go("minimum encryption", func(ctx context.Context) error { return a.identity.Accounts.EnforceMinimums(ctx, a.meetings.Service) })
	}
	a.group.Go("database monitor", a.core.database.Run)
	a.group.Go("write probe", a.core.database.Writes.Run)
	a.group.Go("https certificate", a.https.cert.Watch)
	a.group.Go("reload", run.OnHangup(a.reload))
	if a.opts.CPUProfile != "" {
		a.group.Go("profile", obs.CPUProfile(a.opts.CPUProfile, a.log))
	}
	a.group.Go("https", public.Serve)
	a.group.Go("admin", a.admin.Serve)
	return nil
}

func (a *appliance) openOperations(api admin.Config) (*operations.Operations, error) {
	nodes := a.newClusterAdmin(&a.meetings.MediaPlane)
	api.Cluster, api.Membership = nodes, nodes
	updater := update.Open(update.Config{
		Settings: func() config.Update { return a.settings.Current().Update },
		DataDir:  a.dir, Executable: a.opts.Process.Executable(), Version: a.opts.Version, Node: string(member.GetNodeName(a.cluster, a.cfg.Cluster)),
		Process: a.upgrader, Database: a.core.database, ListNodes: func() []admin.Node { return nodes.ClusterStatus().Nodes },
		ListServices: a.services.States, Record: a.core.events.Activity.Add, Log: a.log, Metrics: a.metrics,
	})
	a.add(updater.Parts)
	api.Sources.Updates = updater
	if c := a.cluster; c != nil {
		c.Redundancy.AddCheck(nodes.CheckMeetings)
		c.Redundancy.AddCheck(redundancy.NewDatabaseCheck(a.core.database, c.Links.Self()))
		c.Redundancy.AddCheck(redundancy.NewSettingsCheck(a.cfg))
		c.Redundancy.AddCheck(redundancy.NewBackupCheck(a.cfg.Backup.To, c.Links.Self()))
	}
	if a.messaging != nil {
		api.Messaging = a.messaging.Admin
	}
	var identity *operations.Identity
	if l := a.identity; l != nil {
		api.Sources.Transfers = leaverTransfers{l.Accounts, a.meetings.Schedule, a.library}
		api.Identity, identity = l.Admin, &operations.Identity{Domain: l.Domain, Follower: l.Follower, Replays: l.Replays}
	}
	return operations.Open(operations.Config{
		Settings: a.cfg, ConfigFile: a.opts.ConfigFile, DataDir: a.dir, Version: a.opts.Version, URL: a.https.url,
		Node: string(member.GetNodeName(a.cluster, a.cfg.Cluster)), Reloaded: a.reloaded.Load, Ready: a.checkReady, ListFeatures: a.listFeatures,
		Examine: func(cfg config.Config) []doctor.Line {
			return examineWith(cfg, a.dir, a.opts.Version, a.turn.DescribeEngine(), a.meetings.Media.DescribeSteering(), a.meetings.Media.DescribeFanOut())
		},
		Backups: service.DescribeNode(a.cfg, a.opts.ConfigFile, a.dir, a.opts.Version),
		API:     api, Public: a.mux, Console: web.ConsoleHandler(), RoomIDs: a.core.roomIDs,
		Certificate: a.https.cert, Database: a.core.database, Events: a.core.events, Meetings: a.meetings.Service, Services: a.services,
		Media: a.meetings.Node, Identity: identity, Routing: a.routing, Log: a.log, Metrics: a.metrics,
	}, a.health)
}

func (a *appliance) newClusterAdmin(plane *member.MediaPlane) *member.Admin {
	return &member.Admin{
		Member: a.cluster, Plane: plane, Settings: a.cfg, DataDir: a.dir, Version: a.opts.Version, Reload: a.opts.Reload, Stop: a.stopWith, Log: a.log,
	}
}

func (a *appliance) listFeatures() (features []string) {
	for feature, enabled := range map[string]bool{
		"accounts": a.identity != nil, "kms": a.kms != nil, "messaging": a.messaging != nil, "turn": a.cfg.TURN.Enabled,
		"recording": a.cfg.Recording.Enabled, "cluster": a.cluster != nil, "backups": len(a.cfg.Backup.To) > 0,
		"sip": a.cfg.SIP.Enabled || a.phones.HasGateway(),
	} {
		if enabled {
			features = append(features, feature)
		}
	}
	slices.Sort(features)
	return features
}

// openAdminListener returns the admin server, which does not serve yet. public is the certificate of
// the HTTPS port.
func openAdminListener(h *host, in *ingress, public *tlscert.Source, handler http.Handler) (*httpserver.Server, error) {
	cert, err := openAdminCertificate(h.cfg.Server, h.dir, h.log)
	if err != nil {
		return nil, err
	}
	namedCert, err := openConsoleCertificate(h, public)
	if err != nil {
		return nil, err
	}
	port, err := h.opts.Process.Sockets.Listen("admin", h.cfg.Server.AdminListen)
	if err != nil {
		return nil, fmt.Errorf("server.admin_listen: %w (%s)", err, doctorHint)
	}
	server := in.newAdminServer(port, cert, handler)
	if namedCert != nil {
		server.AddName(h.cfg.Server.AdminHostName(), namedCert)
	}
	h.group.Go("admin certificate", cert.Watch)
	return server, nil
}

// openAdminCertificate returns the admin listener's own self-signed certificate, which local tools
// trust regardless of the certificates for host names. It names the address that they connect to.
func openAdminCertificate(server config.Server, dir string, log *slog.Logger) (*tlscert.Source, error) {
	cfg := tlscert.Config{Dir: datadir.Admin(dir)}
	if at, err := netip.ParseAddrPort(server.AdminListen); err == nil && !at.Addr().IsUnspecified() {
		cfg.Names = []string{at.Addr().WithZone("").String()}
	}
	return tlscert.New(cfg, log.With("for", "admin"))
}

// openConsoleCertificate returns the certificate for the host name in server.admin_url, or nil if
// there is no such name.
func openConsoleCertificate(h *host, public *tlscert.Source) (*tlscert.Source, error) {
	server := h.cfg.Server
	name := server.AdminHostName()
	if name == "" {
		return nil, nil
	}
	if u, err := url.Parse(server.URL); err == nil && u.Hostname() == name && server.AdminCertFile == "" {
		return public, nil
	}
	cert, err := tlscert.New(tlscert.Config{
		Files: tlscert.Files{Cert: server.AdminCertFile, Key: server.AdminKeyFile}, Dir: filepath.Join(datadir.Admin(h.dir), "console"), Names: []string{name},
	}, h.log.With("for", "console"))
	if err != nil {
		return nil, fmt.Errorf("server.admin_cert_file: %w", err)
	}
	h.group.Go("console certificate", cert.Watch)
	return cert, nil
}
