// Package member makes a process a node of a cluster: membership, routing of clients to the owners
// of their rooms, replication of meetings, drains, and the cluster's part of the admin API and of
// doctor.
//
// Call [Open], [Member.OpenRouting] unless the node is only a witness, [Member.Replicate], and then
// [Member.Start].
package member

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"go.opentelemetry.io/otel/trace"

	"github.com/sotto-edge/sotto/control/activity"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/upgrade"
	"github.com/sotto-edge/sotto/feature/cluster/dbcluster"
	"github.com/sotto-edge/sotto/feature/cluster/dbwitness"
	"github.com/sotto-edge/sotto/feature/cluster/gossip"
	"github.com/sotto-edge/sotto/feature/cluster/join"
	"github.com/sotto-edge/sotto/feature/cluster/link"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/pki"
	"github.com/sotto-edge/sotto/feature/cluster/redundancy"
	"github.com/sotto-edge/sotto/feature/cluster/roster"
	"github.com/sotto-edge/sotto/feature/cluster/tickets"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/periodic"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/internal/telemetry/tracing"
)

const renewalInterval = time.Hour

// Config configures [Open].
type Config struct {
	Settings config.Config
	DataDir  string
	Version  string
	// Sockets has the predecessor's cluster port in an upgrade.
	Sockets *upgrade.Sockets
	// Database identifies this node's database to the others.
	Database *DatabaseClaim
	// Stop stops the process, because its membership has ended.
	Stop    func(error)
	Tracer  trace.Tracer // nil: tracing is off
	Log     *slog.Logger
	Budget  *budget.Budget // the links get a reserve beside it
	Metrics *obs.Metrics
}

// Member is a node's membership of a cluster.
type Member struct {
	// Grants stores the grants of join tokens. Set it before Start, except on a witness-only node.
	Grants grant.Authority

	Links   *link.Endpoint
	Members *gossip.Members
	// Redundancy takes the checks of features for single points of failure.
	Redundancy *redundancy.Monitor
	// Tickets lets the public HTTPS server resume the TLS sessions of the other nodes.
	Tickets tickets.Keys
	// loads contribute to this node's load, in order, once per second. Append before Start.
	loads []func(*node.Load)

	dir       string // the cluster directory
	identity  *pki.Identity
	roster    *roster.File
	sockets   clusterSockets
	joins     *join.Server
	allowlist *dbcluster.Allowlist // nil without the built-in database
	activity  *activity.Log        // nil on a witness-only node
	routing   *Routing             // nil on a witness-only node
	replicas  *replication
	forwarder forwarder
	lossy     lossyLink
	rules     locationRules // zero on a witness-only node
	witness   *dbwitness.Witness
	deferral  *store.Deferral
	log       *slog.Logger
	metrics   *obs.Metrics
	renewal   *periodic.Job // of the node certificate
	budget    *budget.Budget
	tracer    trace.Tracer // nil: tracing is off
	fail      func(error)  // stops the process
	leaving   atomic.Bool  // this node has asked to be removed

	mu      sync.Mutex
	serving *run.Group // nil while paused
}

// Open opens the cluster port. It returns nil if the data directory does not belong to a member.
// Nothing is accepted or gossiped until [Member.Start].
func Open(cfg Config) (*Member, error) {
	settings, dir := cfg.Settings.Cluster, datadir.Cluster(cfg.DataDir)
	if !pki.Exists(dir) {
		if settings.WitnessOnly {
			return nil, errors.New("cluster.witness_only is set, but this node is not a member of a cluster: run `sotto ctl cluster join TOKEN` first")
		}
		return nil, checkDeparture(dir, cfg.Settings)
	}
	m := &Member{dir: dir, log: cfg.Log, metrics: cfg.Metrics, fail: cfg.Stop, tracer: cfg.Tracer, budget: cfg.Budget.AddReserve(linkReserve), deferral: cfg.Database.deferral}
	if err := m.loadMembership(cfg.Settings); err != nil {
		return nil, err
	}
	err := m.renewCertificate()
	if err != nil {
		return nil, err
	}
	if m.sockets, err = openClusterSockets(cfg.Sockets, settings.Listen); err != nil {
		return nil, err
	}
	addr, err := advertisedAddress(settings, m.sockets.port(), m.peerAddresses())
	if err != nil {
		return nil, errors.Join(err, m.sockets.tcp.Close(), m.sockets.udp.Close())
	}
	m.Links = m.newLinks()
	m.witness = dbwitness.New(dbwitness.Config{
		Database: cfg.Database.url, Deferral: m.deferral, Self: node.Info{ID: m.identity.Name(), Link: addr}, Log: cfg.Log,
		ListMembers: func() []node.Info { return m.Members.List() },
	})
	m.Members = gossip.New(gossip.Config{
		Self:     node.Info{Version: cfg.Version, Region: settings.Region, Zone: settings.Zone, WitnessOnly: settings.WitnessOnly, Link: addr},
		Identity: m.identity, Roster: m.roster, Links: m.Links, Socket: m.sockets.udp, FindAddress: m.witness.FindAddress,
		IsLinked: m.isLinked, IsStalling: m.witness.IsStalling, Load: m.measureLoad, Database: cfg.Database.id, MaxRTT: time.Duration(settings.MaxRTTMs) * time.Millisecond, Log: cfg.Log,
	})
	m.Redundancy = redundancy.NewMonitor(m.Links, m.Members.List, m.metrics)
	if dbcluster.IsConfigured(cfg.Settings.Store.Database) {
		m.openAllowlist()
	}
	m.joins = join.NewServer(join.Config{
		Dir: dir, Authority: m.identity.Authority(), Members: m.Members, Database: cfg.Database.id, Observe: m.recordJoinRequest, Log: cfg.Log,
		Roster: m.roster.State, Expect: m.admitToDatabase,
		Grants: func() grant.Authority { return m.Grants },
		Secrets: func(candidate join.Candidate) (map[string]string, error) {
			return readSharedSecrets(cfg.DataDir, candidate.WitnessOnly)
		},
	})
	m.renewal = &periodic.Job{
		Name: "node_certificate_renewal", Interval: renewalInterval,
		Do:      func(context.Context) error { return m.renewCertificate() },
		OnError: func(err error) { m.log.Error("node certificate not saved", "err", err) },
	}
	m.metrics.ExposeJob(m.renewal)
	obs.Expose(m.metrics, "sotto_cluster", func() (gossip.Stats, error) { return m.Members.Stats(), nil })
	obs.Expose(m.metrics, "sotto_cluster_links", func() (link.Stats, error) { return m.Links.Stats(), nil })
	obs.Expose(m.metrics, "sotto_cluster_join", func() (join.Stats, error) { return m.joins.Stats(), nil })
	m.metrics.GaugeFunc("sotto_cluster_certificate_expiry_timestamp_seconds", "Expiry of the node certificate, in seconds since 1970.",
		func() float64 { return float64(m.identity.Expiry().Unix()) })
	m.metrics.GaugeFunc("sotto_cluster_redundant", "1 if meetings would survive the loss of any one node, otherwise 0.", func() float64 {
		if redundant, _ := m.replicas.assessCluster(m.witness); redundant {
			return 1
		}
		return 0
	})
	return m, nil
}

// loadMembership reads the cluster directory and checks the configuration against it.
func (m *Member) loadMembership(cfg config.Config) (err error) {
	if err := requireSharedDatabase(cfg); err != nil {
		return fmt.Errorf("%w; to end this node's membership instead, run `sotto ctl cluster leave`", err)
	}
	if err := m.loadFiles(); err != nil {
		return err
	}
	if err := applyStoredFence(m.dir); err != nil {
		return err
	}
	if name := m.identity.Name(); cfg.Cluster.Name != "" && cfg.Cluster.Name != string(name) {
		return fmt.Errorf("cluster.name is %s, but this data directory belongs to node %s: to rename a node, run `sotto ctl cluster leave` and join again", cfg.Cluster.Name, name)
	}
	if self, _ := m.roster.State().Find(m.identity.KeyID()); self.WitnessOnly && !cfg.Cluster.WitnessOnly {
		return errors.New("this node joined as a witness and lacks the secrets to serve meetings: set cluster.witness_only, or run `sotto ctl cluster leave` and join again")
	}
	return nil
}

func (m *Member) loadFiles() (err error) {
	if m.identity, err = pki.Load(m.dir); err != nil {
		return err
	}
	m.roster, err = roster.Open(m.dir)
	return err
}

// linkReserve is the memory for the handshakes of cluster links.
const linkReserve = 16 << 20

func (m *Member) newLinks() *link.Endpoint {
	return link.New(link.Config{
		Identity: m.identity, Listener: m.sockets.tcp, Removed: m.roster.Removed, Budget: m.budget, Log: m.log,
		WrapHandler:  func(h http.Handler) http.Handler { return tracing.Handler(m.tracer, tracing.RequireParent, h) },
		Resolve:      func(id node.ID) (netip.AddrPort, bool) { return m.Members.Resolve(id) },
		CheckVersion: func(id node.ID, protocol string) error { return m.Members.CheckLink(id, protocol) },
	})
}

// openOffline prepares the links and members of a stopped node, which can dial but not accept. It
// changes no file. The caller closes m.Links.
func (m *Member) openOffline() {
	_, _ = m.identity.Renew(time.Now()) // a failure shows as a refused link
	m.Links = m.newLinks()
	m.Members = gossip.New(gossip.Config{Identity: m.identity, Roster: m.roster, Links: m.Links})
}

func (m *Member) peerAddresses() (addrs []netip.AddrPort) {
	for _, peer := range m.roster.State().Active() {
		if peer.Key != m.identity.KeyID() && peer.Addr.IsValid() {
			addrs = append(addrs, peer.Addr)
		}
	}
	return addrs
}

func (m *Member) id() string { return m.identity.Authority().Pin().ClusterID() }

// Describe returns the start-up banner's line about the cluster.
func (m *Member) Describe() string {
	self, stats := m.Members.Self(), m.Members.Stats()
	return fmt.Sprintf("%s as node %s at %s (TCP and UDP); %d of %d nodes running", m.id(), self.ID, self.Link, stats.Alive+stats.Draining, len(m.Members.List()))
}

// ListPeers returns the other nodes that are running and serve meetings.
func (m *Member) ListPeers() []node.Info {
	return slices.DeleteFunc(slices.Clone(m.Members.List()), func(n node.Info) bool {
		return n.ID == m.Links.Self() || !n.Reachable() || n.WitnessOnly
	})
}

func (m *Member) measureLoad() (load node.Load) {
	for _, add := range m.loads {
		add(&load)
	}
	return load
}

// Start accepts links, gossips, routes and replicates. Call it once, after [Member.Replicate].
func (m *Member) Start() {
	m.mu.Lock()
	defer m.mu.Unlock()
	// Not the process's group: the links must outlive it during a shutdown.
	m.serving = run.NewGroup(context.Background())
	joins := m.Links.ListenAnonymous(join.Protocol)
	m.serving.Go("cluster joins", func(ctx context.Context) error { return m.joins.Serve(ctx, joins) })
	m.serving.Go("cluster events", m.recordEvents)
	m.serving.Go("redundancy", m.Redundancy.Run)
	m.serving.Go("node certificate", m.renewal.Run)
	if m.allowlist != nil {
		m.serving.Go("database allowlist", func(ctx context.Context) error {
			m.allowlist.Run(ctx, m.log)
			return nil
		})
	}
	runGossip := m.Members.Start()
	m.serving.Go("gossip", func(ctx context.Context) error {
		if err := runGossip(ctx); err != nil && !m.leaving.Load() {
			m.fail(explainMembershipError(err))
		}
		return nil
	})
	m.serving.Go("cluster links", m.Links.Serve)
	if m.routing != nil {
		_ = m.deferral.Do(context.Background(), func(context.Context) error {
			storeAcceptedFence(m.dir, m.log)
			return nil
		})
		m.routing.start()
	}
	m.replicas.start(m.witness)
}

// Pause stops accepting links and gossiping without telling the other nodes, so that a successor
// process can take over. The sockets and established links stay open.
func (m *Member) Pause() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.serving != nil {
		_ = m.serving.Stop() // its goroutines report their own errors
		m.serving = nil
	}
}

// Close closes the cluster port and all links.
func (m *Member) Close() error {
	m.Pause()
	return errors.Join(m.Links.Close(), m.sockets.udp.Close())
}

func (m *Member) renewCertificate() error {
	renewed, err := m.identity.Renew(time.Now())
	if !renewed {
		return err
	}
	m.log.Info("node certificate renewed", "expires", m.identity.Expiry())
	return m.identity.Save(m.dir)
}

// explainMembershipError adds the remedy to an error that ends this node's membership.
func explainMembershipError(err error) error {
	switch {
	case errors.Is(err, gossip.ErrRemoved):
		return fmt.Errorf("%w: run `sotto ctl cluster leave` on it, and then join it again", err)
	case errors.Is(err, gossip.ErrDuplicate):
		return fmt.Errorf("%w: stop that node first; to add a node, join with a token instead of copying a data directory", err)
	}
	return err
}
