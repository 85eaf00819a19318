// Package relaycluster makes a relay that runs alone a member of a cluster of relays: it finds the others by
// gossip, connects package standby to each over a link, and shares the certificate.
//
// Call [Open] after the TURN server has started. It opens no port unless the data directory is that of a
// member, which [Cluster.IssueToken] and [Join] make it. No failure of the cluster stops a call.
package relaycluster

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/edition"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/control/upgrade"
	"github.com/sotto-edge/sotto/feature/cluster/gossip"
	"github.com/sotto-edge/sotto/feature/cluster/join"
	"github.com/sotto-edge/sotto/feature/cluster/keepalived"
	"github.com/sotto-edge/sotto/feature/cluster/link"
	"github.com/sotto-edge/sotto/feature/cluster/membership"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/pki"
	"github.com/sotto-edge/sotto/feature/turnserver"
	"github.com/sotto-edge/sotto/feature/turnserver/standby"
	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

const (
	recordsProtocol = "relay-records"
	removalFile     = "removed"
	tokenLifetime   = time.Hour
	// Redialing is quick, because a failback and a confirmed termination wait for it.
	dialTimeout, redialInterval = 2 * time.Second, 250 * time.Millisecond
	// faultGrace outlasts the restart of another relay, and a failback.
	faultGrace = 15 * time.Second
)

// Config configures [Open].
type Config struct {
	Settings    config.Config
	DataDir     string
	Version     string
	Edition     edition.Edition
	Relay       *turnserver.Server
	Certificate *tlscert.Source
	Budget      *budget.Budget
	Health      *health.Monitor
	Metrics     *obs.Metrics
	Log         *slog.Logger
}

// Cluster is a relay's view of its cluster. It implements admin.RelayCluster, and is safe for concurrent use.
type Cluster struct {
	cfg        Config
	dir        string
	replicator *standby.Replicator
	group      *run.Group
	node       atomic.Pointer[membership.Node] // nil: this relay is no member
	failure    atomic.Pointer[error]           // why its membership does not work

	mu     sync.Mutex // serializes opening and closing
	isOpen bool
}

// Open opens the cluster port if the relay is a member. If that fails, the relay runs alone and has a fault.
func Open(cfg Config) *Cluster {
	c := &Cluster{cfg: cfg, dir: datadir.RelayCluster(cfg.DataDir), group: run.NewGroup(context.Background())}
	name := membership.GetConfiguredName(cfg.Settings.Cluster)
	if pki.Exists(c.dir) {
		if n, err := membership.Load(c.dir); err != nil {
			c.failure.Store(&err)
			cfg.Relay.GetRecords().MarkShared() // the unreadable roster may name other relays
		} else {
			c.node.Store(n)
			name = n.Identity.Name()
			if hasSavedRemoval(c.dir, n) {
				c.failure.Store(&gossip.ErrRemoved)
			}
		}
	}
	c.replicator = standby.New(standby.Config{
		Name: string(name), Store: cfg.Relay.GetRecords(), Describe: c.describeProfile, CountReceived: cfg.Relay.CountReceived, ListPeers: c.listPeers,
		IsStopping: cfg.Relay.GetRunning().IsStopping, AgreementFile: filepath.Join(c.dir, "agreed-settings.json"), Log: cfg.Log,
	})
	cfg.Relay.GetRunning().SetStandbyCheck(c.replicator.HasReadyStandby)
	if n := c.node.Load(); n != nil && !c.isRemoved() {
		if err := c.serve(n); err != nil {
			c.failure.Store(&err)
		}
	}
	if len(cfg.Settings.TURN.ListFloating()) > 0 || pki.Exists(c.dir) {
		cfg.Health.AddCheck(health.Interval, c.listFaults)
		obs.Expose(cfg.Metrics, "sotto_turn_standby", func() (standby.Stats, error) { return c.replicator.Stats(), nil })
		cfg.Metrics.GaugeFunc("sotto_turn_redundant", "1 if calls over UDP would survive the loss of the relay that has their floating address, otherwise 0.", func() float64 {
			if c.DescribeRedundancy().Survives {
				return 1
			}
			return 0
		})
	}
	return c
}

// serve opens the cluster port, and keeps a session with each other member.
func (c *Cluster) serve(n *membership.Node) error {
	cfg := c.cfg
	err := n.Open(membership.Config{
		Settings: cfg.Settings.Cluster, Version: cfg.Version, Floating: hostaddr.ListLocal(cfg.Settings.TURN.ListFloating()),
		Sockets: new(upgrade.Sockets), Budget: cfg.Budget, Metrics: cfg.Metrics, Log: cfg.Log,
		Gossip: gossip.Config{IsLinked: func(node.ID) bool { return true }}, // the sessions notice a failure
		Join:   join.Config{Kind: join.Relays, Secrets: c.readSecrets},
	})
	if err != nil {
		return err
	}
	c.isOpen = true
	sessions := n.Links.Listen(recordsProtocol)
	n.Links.Handle("GET "+certificatePath, http.HandlerFunc(c.serveCertificate))
	n.Links.Handle("GET "+secretUsesPath, http.HandlerFunc(c.serveSecretUses))
	n.Links.Handle("POST "+spentTokensPath, http.HandlerFunc(c.serveSpentToken))
	n.Serve(c.group, func(err error) {
		if errors.Is(err, gossip.ErrRemoved) {
			c.saveRemoval(n)
		}
		c.failure.Store(&err)
		_ = n.Links.Close() // ends the sessions
	})
	c.group.Go("relay sessions", func(ctx context.Context) error { return c.acceptSessions(ctx, n, sessions) })
	c.group.Go("relay dialer", func(ctx context.Context) error { return c.followMembers(ctx, n) })
	cfg.Log.Info("relay cluster port opened", "cluster", n.ClusterID(), "relay", n.Identity.Name(), "address", n.Members.Self().Link)
	return nil
}

// saveRemoval records that this relay was removed, because the members that have refused it may be down at its
// next start. It leaves the roster alone, which a join may have just replaced, and names the key that was removed.
func (c *Cluster) saveRemoval(n *membership.Node) {
	if err := atomicfile.Put(filepath.Join(c.dir, removalFile), []byte(n.Identity.KeyID()), 0o600); err != nil {
		c.cfg.Log.Error("the removal of this relay was not saved; run `sotto-turn setup undo`", "err", err)
	}
}

// hasSavedRemoval reports whether a cluster directory says that its relay was removed.
func hasSavedRemoval(dir string, n *membership.Node) bool {
	key, _ := atomicfile.Read(filepath.Join(dir, removalFile), 1<<10) // usually missing
	return pki.KeyID(key) == n.Identity.KeyID() || n.Roster.Removed(n.Identity.KeyID())
}

func (c *Cluster) acceptSessions(ctx context.Context, n *membership.Node, l *link.Listener) error {
	var sessions sync.WaitGroup
	defer sessions.Wait()
	defer context.AfterFunc(ctx, func() { _ = l.Close() })()
	for {
		conn, peer, err := l.AcceptPeer()
		if err != nil {
			return nil
		}
		sessions.Go(func() { c.exchange(ctx, n, peer, conn.(*link.Conn)) })
	}
}

// followMembers runs a dialer for each member whose name sorts after this relay's. The others dial this one.
func (c *Cluster) followMembers(ctx context.Context, n *membership.Node) error {
	var tasks sync.WaitGroup
	defer tasks.Wait()
	for dialed := map[node.ID]bool{}; ; {
		changed := n.Members.Changed()
		for _, peer := range n.Members.List() {
			if peer.ID > n.Identity.Name() && !dialed[peer.ID] {
				dialed[peer.ID] = true
				tasks.Go(func() { c.dialSessions(ctx, n, peer.ID) })
			}
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil
		}
	}
}

// dialSessions outlives a member's removal, because another relay may join with its name.
func (c *Cluster) dialSessions(ctx context.Context, n *membership.Node, peer node.ID) {
	for ; ctx.Err() == nil && c.failure.Load() == nil; run.Sleep(ctx, redialInterval) {
		changed := n.Members.Changed()
		if _, isMember := n.Members.Get(peer); !isMember {
			select {
			case <-changed:
			case <-ctx.Done():
			}
			continue
		}
		limited, cancel := context.WithTimeout(ctx, dialTimeout)
		conn, err := n.Links.Dial(limited, peer, recordsProtocol)
		if cancel(); err == nil {
			c.exchange(ctx, n, peer, conn)
		}
	}
}

// abruptConn closes without the TLS alert, whose write waits for seconds if the peer is lost.
type abruptConn struct{ *link.Conn }

func (c abruptConn) Close() error {
	_ = c.NetConn().Close()
	return c.Conn.Close()
}

func (c *Cluster) exchange(ctx context.Context, n *membership.Node, peer node.ID, conn *link.Conn) {
	following, stop := context.WithCancel(ctx)
	var certificate sync.WaitGroup
	certificate.Go(func() { c.followCertificate(following, n, peer) })
	err := c.replicator.Exchange(ctx, string(peer), abruptConn{conn})
	stop()
	certificate.Wait()
	if ctx.Err() == nil {
		n.Members.ReportLostLink()
		c.cfg.Log.Warn("the exchange of allocation records has ended", "relay", peer, "err", err)
	}
}

func (c *Cluster) describeProfile() standby.Profile {
	p := c.cfg.Relay.DescribeProfile()
	p.KeepalivedStopped = keepalived.IsStoppedForRelay()
	if c.cfg.Settings.TURN.ServesTLS() && c.cfg.Certificate.Status().Origin != tlscert.OriginSelfSigned {
		p.CertificateNames = tlscert.Names(c.cfg.Certificate.Leaf())
		p.CopiesCertificate = c.cfg.Certificate.GetFiles().Cert == CertificateFile(c.cfg.DataDir)
		p.Renewal = assessRenewal(c.cfg.Certificate.Status(), time.Now())
	}
	return p
}

func (c *Cluster) listPeers() (names []string) {
	n := c.node.Load()
	if n == nil || c.isRemoved() {
		return nil
	}
	for _, m := range n.Roster.State().Active() {
		if m.Key != n.Identity.KeyID() {
			names = append(names, string(m.Name))
		}
	}
	slices.Sort(names)
	return names
}

func (c *Cluster) isRemoved() bool {
	failure := c.failure.Load()
	return failure != nil && errors.Is(*failure, gossip.ErrRemoved)
}

// Close closes the cluster port. Close the TURN server first, so that its last changes are sent.
func (c *Cluster) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	err := c.group.Stop()
	if c.isOpen {
		err = errors.Join(err, c.node.Load().Close())
	}
	c.isOpen = false
	c.failure.CompareAndSwap(nil, &net.ErrClosed)
	return err
}
