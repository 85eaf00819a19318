package dbcluster

import (
	"bytes"
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/internal/net/egress"
	"github.com/sotto-edge/sotto/internal/storage/store/pgconfig"
)

// DataDir has a server's data. The server starts only while MinFreeMiB are free there.
const (
	DataDir    = "/var/lib/sotto-postgres"
	MinFreeMiB = 256
)

// metricsTimeout leaves time to ask Patroni if this machine's etcd hangs.
const metricsTimeout = 800 * time.Millisecond

// hungAfter is how long a busy Patroni or etcd may take to answer.
const hungAfter = 8 * time.Second

// Health is the state of the built-in database, as one node sees it.
type Health struct {
	// Servers are the instances of PostgreSQL whose Patroni has recently reached etcd.
	Servers []Server
	// Known has the addresses of the hosts file, which include servers that are down.
	Known     []netip.Addr
	HasLeader bool // a server holds the leader key, although it may not answer
	Paused    bool // an operator has turned automatic failover off
	Replication
	// Votes reports whether this machine has a member of etcd that votes and belongs to a quorum.
	Votes bool
	// Leaderless reports whether that member runs without a quorum.
	Leaderless bool
	Peers      int // other members to which that member is connected
}

// Replication is a part of Patroni's dynamic configuration. It is known only while there is a primary.
type Replication struct {
	SynchronousMode bool `json:"synchronous_mode"`
	// Strict means that commits wait while there is no standby.
	Strict bool `json:"synchronous_mode_strict"`
	// Suspended means that a recovery has turned strict mode off until a standby has joined.
	Suspended bool `json:"sotto_strict_suspended"`
	// UnreportedLoss is the time after which a recovery may have lost writes, until the databases record that.
	UnreportedLoss string `json:"sotto_unreported_loss"`
}

// Server is one instance of PostgreSQL.
type Server struct {
	Addr    netip.Addr
	Primary bool // it holds the leader key, and answers as the primary
	Cloning bool // it is copying the primary's data
	// Untracked means that it holds the leader key while Patroni records a failed start. If PostgreSQL runs
	// nevertheless, it gets no synchronous standby, and Patroni reports none of the standbys.
	Untracked bool
	// Streaming means that it receives the primary's write-ahead log. Synchronous means that commits
	// also wait for it, and that Patroni would promote it.
	Streaming, Synchronous bool
}

// IsWorking reports whether a server is the primary or follows it.
func (s Server) IsWorking() bool { return s.Primary || s.Streaming }

// FindServer returns the server at an address, or the zero value.
func (h Health) FindServer(addr netip.Addr) Server {
	if i := slices.IndexFunc(h.Servers, func(s Server) bool { return s.Addr == addr }); i >= 0 {
		return h.Servers[i]
	}
	return Server{}
}

// HasPrimary reports whether any server is the primary.
func (h Health) HasPrimary() bool {
	return slices.ContainsFunc(h.Servers, func(s Server) bool { return s.Primary })
}

// HasSynchronousStandby reports whether Patroni has a server to promote.
func (h Health) HasSynchronousStandby() bool {
	return slices.ContainsFunc(h.Servers, func(s Server) bool { return s.Synchronous })
}

// primaryStatus is the response to Patroni's GET /primary, which fails on any other server.
type primaryStatus struct {
	State       string `json:"state"`
	Replication []struct {
		Name      string `json:"application_name"`
		State     string `json:"state"`
		SyncState string `json:"sync_state"`
	}
}

// ReadHealth fails if no instance of Patroni answers. While etcd has no quorum, one may answer with the
// last state, whose keys then never expire.
func (o *Observer) ReadHealth(ctx context.Context) (Health, error) {
	bounded, cancel := context.WithTimeout(ctx, metricsTimeout)
	defer cancel()
	h := o.readEtcd(bounded)
	h.Known, _ = pgconfig.ReadBuiltinHosts(o.hostsFile) // fetchTopology reports a failure
	t, err := o.fetchTopology(ctx)
	if err != nil {
		return h, err
	}
	var status primaryStatus
	for _, m := range t.Members {
		h.HasLeader = h.HasLeader || m.Role == roleLeader
		leads := m.Role == roleLeader && o.fetchPrimary(ctx, m.Host, &status, &h.Replication) == nil
		isUntracked := leads && strings.Contains(status.State, " failed")
		h.Servers = append(h.Servers, Server{Addr: m.Host, Primary: leads && !isUntracked, Untracked: isUntracked, Cloning: m.State == "creating replica"})
	}
	for _, standby := range status.Replication {
		if i := slices.IndexFunc(t.Members, func(m patroniMember) bool { return m.Name == standby.Name }); i >= 0 && standby.State == "streaming" {
			h.Servers[i].Streaming = true
			h.Servers[i].Synchronous = h.Servers[i].Synchronous || standby.SyncState == "sync" && t.Members[i].Role == roleSynchronous
		}
	}
	h.Paused = t.Pause
	return h, nil
}

// fetchPrimary makes both requests at once, because a distant node has little time for them.
func (o *Observer) fetchPrimary(ctx context.Context, host netip.Addr, status *primaryStatus, settings *Replication) error {
	fetched := make(chan error)
	go func() { fetched <- o.fetch(ctx, host, "/config", settings) }()
	return errors.Join(o.fetch(ctx, host, "/primary", status), <-fetched)
}

// IsHung reports whether a request that needs neither etcd nor PostgreSQL gets no answer from a host's Patroni
// in time. One that is starting refuses the connection instead.
func (o *Observer) IsHung(ctx context.Context, host netip.Addr) bool {
	bounded, cancel := context.WithTimeout(ctx, hungAfter)
	defer cancel()
	_ = o.fetch(bounded, host, "/liveness", new(any)) // any status is an answer
	return bounded.Err() != nil && ctx.Err() == nil
}

// IsEtcdHung reports whether this machine's member of etcd takes too long to serve its metrics. One that does
// not run has no socket.
func (o *Observer) IsEtcdHung(ctx context.Context) bool {
	bounded, cancel := context.WithTimeout(ctx, hungAfter)
	defer cancel()
	o.readEtcd(bounded)
	return bounded.Err() != nil && ctx.Err() == nil
}

// ListUnreachable returns the known servers whose port accepts no connection from this machine. A standby
// connects to the primary, so it streams even behind a firewall that would make it useless after a promotion.
// Those of them that send no refusal either are also silent, which tells a firewall from a stopped server.
func (o *Observer) ListUnreachable(ctx context.Context, port uint16) (unreachable, silent []netip.Addr) {
	hosts, _ := pgconfig.ReadBuiltinHosts(o.hostsFile) // ReadHealth reports a failure
	errs := make([]error, len(hosts))
	var dialing sync.WaitGroup
	for i, host := range hosts {
		dialing.Go(func() {
			var conn net.Conn
			if conn, errs[i] = new(net.Dialer).DialContext(ctx, "tcp", netip.AddrPortFrom(host, port).String()); errs[i] == nil {
				_ = conn.Close() // nothing was sent
			}
		})
	}
	dialing.Wait()
	for i, err := range errs {
		if err != nil {
			unreachable = append(unreachable, hosts[i])
		}
		if err != nil && !errors.Is(err, syscall.ECONNREFUSED) {
			silent = append(silent, hosts[i])
		}
	}
	return unreachable, silent
}

// IsListening reports whether one of the ports, by default all of the database, accepts a connection. A recovery
// refuses to give up a machine that does.
func IsListening(ctx context.Context, host netip.Addr, ports ...uint16) bool {
	if len(ports) == 0 {
		ports = []uint16{PostgresPort, PatroniPort, EtcdClientPort, EtcdPeerPort}
	}
	accepted := make([]bool, len(ports))
	var dialing sync.WaitGroup
	for i, port := range ports {
		dialing.Go(func() {
			if conn, err := new(net.Dialer).DialContext(ctx, "tcp", netip.AddrPortFrom(host, port).String()); err == nil {
				accepted[i] = true
				_ = conn.Close() // nothing was sent
			}
		})
	}
	dialing.Wait()
	return slices.Contains(accepted, true)
}

var activePeer = lazyregexp.New(`(?m)^etcd_network_active_peers\{.*\} [1-9]`)

func (o *Observer) readEtcd(ctx context.Context) Health {
	transport := egress.NewDirectTransport(nil)
	transport.DisableKeepAlives = true
	transport.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", o.etcdSocket)
	}
	metrics, _ := fetchPage(ctx, transport, "http://etcd/metrics") // a member that is down has no vote
	return Health{
		Leaderless: bytes.Contains(metrics, []byte("\netcd_server_has_leader 0\n")),
		Peers:      len(activePeer().FindAll(metrics, -1)),
		Votes:      bytes.Contains(metrics, []byte("\netcd_server_has_leader 1\n")) && bytes.Contains(metrics, []byte("\netcd_server_is_learner 0\n")),
	}
}
