package redundancy

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/storage/store/pgconfig"
)

const (
	// surveyMargin keeps a host that is down from using up checkTimeout.
	surveyMargin = checkTimeout / 5
	// surveyInterval limits the connections that the periodic checks open.
	surveyInterval = time.Minute
)

// databaseHost is a host of store.database that answers.
type databaseHost struct {
	dialed  netip.Addr // that of a proxy, if there is one; invalid for a Unix socket
	server  netip.Addr // that of PostgreSQL
	isLocal bool       // PostgreSQL runs on this node's machine
	standby bool
}

// dependsOn reports whether the host is lost with a node's machine. A proxy on this node's own machine
// serves no other node, so it does not count.
func (h databaseHost) dependsOn(n node.Info, self node.ID) bool {
	if n.ID == self {
		return h.isLocal
	}
	return hasAddress(n, h.dialed) || hasAddress(n, h.server)
}

func hasAddress(n node.Info, addr netip.Addr) bool {
	matches := func(a netip.AddrPort) bool { return a.Addr().Unmap() == addr }
	return addr.IsValid() && (matches(n.Link) || slices.ContainsFunc(n.Media, matches))
}

// hostSurvey asks each host of a connection string for its role.
type hostSurvey struct {
	database string

	mu      sync.Mutex
	hosts   []databaseHost
	takenAt time.Time
	state   replicationState // at that time
}

// listHosts returns the hosts that answer. It reuses a recent result unless an operator waits or the
// state of the replication has changed.
func (s *hostSurvey) listHosts(ctx context.Context, state replicationState, isInteractive bool) []databaseHost {
	s.mu.Lock()
	hosts, isCurrent := s.hosts, s.state == state && time.Since(s.takenAt) < surveyInterval
	s.mu.Unlock()
	if isCurrent && !isInteractive {
		return hosts
	}
	hosts = surveyHosts(ctx, s.database)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.hosts, s.takenAt, s.state = hosts, time.Now(), state
	return hosts
}

// surveyHosts needs a context with a deadline.
func surveyHosts(ctx context.Context, database string) (hosts []databaseHost) {
	cfg, err := pgconfig.Parse(database, "sotto status")
	if err != nil { // the store has accepted it
		return nil
	}
	deadline, _ := ctx.Deadline()
	ctx, cancel := context.WithDeadline(ctx, deadline.Add(-surveyMargin))
	defer cancel()
	var mu sync.Mutex
	var asking sync.WaitGroup
	for _, host := range cfg.SplitHosts() {
		asking.Go(func() {
			if h, err := inspectHost(ctx, host); err == nil {
				mu.Lock()
				defer mu.Unlock()
				hosts = append(hosts, h)
			}
		})
	}
	asking.Wait()
	return hosts
}

func inspectHost(ctx context.Context, host *pgx.ConnConfig) (h databaseHost, err error) {
	host.ValidateConnect, host.DefaultQueryExecMode = nil, pgx.QueryExecModeSimpleProtocol
	conn, err := pgx.ConnectConfig(ctx, host)
	if err != nil {
		return h, err
	}
	defer func() { _ = conn.Close(ctx) }() // the socket is closed in any case
	var server string
	if err := conn.QueryRow(ctx, `SELECT pg_is_in_recovery(), coalesce(host(inet_server_addr()), '')`).Scan(&h.standby, &server); err != nil {
		return h, err
	}
	if remote, isTCP := conn.PgConn().Conn().RemoteAddr().(*net.TCPAddr); isTCP {
		h.dialed = remote.AddrPort().Addr().Unmap()
	}
	if h.server, err = netip.ParseAddr(server); err != nil || h.server.IsLoopback() { // beside whatever was dialed
		h.server = h.dialed
	}
	h.isLocal = !h.server.IsValid() || h.server.IsLoopback() || isInterfaceAddress(h.server)
	return h, nil
}

func isInterfaceAddress(addr netip.Addr) bool {
	local, _ := net.InterfaceAddrs() // without them, only loopback counts as this machine
	return slices.ContainsFunc(local, func(a net.Addr) bool {
		prefix, ok := a.(*net.IPNet)
		return ok && prefix.IP.Equal(addr.AsSlice())
	})
}
