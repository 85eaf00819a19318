package member

import (
	"context"
	"net/http"
	"net/netip"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/dbcluster"
	"github.com/sotto-edge/sotto/feature/cluster/join"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/pki"
	"github.com/sotto-edge/sotto/internal/net/rpc"
)

const (
	joinerPath = "/database/joiners"
	// joinerTimeout is how long a joiner's check waits for the servers' filters.
	joinerTimeout = 10 * time.Second
)

// openAllowlist lets the cluster's nodes reach this machine's server of the built-in database.
func (m *Member) openAllowlist() {
	m.allowlist = dbcluster.NewAllowlist(func() (nodes []dbcluster.Node) {
		for _, n := range m.Roster.State().Active() {
			if !n.WitnessOnly {
				nodes = append(nodes, dbcluster.Node{Name: string(n.Name), Key: string(n.Key), Addr: n.Addr.Addr().Unmap().WithZone(""), Source: m.Links.FindSource(n.Key)})
			}
		}
		return nodes
	})
	m.Links.Handle("POST "+joinerPath, rpc.NewHandler(rpc.Server{MaxRequestBytes: 1024}, func(ctx context.Context, j dbcluster.Joiner) (struct{}, error) {
		if err := pki.CheckName(node.ID(j.Name)); err != nil {
			return struct{}{}, err
		}
		return struct{}{}, m.allowlist.AdmitJoiner(ctx, j)
	}))
}

// admitToDatabase opens the servers' ports to a candidate, which uses the database before it is a member.
// A server that misses this learns of the node from the roster.
func (m *Member) admitToDatabase(ctx context.Context, c join.Candidate, source netip.Addr) {
	if m.allowlist == nil || c.WitnessOnly {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, joinerTimeout)
	defer cancel()
	joiner := dbcluster.Joiner{Name: string(c.Name), Addrs: []netip.Addr{c.Addr.Addr(), source}}
	report := func(at node.ID, err error) {
		if err != nil {
			m.log.Warn("a joining node may not reach the database", "node", c.Name, "server", at, "err", err)
		}
	}
	var calls sync.WaitGroup
	for _, peer := range m.ListPeers() {
		calls.Go(func() {
			report(peer.ID, rpc.Client{Send: NewPeerTransport(m, peer.ID).RoundTrip}.Call(ctx, http.MethodPost, "http://node"+joinerPath, joiner, nil))
		})
	}
	report(m.Links.Self(), m.allowlist.AdmitJoiner(ctx, joiner))
	calls.Wait()
}
