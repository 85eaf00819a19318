package appliance

import (
	"context"
	"fmt"

	"github.com/sotto-edge/sotto/cmd/internal/service"
	"github.com/sotto-edge/sotto/internal/control/traceexport"
	"github.com/sotto-edge/sotto/internal/datadir"
	"github.com/sotto-edge/sotto/internal/feature/cluster/enrollment"
	"github.com/sotto-edge/sotto/internal/feature/cluster/member"
	"github.com/sotto-edge/sotto/internal/feature/cluster/residency"
	"github.com/sotto-edge/sotto/internal/feature/identity/identitylink"
	"github.com/sotto-edge/sotto/internal/feature/identity/scim"
	"github.com/sotto-edge/sotto/internal/feature/meetings"
	"github.com/sotto-edge/sotto/internal/feature/messaging"
	inplace "github.com/sotto-edge/sotto/internal/feature/operations/upgrade"
	"github.com/sotto-edge/sotto/internal/feature/recording"
	"github.com/sotto-edge/sotto/internal/feature/sip/dialin"
	"github.com/sotto-edge/sotto/internal/feature/turnserver"
	"github.com/sotto-edge/sotto/internal/hostaddr"
	"github.com/sotto-edge/sotto/internal/obs"
)

func (a *appliance) openTracing(context.Context) error {
	if a.cfg.Tracing.Endpoint == "" {
		return nil
	}
	tracer, flush, err := traceexport.Start(a.cfg.Tracing, a.opts.Version, string(member.GetConfiguredName(a.cfg.Cluster)), a.log)
	if err != nil {
		return fmt.Errorf("tracing: %w", err)
	}
	a.ingress.tracer = tracer
	a.group.Go("tracing", flush)
	return nil
}

// openCluster claims the database, and opens the cluster port if this node is a member.
func (a *appliance) openCluster(ctx context.Context) (err error) {
	a.claim = member.NewDatabaseClaim(a.cfg, a.dir, a.log)
	a.closers.AddFunc(a.claim.Release)
	if a.cluster, err = member.Open(member.Config{
		Settings: a.cfg, DataDir: a.dir, Version: a.opts.Version, Sockets: &a.opts.Process.Sockets, Database: a.claim,
		Stop: a.stopWith, Tracer: a.ingress.tracer, Log: a.log, Metrics: a.metrics,
	}); err != nil {
		return err
	}
	if a.cluster != nil {
		a.closers.Add(a.cluster.Close)
	}
	return a.claim.CheckAdmission(ctx, a.cluster, false)
}

// openServiceLinks connects to the identity service and the KMS, and in a cluster to those of the
// other nodes.
func (a *appliance) openServiceLinks(ctx context.Context) (err error) {
	a.services = newServices(a)
	if a.identity, err = identitylink.Open(a.cfg, a.dir, a.core.tokens, a.log); err != nil {
		return err
	}
	if a.identity != nil {
		a.identity.Mount(a.mux)
		defer func() { a.mux.Handle(scim.Prefix+"/", a.identity.SCIM) }() // JoinCluster replaces it
		a.closers.Add(a.identity.Close)
		a.core.pins = residency.New(residency.Config{
			Policies: a.identity.Follower, Organization: a.cfg.Identity.Domain, Region: a.cfg.Cluster.Region, StorageRegion: a.cfg.Cluster.StorageRegion,
		})
		obs.Expose(a.metrics, "sotto_region", func() (residency.Stats, error) { return a.core.pins.Stats(), nil })
	}
	openMailAndBranding(a.host, a.identity, a.core.database, a.cluster)
	if a.kms, err = newKMSRelay(a.host, a.core.pins); err != nil {
		return err
	}
	if a.kms != nil {
		a.kmsAdmin = kmsAdminProxy(a.cfg.KMS, a.dir)
		a.mux.Handle(a.kms.Pattern(), a.kms)
		a.closers.AddFunc(a.kms.Close)
		attachPilotKMS(a.host, a.kms, a.services)
	}
	if a.cluster == nil {
		return nil
	}
	peers, err := a.cluster.OpenPeerServices(ctx, a.cfg.Store.Database)
	if err != nil {
		return err
	}
	if a.role = enrollment.JoinedNode; peers.First {
		a.role = enrollment.FirstNode
	}
	if a.identity != nil {
		a.identity.JoinCluster(peers, a.services.NewProbe("identity"))
	}
	if a.kms != nil {
		own := peers.ShareKMS(a.kms, a.cfg.KMS.Domain, dialLocalKMS(a.cfg.KMS, a.dir), a.services.NewProbe("kms"), a.core.pins)
		a.kmsAdmin = peers.ShareHandler("kms", own, a.kmsAdmin)
	}
	a.add(peers.Parts)
	return nil
}

// openMeetings opens routing, the media plane, TURN, replication and the link to SIP gateways.
func (a *appliance) openMeetings(context.Context) (err error) {
	c, public := a.core, hostaddr.TrackPublic(a.cfg.Media.PublicAddresses, a.log)
	a.closers.AddFunc(public.Close)
	if a.turn, err = turnserver.Open(turnserver.Config{
		Settings: a.cfg, Seed: c.seed, Public: public, Sockets: &a.opts.Process.Sockets, Log: a.log, Metrics: a.metrics,
	}); err != nil {
		return err
	}
	cfg := meetings.Config{
		Settings: a.cfg, DataDir: a.dir, URL: a.https.url, Seed: c.seed, Tokens: c.tokens, Rooms: c.rooms, Database: c.database,
		HTTPS: a.https.mux, PublicHTTPSPort: a.https.publicPort, Certificate: a.https.cert, Public: public, Sockets: &a.opts.Process.Sockets,
		Grants: a.access, ICE: a.turn, Events: c.events, Activity: c.events.Activity, Log: a.log, Metrics: a.metrics,
	}
	routing := member.RoutingConfig{Settings: a.cfg, Pins: a.core.pins, Database: c.database, Rooms: c.rooms, RoomIDs: c.roomIDs, Tokens: c.tokens}
	if a.identity != nil {
		cfg.Accounts, routing.Accounts = a.identity.Accounts, a.identity.Follower
	}
	if a.cluster != nil {
		a.routing = a.cluster.OpenRouting(routing)
		a.add(a.routing.Parts)
		cfg.Routing, cfg.ICE = a.routing, a.turn.JoinCluster(a.routing)
	}
	node := &recording.LocalNode{KMS: a.kms, KMSDomain: a.cfg.KMS.Domain, Recordings: datadir.Recordings(a.dir, a.cfg.Recording.Directory)}
	if cfg.Connector, err = openRecordingConnector(a, node); err != nil {
		return err
	}
	if a.meetings, err = meetings.Open(cfg); err != nil {
		return err
	}
	node.SFU = a.meetings.Node
	a.core.pins.Attach(a.meetings.Service)
	a.add(a.meetings.Parts)

	if err := a.openTURN(); err != nil {
		return err
	}
	a.closers.Add(a.meetings.EndSessions) // while TURN can still reach the clients
	phones := dialin.Config{
		Seed: c.seed, Meetings: a.meetings.Service, Rooms: c.rooms, Tokens: c.tokens, Accounts: cfg.Accounts, Routing: a.routing, Cluster: a.cluster, HasChild: a.cfg.SIP.Enabled,
		Activity: c.events.Activity, Usage: c.events.Usage, SendWebhook: c.events.SendWebhook, Log: a.log, Metrics: a.metrics,
	}
	if a.identity != nil {
		phones.Users = a.identity.Follower.Statuses()
	}
	a.phones = dialin.Open(phones)
	a.add(a.phones.Parts)
	if a.cluster != nil {
		return a.cluster.Replicate(&a.meetings.MediaPlane, c.events.Activity)
	}
	return nil
}

func (a *appliance) openTURN() error {
	if !a.cfg.TURN.Enabled {
		return nil
	}
	a.closers.Add(a.turn.Close)
	a.closers.Add(a.core.events.WatchTURN(a.turn.Stats))
	if a.isSuccessor() { // the predecessor still has the UDP ports and the kernel hooks
		return turnserver.CheckEngine(a.cfg.TURN)
	}
	return a.startTURN(0, 0)
}

func (a *appliance) startTURN(plainPort, securePort uint16) error {
	return a.turn.Start(turnserver.Attachment{
		Certificate: a.https.cert, HTTPS: a.https.mux, PublicHTTPSPort: a.https.publicPort, Node: a.meetings.Node,
		Allocated: a.meetings.NoteAllocation, PlainPort: plainPort, SecurePort: securePort,
	})
}

func (a *appliance) openMessaging(context.Context) (err error) {
	if !service.ServesMessaging(a.cfg) {
		answerJoinChecks(a.host, nil)
		return nil
	}
	c := a.core
	if a.messaging, err = messaging.Open(messaging.Config{
		Settings: a.cfg, DataDir: a.dir, Seed: c.seed, Store: c.store, Database: c.database, Grants: a.access,
		Accounts: a.identity.Follower, IdentityClient: a.identity.Feed, Replays: a.identity.Replays, OnSignOut: a.identity.OnSignOut,
		KMS: a.kms, Approvals: a.approvals, Pins: a.core.pins, Services: a.services, Cluster: a.cluster, Public: a.mux, Lines: a.phones,
		Activity: c.events.Activity, Usage: c.events.Usage, SendWebhook: c.events.SendWebhook, Log: a.log, Metrics: a.metrics,
		URL: a.https.url, Certificate: a.https.cert,
	}); err != nil {
		return err
	}
	a.identity.Accounts.Colleagues = a.messaging.Colleagues
	a.identity.Accounts.AllowsAllFiles = a.messaging.AllowsAllFiles
	answerJoinChecks(a.host, a.messaging.ListRefusedJoiners)
	a.phones.SetClients(a.messaging.PhoneClients)
	a.add(a.messaging.Parts)
	return nil
}

// openUpgrader lets this process hand its meetings to a successor, or take those of its predecessor.
func (a *appliance) openUpgrader() {
	a.upgrader = inplace.Open(a.group.Context(), inplace.Config{
		Process: a.opts.Process, Lock: a.lock, Settings: a.cfg, Version: a.opts.Version, Node: member.GetNodeName(a.cluster, a.cfg.Cluster),
		Plane: &a.meetings.MediaPlane, Media: a.meetings.Media, Relay: a.turn, Cluster: a.cluster, Services: a.services,
		StartRelay: a.startTURN, Announce: a.announce, AnnounceRestart: func() error { return a.sipParent.AnnounceRestart() },
		StopExclusive: a.exclusive.Stop, StartExclusive: a.startExclusive, SetServing: a.core.events.SetServing, Exit: a.exit,
		Activity: a.core.events.Activity, Log: a.log,
	})
	a.add(a.upgrader.Parts)
}
