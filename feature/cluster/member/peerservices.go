package member

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/control/component"
	"github.com/sotto-edge/sotto/control/supervisor"
	nodelink "github.com/sotto-edge/sotto/feature/cluster/link"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/placement"
	"github.com/sotto-edge/sotto/feature/cluster/residency"
	"github.com/sotto-edge/sotto/internal/auth/dpop"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/link"
	"github.com/sotto-edge/sotto/kms/relay"
)

const (
	peerServiceTimeout = 3 * time.Second // to reach the service of one other node
	maxServicePeers    = 8               // tried for one connection or request
	// replayCacheTimeout is how long a signed-in user's request waits for the database before the node
	// asks for a DPoP nonce instead.
	replayCacheTimeout = time.Second

	// peerIdentityPrefix is the path under which other nodes read the identity service's public documents.
	peerIdentityPrefix = "/identity"
)

// PeerServices lets a node use the KMS and the identity service of other nodes while its own are
// unavailable: not joined yet, restarting, stuck or sealed. Without it, such a node would not know
// the organization's policy. Clients' channels stay encrypted end to end.
type PeerServices struct {
	component.Parts
	// Replays makes a DPoP proof valid on one node only.
	Replays dpop.Cluster
	// First reports whether this node created the cluster, and may therefore create its services.
	First bool

	member *Member
	links  *nodelink.Endpoint
	peers  func() []node.Info
	site   *siteLink
	// regionOf has the functions that confine a service to a region, by protocol.
	regionOf map[string]func() string
}

// OpenPeerServices connects to the state that the nodes share in their database. Call its methods
// before you start its tasks.
func (m *Member) OpenPeerServices(ctx context.Context, database string, main *store.Store) (*PeerServices, error) {
	db, err := m.deferral.Open(ctx, store.Config{Database: database, Domains: []*store.Domain{sharedstate.Domain}, Connections: 4})
	if err != nil {
		return nil, err
	}
	self := string(m.Members.Self().ID)
	first, err := m.findFirstNode(ctx, db)
	if err != nil {
		return nil, errors.Join(err, db.Close())
	}
	site := new(siteLink)
	replays := newProofExchange(siteReplayCache{sharedstate.NewReplayCache(db, replayCacheTimeout), site}, m.Links, m.ListPeers)
	p := &PeerServices{Replays: replays, First: first == self, member: m, links: m.Links, peers: m.ListPeers, site: site}
	purge := sharedstate.NewPurgeJob(main, m.log) // so that db needs no connection while nobody is signed in
	m.metrics.ExposeJob(purge)
	p.AddTask("shared state", func(ctx context.Context) error { return errors.Join(purge.Run(ctx), db.Close()) })
	return p, nil
}

// listPeers returns some of the other nodes that serve in a region, or in any for "", in random order.
func (p *PeerServices) listPeers(region string) []node.Info {
	peers := placement.InRegion(p.peers(), region)
	rand.Shuffle(len(peers), func(i, j int) { peers[i], peers[j] = peers[j], peers[i] })
	if returned := p.site.returned.Load(); returned != nil && region == "" {
		peers = append([]node.Info{*returned}, peers...)
	}
	return peers[:min(len(peers), maxServicePeers)]
}

// ShareChannel extends a relay to the other nodes in both directions. local connects to this node's
// service and probe checks it; both are nil if the service is remote.
func (p *PeerServices) ShareChannel(r *relay.Relay, service, domain string, local relay.Dial, probe *supervisor.Probe) *LocalService {
	protocol, own := "sotto-"+service+"/1", newLocalService(probe)
	p.member.Redundancy.AddCheck(newServiceCheck(service, own))
	if local != nil && probe != nil {
		p.AddTask(service+" readiness", func(ctx context.Context) error {
			return own.watch(ctx, func(ctx context.Context) bool {
				conn := p.dialAnyPeer(ctx, protocol)
				if conn != nil {
					_ = conn.Close() // it was only a check
				}
				return conn != nil
			})
		})
	}
	dial := func(ctx context.Context, mayForward bool) (link.Conn, error) {
		unavailable := fmt.Errorf("no node has a usable %s service", service)
		if local != nil && mayForward {
			if conn := p.dialNearPeer(ctx, protocol); conn != nil {
				return conn, nil
			}
		}
		avoided := local != nil && own.isDegraded(ctx)
		if local != nil && !avoided {
			if conn, err := own.trackChannel(local(ctx)); err == nil {
				return conn, nil
			} else if errors.As(err, new(residency.KMSError)) {
				unavailable = err
			}
		}
		if !mayForward {
			return nil, unavailable
		}
		if conn := p.dialAnyPeer(ctx, protocol); conn != nil {
			return conn, nil
		}
		if avoided {
			return own.trackChannel(local(ctx)) // it tells the client what is wrong
		}
		return nil, unavailable
	}
	r.Beside(domain, func(ctx context.Context) (link.Conn, error) { return dial(ctx, true) })
	reachHere := func(ctx context.Context) (link.Conn, error) { // another node's channel is not forwarded again
		return r.ReachOrDial(ctx, domain, func(ctx context.Context) (link.Conn, error) { return dial(ctx, false) })
	}
	listener := p.links.Listen(protocol)
	p.AddTask(service+" channels of other nodes", func(ctx context.Context) error {
		var channels sync.WaitGroup
		defer channels.Wait()
		defer context.AfterFunc(ctx, func() { _ = listener.Close() })()
		for {
			conn, err := listener.Accept()
			if err != nil { // the links or the listener were closed
				return nil
			}
			channels.Go(func() { serveChannel(ctx, conn, reachHere) })
		}
	})
	return own
}

// ShareKMS is ShareChannel for the KMS, whose clients reach only instances in its organization's region.
func (p *PeerServices) ShareKMS(r *relay.Relay, domain string, local relay.Dial, probe *supervisor.Probe, pins *residency.Pins) *LocalService {
	p.regionOf = map[string]func() string{"sotto-kms/1": func() string { return pins.List()[domain] }}
	own := p.ShareChannel(r, "kms", domain, pins.ConfineKMS(domain, local), probe)
	p.AddTask("kms region", func(ctx context.Context) error {
		return own.evictWhile(ctx, func() bool { return pins.Excludes(domain) })
	})
	return own
}

// findRegion returns the region to which a service is confined, or "".
func (p *PeerServices) findRegion(protocol string) string {
	if find := p.regionOf[protocol]; find != nil {
		return find()
	}
	return ""
}

// dialNearPeer returns a channel to the service of the node that gets this one's requests, or nil. The
// service of a distant node would send each of its statements over the link.
func (p *PeerServices) dialNearPeer(ctx context.Context, protocol string) link.Conn {
	near := p.member.forwarder.findNear()
	if near == nil {
		return nil
	}
	if n, _ := p.member.Members.Get(near.id); residency.Contains(p.findRegion(protocol), n.Region) {
		if conn, err := p.dialChannel(ctx, near.id, protocol); err == nil {
			return conn
		}
	}
	return nil
}

// dialAnyPeer returns a channel to the service of some other node, or nil.
func (p *PeerServices) dialAnyPeer(ctx context.Context, protocol string) link.Conn {
	for _, peer := range p.listPeers(p.findRegion(protocol)) {
		if conn, err := p.dialChannel(ctx, peer.ID, protocol); err == nil {
			return conn
		}
	}
	return nil
}

// dialChannel connects to another node's service. That node confirms with an empty frame.
func (p *PeerServices) dialChannel(ctx context.Context, peer node.ID, protocol string) (link.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, peerServiceTimeout)
	defer cancel()
	conn, err := p.links.Dial(ctx, peer, protocol)
	if err != nil {
		return nil, err
	}
	channel := link.Stream(conn)
	if _, err := channel.Receive(ctx); err != nil {
		return nil, errors.Join(err, channel.Close())
	}
	stop := onPeerFailure(p.member.Members, peer, func() { _ = channel.Close() })
	return &trackedChannel{channel, func() bool { stop(); return true }}, nil
}

func serveChannel(ctx context.Context, conn net.Conn, reach relay.Dial) {
	peer := link.Stream(conn)
	defer peer.Close()
	service, err := reach(ctx)
	if err != nil {
		return
	}
	defer service.Close()
	if peer.Send(ctx, nil) == nil {
		_ = link.Pump(ctx, peer, service) // it ends when either side closes
	}
}

// ShareIdentityDocuments serves public documents of this node's identity service to the other nodes:
// its trust roots, signing keys, policies and revocations, by path.
func (p *PeerServices) ShareIdentityDocuments(own *LocalService, documents map[string]http.Handler) {
	for path, h := range documents {
		p.links.Handle("GET "+peerIdentityPrefix+path, http.StripPrefix(peerIdentityPrefix, own.guardHandler(h)))
	}
}

// AddFallback returns a transport that asks the other nodes if local is stuck or cannot be reached.
func (p *PeerServices) AddFallback(own *LocalService, local http.RoundTripper) http.RoundTripper {
	return fallbackTransport{own, local, p, p.site, &p.member.lossy}
}

// RoundTrip sends a GET request for a document of the identity service to one node after another,
// and returns the first successful response.
func (p *PeerServices) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.URL.Path = peerIdentityPrefix + r.URL.Path
	for _, peer := range p.listPeers("") {
		if response, err := NewPeerTransport(p.member, peer.ID).RoundTrip(r); err == nil {
			if response.StatusCode == http.StatusOK {
				return response, nil
			}
			_ = response.Body.Close()
		}
	}
	return nil, errors.New("no node has a running identity service")
}

// fallbackTransport is the transport of AddFallback, for requests without a body.
type fallbackTransport struct {
	own          *LocalService
	local, peers http.RoundTripper
	site         *siteLink
	lossy        *lossyLink
}

// RoundTrip implements http.RoundTripper.
func (t fallbackTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if t.lossy.isSuspended.Load() { // a chance answer would end the use of the device list
		return nil, errSiteCutOff
	}
	if t.own.stuck.Load() || r.Method == http.MethodGet && t.site.returned.Load() != nil {
		if response, err := t.peers.RoundTrip(r); err == nil {
			return response, nil
		}
	}
	if response, err := t.own.sendRequest(t.local, r); err == nil || r.Context().Err() != nil {
		return response, err
	}
	return t.peers.RoundTrip(r)
}
