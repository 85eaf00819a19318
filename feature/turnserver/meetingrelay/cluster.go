package meetingrelay

import (
	"context"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/member"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/placement"
	"github.com/sotto-edge/sotto/feature/cluster/proxy"
	"github.com/sotto-edge/sotto/feature/turnserver"
	"github.com/sotto-edge/sotto/internal/system/cadence"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/turn"
	"github.com/sotto-edge/sotto/turn/nodelink"
)

const (
	relayRetryInterval   = time.Second      // between requests to a node that has not answered
	relayRefreshInterval = 10 * time.Second // between requests to one that has: its addresses may change
)

// clusterServers adds a second node to the TURN servers of clients, and lets this node's TURN server
// reach the media ports and allocations of the others. All nodes derive their TURN secret from the
// same seed.
type clusterServers struct {
	local    *Link
	routing  *member.Routing
	askInfo  proxy.Procedure[struct{}, nodeInfo]
	listener net.Listener // for datagrams from the allocations of other nodes

	mu    sync.Mutex
	known map[node.ID]nodeRelay
}

// nodeInfo is what a node reports about itself.
type nodeInfo struct {
	turnserver.Info // without URLs if TURN is disabled there
	// Media has all addresses of the media port, of which gossip carries only as many as fit.
	Media []netip.AddrPort
}

// nodeRelay is the TURN server of one process of another node.
type nodeRelay struct {
	incarnation uint64
	nodeInfo
	fetched time.Time
}

// completeMedia returns a node's media addresses, with those that did not fit into its gossip. Gossip is
// more recent, so it wins if the two disagree.
func (r nodeRelay) completeMedia(n node.Info) []netip.AddrPort {
	if r.incarnation == n.Incarnation && len(r.Media) > len(n.Media) && slices.Equal(r.Media[:len(n.Media)], n.Media) {
		return r.Media
	}
	return n.Media
}

// JoinCluster connects the server to those of the other nodes, and returns the ICE servers for the
// clients of a cluster.
func (l *Link) JoinCluster(r *member.Routing) signaling.ICEServers {
	c := &clusterServers{
		local: l, routing: r, known: map[node.ID]nodeRelay{},
		listener: r.Links.Listen(nodelink.Protocol),
		askInfo: proxy.NewProcedure(r.Proxy, "turn-info", func(context.Context, struct{}) (nodeInfo, error) {
			own := nodeInfo{Media: r.ListOwnMedia()}
			if info := l.Server.Describe(); info != nil {
				own.Info = *info
			}
			return own, nil
		}),
	}
	r.NodeLost = c.avoidNode
	r.AddClusterTask("cluster relays", c.follow)
	return c
}

// For implements signaling.ICEServers. It adds the server of the best standby that has one, so that a
// relayed client has an allocation after the loss of either node. That server comes first, because
// Firefox moves only to a relay that it prefers. Both have the TLS URLs, so that a load balancer
// spreads those allocations too.
func (c *clusterServers) For(ctx context.Context, p signaling.Principal) ([]wire.ICEServer, error) {
	servers, err := c.local.For(ctx, p)
	if len(servers) == 0 {
		return nil, err
	}
	// The cluster's host name may lead to a load balancer, so it is used only where TLS needs it.
	own := c.local.Server.Describe()
	secure := listSecureURLs(own)
	region, err := c.routing.Pins.FindRoomRegion(ctx, p.Room)
	if err != nil || !c.routing.Pins.AllowsSelf(region) {
		return nil, err
	}
	if others := c.routing.ListOthers(); len(placement.InRegion(others, region)) < len(others) {
		secure = nil // the host name may lead to another region
	}
	servers[0].URLs = slices.Concat(own.URLs, secure)
	standbys := placement.Standbys(p.Room, c.routing.Members.Self(), placement.InRegion(c.routing.Members.List(), region))
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, n := range standbys {
		if second := servers[0]; len(c.known[n.ID].URLs) > 0 {
			second.URLs = slices.Concat(c.known[n.ID].URLs, secure)
			return slices.Insert(servers, 0, second), nil
		}
	}
	return servers, nil
}

// ForCandidates is For with the first two nodes among the candidates of an offer: the one that has the
// participant's media, and its standby. It returns nil unless both have a TURN server.
func (c *clusterServers) ForCandidates(p signaling.Principal, candidates []sfu.Candidate) (servers []wire.ICEServer) {
	local, _ := c.local.For(context.Background(), p) // on failure the client keeps its servers
	if len(local) == 0 {
		return nil
	}
	own, members := c.local.Server.Describe(), c.routing.Members.List()
	isExcluded := func(n node.Info) bool { return !c.routing.Pins.AllowsNode(p.Room, n) }
	secure := listSecureURLs(own)
	if slices.ContainsFunc(c.routing.ListOthers(), isExcluded) {
		secure = nil // the host name may lead to another region
	}
	members = slices.DeleteFunc(slices.Clone(members), isExcluded)
	c.mu.Lock()
	defer c.mu.Unlock()
	var previous node.ID
	for _, candidate := range candidates {
		holders := slices.DeleteFunc(slices.Clone(members), func(n node.Info) bool {
			return !n.Reachable() || !slices.Contains(n.Media, candidate.Addr)
		})
		if len(holders) != 1 || holders[0].ID == previous {
			continue
		}
		previous = holders[0].ID
		server, urls := local[0], c.known[previous].URLs
		if previous == c.routing.Links.Self() {
			urls = own.URLs
		}
		if len(urls) == 0 {
			break
		}
		server.URLs = slices.Concat(urls, secure)
		if servers = slices.Insert(servers, 0, server); len(servers) == 2 {
			return servers
		}
	}
	return nil
}

func listSecureURLs(r *turnserver.Info) []string {
	return slices.DeleteFunc(slices.Clone(r.ClientURLs), func(u string) bool { return !strings.HasPrefix(u, "turns:") })
}

// follow exchanges media ports and TURN addresses with the other nodes until the context ends.
func (c *clusterServers) follow(ctx context.Context) error {
	server, members := c.local.Server.GetRunning(), c.routing.Members
	senders := map[node.ID]*nodelink.Sender{}
	fetched := make(chan struct{})
	var serving sync.WaitGroup
	defer func() {
		for _, s := range senders {
			s.Close()
		}
		serving.Wait()
	}()
	if server != nil {
		serving.Go(func() { nodelink.Serve(ctx, c.listener, server.Deliver) })
		serving.Go(func() { c.pollInfo(ctx, fetched) })
	}
	for {
		c.routing.AdvertiseMedia()
		changed := members.Changed()
		if others := c.routing.ListOthers(); server != nil {
			server.SetNodes(c.describeNodes(others, senders))
			c.describeRelays(others).Apply()
		}
		select {
		case <-changed:
		case <-fetched:
		case <-cadence.After(relayRetryInterval):
		case <-ctx.Done():
			return nil
		}
	}
}

// pollInfo keeps the other nodes' information current until the context ends, and signals each update.
// It has its own goroutine, so that a slow node does not delay the media ports of a new one.
func (c *clusterServers) pollInfo(ctx context.Context, fetched chan<- struct{}) {
	for {
		changed := c.routing.Members.Changed()
		if c.fetchInfo(ctx, c.routing.ListOthers()) {
			select {
			case fetched <- struct{}{}:
			case <-ctx.Done():
			}
		}
		select {
		case <-changed:
		case <-cadence.After(relayRetryInterval):
		case <-ctx.Done():
			return
		}
	}
}

// describeNodes returns the other nodes for the TURN server, and keeps a sender for each reachable
// one that relays.
func (c *clusterServers) describeNodes(others []node.Info, senders map[node.ID]*nodelink.Sender) (nodes []turn.Node) {
	own, region := c.local.Server.Describe(), c.routing.Members.Self().Region
	unused := maps.Clone(senders)
	for _, other := range others {
		c.mu.Lock()
		info := c.known[other.ID]
		c.mu.Unlock()
		n := turn.Node{Media: info.completeMedia(other)}
		if other.Reachable() && len(info.Addresses) > 0 {
			if senders[other.ID] == nil {
				senders[other.ID] = nodelink.NewSender(func(ctx context.Context) (net.Conn, error) {
					return c.routing.Links.Dial(ctx, other.ID, nodelink.Protocol)
				})
			}
			delete(unused, other.ID)
			n.Addresses, n.FirstPort, n.LastPort, n.Send = info.Addresses, info.FirstPort, info.LastPort, senders[other.ID].Send
			n.SharesNAT = (own.BehindNAT || info.BehindNAT) && other.Region == region
		}
		nodes = append(nodes, n)
	}
	for id, s := range unused {
		s.Close()
		delete(senders, id)
	}
	return nodes
}

// describeRelays returns the TURN servers of nodes for the SFU. It omits addresses that this node has
// too, such as that of a container bridge.
func (c *clusterServers) describeRelays(nodes []node.Info) sfu.ClusterRelays {
	listAddresses := func(n node.Info, info turnserver.Info) []netip.Addr {
		addrs := append(slices.Clone(info.Addresses), n.Link.Addr())
		for _, a := range n.Media {
			addrs = append(addrs, a.Addr())
		}
		return addrs
	}
	own := listAddresses(c.routing.Members.Self(), *c.local.Server.Describe())
	relays := sfu.ClusterRelays{Node: c.local.node}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, n := range nodes {
		info := c.known[n.ID].Info
		addrs := slices.DeleteFunc(listAddresses(n, info), func(a netip.Addr) bool { return slices.Contains(own, a) })
		relays.Peers = append(relays.Peers, sfu.RelayNode{Addrs: addrs, FirstPort: info.FirstPort, LastPort: info.LastPort})
	}
	return relays
}

// avoidNode moves the clients that a lost node relays to their other allocations.
func (c *clusterServers) avoidNode(id node.ID) {
	if n, ok := c.routing.Members.Get(id); ok && c.local.Server.GetRunning() != nil {
		c.describeRelays([]node.Info{n}).Avoid()
	}
}

// fetchInfo asks the nodes whose information is missing or old, and reports whether there were any.
func (c *clusterServers) fetchInfo(ctx context.Context, others []node.Info) bool {
	var ids []node.ID
	incarnations := map[node.ID]uint64{}
	c.mu.Lock()
	for _, n := range others {
		if known := c.known[n.ID]; n.Reachable() && (known.incarnation != n.Incarnation || time.Since(known.fetched) > relayRefreshInterval) {
			ids, incarnations[n.ID] = append(ids, n.ID), n.Incarnation
		}
	}
	c.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, member.GatherTimeout)
	defer cancel()
	results := c.askInfo.Call(ctx, ids, struct{}{})
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, result := range results {
		if result.Err == nil {
			c.known[result.Node] = nodeRelay{incarnations[result.Node], result.Value, time.Now()}
		}
	}
	return len(ids) > 0
}
