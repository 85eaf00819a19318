package member

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/control/component"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/feature/cluster/directory"
	"github.com/sotto-edge/sotto/feature/cluster/gossip"
	"github.com/sotto-edge/sotto/feature/cluster/link"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/placement"
	"github.com/sotto-edge/sotto/feature/cluster/proxy"
	"github.com/sotto-edge/sotto/feature/cluster/residency"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/storage/localcopy"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// RoutingConfig configures [Member.OpenRouting].
type RoutingConfig struct {
	Settings config.Config
	Pins     *residency.Pins // nil: no identity service
	Database *store.Monitor
	Copies   *localcopy.Dir // nil: no autonomy
	Rooms    *signaling.Rooms
	RoomIDs  *id.Rooms
	Tokens   *signaling.Tokens
	Accounts *issuer.Follower // nil: no identity service
	// RefreshGrants reads the revoked grants from the database.
	RefreshGrants func(context.Context) error
}

// Routing lets a cluster node accept any client: it places rooms, and passes requests to the nodes
// that own them.
type Routing struct {
	component.Parts // Close must follow that of signaling

	Links   *link.Endpoint
	Members *gossip.Members
	Proxy   *proxy.Proxy
	Pins    *residency.Pins // may be nil
	// NodeLost, if set before the node serves, is called as soon as another node seems to have failed.
	NodeLost func(node.ID)

	cfg       RoutingConfig
	placer    placement.Placer
	directory *directory.Directory
	site      localSite
	forwarder *forwarder
	lossy     *lossyLink
	log       *slog.Logger

	// Set before the node serves.
	replicas *replication
	plane    *MediaPlane
	guesses  proxy.Procedure[string, struct{}]
	pending  []component.Task

	// tasks outlives the process's group, so that meetings stay reachable while the node stops.
	tasks   *run.Group
	sockets sync.RWMutex // read-locked by each proxied WebSocket
}

// OpenRouting makes the rooms cluster-wide. A witness-only node does not route.
func (m *Member) OpenRouting(cfg RoutingConfig) *Routing {
	r := &Routing{
		Links: m.Links, Members: m.Members, cfg: cfg, placer: placement.Placer{PreferEntry: cfg.Settings.Cluster.Placement == "entry"}, log: m.log,
		Pins: cfg.Pins, forwarder: &m.forwarder, lossy: &m.lossy, tasks: run.NewGroup(context.Background()),
	}
	r.Ready, r.Close, r.site.routing = r.checkReady, r.close, r
	r.directory = directory.New(directory.Config{
		Members: r.Members, Meetings: r, Database: cfg.Database, Placer: &r.placer, Listener: r.Links.Listen(directory.Protocol), Log: r.log,
		ExchangeHeartbeats: m.witness.ExchangeHeartbeats,
		HasMorePeers:       m.witness.HasMorePeers,
		PlaceAtSite:        r.site.placeRoom,
		IsAutonomous:       cfg.Copies != nil,
		FindDelegate:       r.forwarder.findDelegate,
		IsAttended:         func(room string) bool { return len(r.site.listEntries(room)) > 0 },
		MustMerge:          func(room string) bool { return r.site.rooms.HasChanges(room) },
		FindRegion:         cfg.Pins.FindRoomRegion,
		Dial: func(ctx context.Context, to node.ID) (net.Conn, error) {
			return r.Links.Dial(ctx, to, directory.Protocol)
		},
	})
	r.Proxy = proxy.New(r.Links, r.directory)
	r.Proxy.HasOutage, r.Proxy.MustWait = func() bool { return !cfg.Database.Available() }, r.site.mustWait
	r.Proxy.Prepare = r.site.mergeBeforeLeaving
	r.AddClusterTask("directory", r.directory.Run)
	r.forwarder.open(r, m.witness.GetLatency)
	if r.lossy.member = m; cfg.Copies != nil && cfg.Settings.Cluster.Region != "" {
		r.AddClusterTask("link quality", r.lossy.watch)
	}
	cfg.Rooms.SetEnvironment(signaling.RoomEnvironment{
		Monitor: cfg.Database, HasMeeting: r.directory.HasMeeting,
		CheckCapacity: func() error { return r.toRefusal(r.directory.CheckCapacity()) },
	})
	obs.Expose(m.metrics, "sotto_cluster_directory", func() (directory.Stats, error) { return r.directory.Stats(), nil })
	obs.Expose(m.metrics, "sotto_cluster_proxy", func() (proxy.Stats, error) { return r.Proxy.Stats(), nil })
	r.exchangeTicketKeys(&m.Tickets, m.ListPeers)
	m.routing = r
	m.rules = locationRules{m.Members, placement.ZoneRule(cfg.Settings.Cluster.RequireZones), cfg.Pins}
	return r
}

// AddClusterTask adds a task that runs while this process takes part in the cluster.
func (r *Routing) AddClusterTask(name string, run func(context.Context) error) {
	r.pending = append(r.pending, component.Task{Name: name, Run: run})
}

// Context ends when this process no longer takes part in the cluster.
func (r *Routing) Context() context.Context { return r.tasks.Context() }

// Directory returns the directory of rooms.
func (r *Routing) Directory() *directory.Directory { return r.directory }

// ListConnected returns the nodes with which this one currently exchanges announcements.
func (r *Routing) ListConnected() []node.ID { return r.directory.Peers() }

// AdvertiseMedia tells the other nodes the addresses of the media port, if they have changed.
func (r *Routing) AdvertiseMedia() {
	if media := r.ListOwnMedia(); !slices.Equal(media, r.Members.Self().Media) {
		r.Members.SetMedia(media)
	}
}

// ListOwnMedia returns the addresses at which clients reach this node's media port.
func (r *Routing) ListOwnMedia() []netip.AddrPort { return ListMediaAddresses(r.plane.Node) }

// start begins to exchange announcements with the other nodes.
func (r *Routing) start() {
	for _, task := range r.pending {
		r.tasks.Go(task.Name, task.Run)
	}
}

// close closes the proxied WebSockets, whose clients resume through another node.
func (r *Routing) close() error {
	err := r.tasks.Stop()
	r.sockets.Lock()
	defer r.sockets.Unlock()
	return err
}

// Running implements directory.Meetings.
func (r *Routing) Running(room string) bool { return signaling.HasMeeting(r.plane.Service, room) }

// Abandon implements directory.Meetings.
func (r *Routing) Abandon(room string) { r.replicas.Abandon(room) }

// claim returns nil if this node may start a meeting in a room, and otherwise the refusal for the
// client.
func (r *Routing) claim(ctx context.Context, room string) error {
	return r.toRefusal(r.directory.Claim(ctx, room))
}

// checkReady returns the reason why a load balancer should skip this node. An isolated node is
// the only way to the meetings that it has kept through the database.
func (r *Routing) checkReady() error {
	switch {
	case r.Members.Self().State == node.Draining:
		return errors.New("draining")
	case r.IsCutOff(): // the site's clients reach no other nodes
	case r.directory.Isolated() && (len(r.replicas.manager.Owned()) == 0 || !r.cfg.Database.Available()):
		return errors.New("cut off from the other nodes of the cluster")
	}
	return nil
}

// toRefusal converts an error of the directory or the proxy to a *wire.Error.
func (r *Routing) toRefusal(err error) error {
	unavailable := func(message string, retryAfter time.Duration) error {
		return &wire.Error{Code: wire.Unavailable, Message: message, Hint: "try again later", RetryAfterMs: int(retryAfter.Milliseconds())}
	}
	var pinned *placement.RegionError
	switch {
	case err == nil || errors.As(err, new(*wire.Error)):
		return err
	case errors.As(err, &pinned):
		return r.Pins.Refuse(pinned.Region, "no node there can take a new meeting")
	case errors.Is(err, placement.ErrOverloaded):
		message := "the cluster has no capacity for a new meeting"
		if resource := placement.FindScarceResource(r.Members.List()); resource != "" {
			message += ": it is short of " + sfu.Resource(resource).Describe()
		}
		return unavailable(message, placement.RetryAfter)
	case errors.Is(err, store.ErrUnavailable), errors.Is(err, store.ErrUnknown),
		errors.Is(err, directory.ErrUnreachable) && !r.cfg.Database.Available() && !r.IsCutOff(): // only it can give the room another owner
		return signaling.ErrDatabaseUnavailable
	case errors.Is(err, directory.ErrNotOwner):
		return unavailable("the meeting has moved to another node", 100*time.Millisecond)
	case errors.Is(err, directory.ErrPartitioned): // the load balancer gives the next attempt to another node
		return unavailable("this node is cut off from the one that serves the meeting", 250*time.Millisecond)
	case errors.Is(err, directory.ErrIsolated):
		return unavailable("this node is cut off from the cluster", time.Second)
	case !errors.Is(err, directory.ErrUnreachable) && !errors.Is(err, context.Canceled):
		r.log.Warn("request not routed", "err", err)
	}
	return unavailable("the node that serves the meeting is unreachable", time.Second)
}

// ListOthers returns the other members that serve meetings, including failed ones.
func (r *Routing) ListOthers() (others []node.Info) {
	for _, n := range r.Members.List() {
		if n.ID != r.Links.Self() && !n.WitnessOnly && n.State != node.Left {
			others = append(others, n)
		}
	}
	return others
}
