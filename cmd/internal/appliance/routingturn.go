package appliance

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/control/cluster/node"
	"github.com/sotto-edge/sotto/internal/control/cluster/placement"
	"github.com/sotto-edge/sotto/internal/control/cluster/proxy"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/turn"
	"github.com/sotto-edge/sotto/turn/policy"
)

// relayRefreshInterval is how often missing TURN URLs of other nodes are requested again.
const relayRefreshInterval = time.Second

// clusterRelays adds a second node to the TURN servers of clients, and lets this node's TURN server
// reach the media ports of the others. All nodes derive their TURN secret from the same seed.
type clusterRelays struct {
	routing *routing
	askURLs proxy.Procedure[struct{}, []string]

	mu    sync.Mutex
	known map[node.ID]nodeRelay
}

// nodeRelay is the TURN server of one process of another node.
type nodeRelay struct {
	incarnation uint64
	urls        []string // empty: TURN is disabled there
}

func newClusterRelays(r *routing) *clusterRelays {
	return &clusterRelays{
		routing: r, known: map[node.ID]nodeRelay{},
		askURLs: proxy.NewProcedure(r.proxy, "turn-urls", func(context.Context, struct{}) ([]string, error) {
			return r.meetings.relay.nodeURLs, nil
		}),
	}
}

// For implements signaling.ICEServers. The second server is on the best standby that has one, so
// that a relayed client finds a TURN server after the loss of either node.
func (c *clusterRelays) For(ctx context.Context, p signaling.Principal) ([]wire.ICEServer, error) {
	relay := c.routing.meetings.relay
	servers, err := relay.For(ctx, p)
	if len(servers) == 0 {
		return nil, err
	}
	// The cluster's host name may lead to a load balancer, so it is used only where TLS needs it.
	secure := slices.DeleteFunc(slices.Clone(relay.urls), func(u string) bool { return !strings.HasPrefix(u, "turns:") })
	servers[0].URLs = slices.Concat(relay.nodeURLs, secure)
	standbys := placement.Standbys(p.Room, c.routing.members.Self(), c.routing.members.List())
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, n := range standbys {
		if second := servers[0]; len(c.known[n.ID].urls) > 0 {
			second.URLs = c.known[n.ID].urls
			return append(servers, second), nil
		}
	}
	return servers, nil
}

// follow tracks the TURN servers and media ports of the other nodes until the context ends.
func (c *clusterRelays) follow(ctx context.Context) error {
	relay := c.routing.meetings.relay
	if relay.server == nil {
		<-ctx.Done()
		return nil
	}
	for {
		changed := c.routing.members.Changed()
		others := c.routing.listOthers()
		var media []netip.AddrPort
		for _, n := range others {
			media = append(media, n.Media...)
		}
		relay.peers.allow(media)
		c.fetchURLs(ctx, others)
		select {
		case <-changed:
		case <-time.After(relayRefreshInterval):
		case <-ctx.Done():
			return nil
		}
	}
}

func (c *clusterRelays) fetchURLs(ctx context.Context, others []node.Info) {
	c.mu.Lock()
	others = slices.DeleteFunc(others, func(n node.Info) bool {
		known, ok := c.known[n.ID]
		return !n.Reachable() || ok && known.incarnation == n.Incarnation
	})
	c.mu.Unlock()
	ids := make([]node.ID, len(others))
	for i, n := range others {
		ids[i] = n.ID
	}
	ctx, cancel := context.WithTimeout(ctx, gatherTimeout)
	defer cancel()
	results := c.askURLs.Call(ctx, ids, struct{}{})
	c.mu.Lock()
	defer c.mu.Unlock()
	for i, result := range results {
		if result.Err == nil {
			c.known[result.Node] = nodeRelay{others[i].Incarnation, result.Value}
		}
	}
}

// clusterPeers extends the peer policies of a TURN server to the media ports of other nodes. The
// zero value does nothing.
type clusterPeers struct {
	policies []*policy.Peers
	local    []netip.Prefix
	media    []netip.AddrPort // of this node
}

// newClusterPeers adapts the configuration of a TURN server. A policy does not tell this node's
// media port from others, so the server must relay to all of them over the network instead of
// within the process. Behind a NAT nothing changes: the node may not reach its own public address,
// and the policies permit those of the other nodes anyway.
func newClusterPeers(tc *turn.Config, local []netip.Prefix, media []netip.AddrPort) clusterPeers {
	for _, m := range media {
		isLocal := func(p netip.Prefix) bool { return p.Addr().Unmap() == m.Addr().Unmap() }
		if !m.Addr().IsLoopback() && !slices.ContainsFunc(local, isLocal) {
			return clusterPeers{}
		}
	}
	tc.Media = nil
	c := clusterPeers{policies: []*policy.Peers{tc.Peers}, local: local, media: media}
	for _, realm := range tc.Realms {
		c.policies = append(c.policies, realm.Peers)
	}
	return c
}

// allow permits the given media ports, in addition to this node's.
func (c clusterPeers) allow(others []netip.AddrPort) {
	for _, p := range c.policies {
		p.Know(c.local, slices.Concat(c.media, others))
	}
}
