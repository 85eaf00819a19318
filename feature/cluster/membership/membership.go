// Package membership connects the parts that every member of a cluster has: its certificate, the roster,
// the links, gossip and the admission of further members. It needs no database, so appliances and relays
// both use it.
//
// [Create] and [RequestAdmission] with [Save] make a directory that of a member. A process then calls [Load],
// [Node.Open] and [Node.Serve].
package membership

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"net/http"
	"net/netip"
	"time"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/upgrade"
	"github.com/sotto-edge/sotto/feature/cluster/gossip"
	"github.com/sotto-edge/sotto/feature/cluster/join"
	"github.com/sotto-edge/sotto/feature/cluster/link"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/pki"
	"github.com/sotto-edge/sotto/feature/cluster/roster"
	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/system/periodic"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

const (
	renewalInterval = time.Hour
	// linkReserve is the memory for the handshakes of links.
	linkReserve = 16 << 20
)

// Config configures [Node.Open].
type Config struct {
	Settings config.Cluster
	Version  string
	// Floating are the addresses that move between machines, and so cannot be this node's.
	Floating []netip.Addr
	// Sockets has the predecessor's cluster port in an upgrade.
	Sockets *upgrade.Sockets
	// WrapHandler, if set, wraps the handler of HTTP requests from other nodes.
	WrapHandler func(http.Handler) http.Handler
	// Gossip and Join hold the caller's functions. Open fills in what describes the node.
	Gossip  gossip.Config
	Join    join.Config
	Budget  *budget.Budget // the links get a reserve beside it
	Metrics *obs.Metrics
	Log     *slog.Logger
}

// Node is one member of a cluster.
type Node struct {
	Dir      string // the cluster directory
	Identity *pki.Identity
	Roster   *roster.File
	// Links and Members are nil until Open or OpenOffline.
	Links   *link.Endpoint
	Members *gossip.Members

	sockets clusterSockets
	joins   *join.Server
	renewal *periodic.Job // of the node certificate
	log     *slog.Logger
}

// Load reads a cluster directory.
func Load(dir string) (_ *Node, err error) {
	n := &Node{Dir: dir, log: slog.New(slog.DiscardHandler)}
	if n.Identity, err = pki.Load(dir); err != nil {
		return nil, err
	}
	if n.Roster, err = roster.Open(dir); err != nil {
		return nil, err
	}
	return n, nil
}

// ClusterID returns the identifier of the cluster.
func (n *Node) ClusterID() string { return n.Identity.Authority().Pin().ClusterID() }

// Open opens the cluster port. Nothing is accepted or gossiped until [Node.Serve].
func (n *Node) Open(cfg Config) error {
	n.log = cfg.Log
	err := n.renewCertificate()
	if atomicfile.IsDiskFull(err) || errors.Is(err, fs.ErrPermission) { // the next start renews it again
		n.log.Warn("node certificate not saved", "err", err)
	} else if err != nil {
		return err
	}
	if n.sockets, err = openClusterSockets(cfg.Sockets, cfg.Settings.Listen); err != nil {
		return err
	}
	addr, err := findAdvertisedAddress(cfg.Settings, n.sockets.port(), n.listPeerAddresses(), cfg.Floating)
	if err != nil {
		return errors.Join(err, n.sockets.close())
	}
	n.Links = n.newLinks(cfg.Budget.AddReserve(linkReserve), cfg.WrapHandler)

	g, settings := cfg.Gossip, cfg.Settings
	g.Self = node.Info{Version: cfg.Version, Region: settings.Region, Zone: settings.Zone, WitnessOnly: settings.WitnessOnly, Link: addr}
	g.Identity, g.Roster, g.Links, g.Socket, g.Log = n.Identity, n.Roster, n.Links, n.sockets.udp, cfg.Log
	g.MaxRTT = time.Duration(settings.MaxRTTMs) * time.Millisecond
	n.Members = gossip.New(g)

	j := cfg.Join
	j.Dir, j.Authority, j.Members, j.Roster, j.Log = n.Dir, n.Identity.Authority(), n.Members, n.Roster.State, cfg.Log
	n.joins = join.NewServer(j)
	n.renewal = &periodic.Job{
		Name: "node_certificate_renewal", Interval: renewalInterval,
		Do:      func(context.Context) error { return n.renewCertificate() },
		OnError: func(err error) { n.log.Error("node certificate not saved", "err", err) },
	}
	n.exposeMetrics(cfg.Metrics)
	return nil
}

func (n *Node) exposeMetrics(metrics *obs.Metrics) {
	metrics.ExposeJob(n.renewal)
	obs.Expose(metrics, "sotto_cluster", func() (gossip.Stats, error) { return n.Members.Stats(), nil })
	obs.Expose(metrics, "sotto_cluster_links", func() (link.Stats, error) { return n.Links.Stats(), nil })
	obs.Expose(metrics, "sotto_cluster_join", func() (join.Stats, error) { return n.joins.Stats(), nil })
	metrics.GaugeFunc("sotto_cluster_certificate_expiry_timestamp_seconds", "Expiry of the node certificate, in seconds since 1970.",
		func() float64 { return float64(n.Identity.Expiry().Unix()) })
}

// OpenOffline prepares the links and members of a stopped node, which can dial but not accept. It
// changes no file. The caller closes n.Links.
func (n *Node) OpenOffline() {
	_, _ = n.Identity.Renew(time.Now()) // a failure shows as a refused link
	n.Links = n.newLinks(nil, nil)
	n.Members = gossip.New(gossip.Config{Identity: n.Identity, Roster: n.Roster, Links: n.Links})
}

// Serve accepts links and joins, gossips and renews the certificate, until the group stops. It calls
// ended with the error that ends gossip, such as gossip.ErrRemoved.
func (n *Node) Serve(group *run.Group, ended func(error)) {
	joins := n.Links.ListenAnonymous(n.joins.Protocol())
	group.Go("cluster joins", func(ctx context.Context) error { return n.joins.Serve(ctx, joins) })
	group.Go("node certificate", n.renewal.Run)
	runGossip := n.Members.Start()
	group.Go("gossip", func(ctx context.Context) error {
		if err := runGossip(ctx); err != nil {
			ended(err)
		}
		return nil
	})
	group.Go("cluster links", n.Links.Serve)
}

// Close closes the cluster port and all links. Stop the group of Serve first.
func (n *Node) Close() error { return errors.Join(n.Links.Close(), n.sockets.udp.Close()) }

func (n *Node) newLinks(handshakes *budget.Budget, wrap func(http.Handler) http.Handler) *link.Endpoint {
	return link.New(link.Config{
		Identity: n.Identity, Listener: n.sockets.tcp, Removed: n.Roster.Removed, Budget: handshakes, WrapHandler: wrap, Log: n.log,
		Resolve:      func(id node.ID) (netip.AddrPort, bool) { return n.Members.Resolve(id) },
		CheckVersion: func(id node.ID, protocol string) error { return n.Members.CheckLink(id, protocol) },
	})
}

func (n *Node) listPeerAddresses() (addrs []netip.AddrPort) {
	for _, peer := range n.Roster.State().Active() {
		if peer.Key != n.Identity.KeyID() && peer.Addr.IsValid() {
			addrs = append(addrs, peer.Addr)
		}
	}
	return addrs
}

func (n *Node) renewCertificate() error {
	renewed, err := n.Identity.Renew(time.Now())
	if !renewed {
		return err
	}
	n.log.Info("node certificate renewed", "expires", n.Identity.Expiry())
	return n.Identity.Save(n.Dir)
}
