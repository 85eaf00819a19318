// Package cascade spreads the media endpoints of one meeting over several nodes
// (docs/design/cascade.md).
//
// Signaling stays on the meeting's owner. [Media] is its signaling.Media: it places each endpoint on
// the owner or on an edge, which is any other node, drives remote endpoints over a control
// connection, and tells every node of the others' tracks. The same Media serves as an edge for
// other owners. Start with [New] and [Media.Start].
//
// Guarantees:
//   - Commands and events are delivered in order and once, also across a reconnect.
//   - No call of an endpoint waits longer than two seconds for an edge.
//   - When an edge is lost or drains, its standby continues its endpoints. If it has none, their
//     sessions end so that their clients rejoin.
//   - Close returns after all goroutines have exited.
package cascade

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/link"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/placement"
	"github.com/sotto-edge/sotto/feature/cluster/replica"
	"github.com/sotto-edge/sotto/feature/cluster/residency"
	"github.com/sotto-edge/sotto/internal/net/rpc"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/sfu/trunk"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/roomgate"
)

// edgePrefix starts the ID of a conference that this node serves as an edge. It is separate from
// the room's conference, because the node can also be the meeting's standby or its next owner.
const edgePrefix = replica.EdgePrefix

// IsEdgeConference reports whether an sfu conference is part of a meeting that is owned elsewhere.
func IsEdgeConference(id string) bool { return strings.HasPrefix(id, edgePrefix) }

// Members describes the nodes of the cluster. gossip.Members implements it.
type Members interface {
	List() []node.Info
	Get(node.ID) (node.Info, bool)
}

// Config configures a Media.
type Config struct {
	Links   *link.Endpoint
	Members Members
	Pins    *residency.Pins // may be nil
	// Threshold is the number of a meeting's endpoints on one node from which further ones are
	// placed on other nodes. 0 keeps all endpoints on the owner; the node still serves as an edge.
	Threshold int
	Log       *slog.Logger
	Detours   *placement.Detours // may be nil
}

// Media implements signaling.Media for a node of a cluster.
type Media struct {
	*signaling.NodeMedia

	cfg      Config
	log      *slog.Logger
	self     node.ID
	cascade  *sfu.Cascade
	trunks   trunkKeys
	edge     edgeServer
	counters counters

	replicate func(context.Context, replica.Meeting) // nil: edge conferences have no standby

	ctx     context.Context // ends with Close
	cancel  context.CancelFunc
	workers sync.WaitGroup

	mu       sync.Mutex // taken after a meeting's lock
	meetings map[string]*meeting
	failedAt map[node.ID]time.Time // of edges that were lost
}

// New wraps local, whose Node must be set before Start.
func New(local *signaling.NodeMedia, cfg Config) *Media {
	m := &Media{
		NodeMedia: local, cfg: cfg, log: cfg.Log, self: cfg.Links.Self(),
		meetings: make(map[string]*meeting), failedAt: make(map[node.ID]time.Time),
	}
	m.ctx, m.cancel = context.WithCancel(context.Background())
	m.trunks = trunkKeys{media: m, sources: make(map[node.ID]*trunkSource), keys: make(map[keyOwner][]installedKey)}
	m.edge = edgeServer{media: m, conferences: make(map[string]*edgeConference)}
	return m
}

// Observe returns the Observer for the sfu.Node. It sends the events of edge conferences to their
// owners, and all others to next.
func (m *Media) Observe(next sfu.Observer) sfu.Observer { return observer{&m.edge, next} }

type observer struct {
	edge *edgeServer
	next sfu.Observer
}

func (o observer) Event(e sfu.Event) {
	if IsEdgeConference(e.Conference) {
		o.edge.reportEvent(e)
	} else {
		o.next.Event(e)
	}
}

// Start enables the trunks and serves other nodes until Close.
func (m *Media) Start() {
	m.cascade = sfu.NewCascade(m.Node, string(m.self))
	m.listen(controlProtocol, m.edge.serve)
	m.listen(trunkProtocol, m.trunks.serve)
	m.cfg.Links.Handle("POST "+relocationPath, rpc.NewHandler(rpc.Server{MaxRequestBytes: maxRelocationBytes}, m.followRelocation))
	m.spawn(m.trunks.expireKeys)
}

// ReplicateEdges reports each edge conference to open, which is replica.Manager.Open. Call it before
// the links are served.
func (m *Media) ReplicateEdges(open func(context.Context, replica.Meeting)) { m.replicate = open }

// ListContacts describes the connectivity of all clients of this node.
func (m *Media) ListContacts() []sfu.Contact { return m.cascade.ListContacts() }

// Close stops all control connections. The edges of this node's meetings wait for another owner.
func (m *Media) Close() {
	m.mu.Lock()
	m.cancel()
	m.mu.Unlock()
	m.workers.Wait()
}

// spawn runs f in a goroutine for which Close waits. After Close it does nothing.
func (m *Media) spawn(f func(ctx context.Context)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.ctx.Err() == nil {
		m.workers.Go(func() { f(m.ctx) })
	}
}

func (m *Media) listen(protocol string, serve func(context.Context, *link.Conn) error) {
	listener := m.cfg.Links.Listen(protocol)
	m.spawn(func(ctx context.Context) {
		<-ctx.Done()
		_ = listener.Close()
	})
	m.spawn(func(context.Context) {
		for {
			accepted, err := listener.Accept()
			if err != nil {
				return
			}
			conn := accepted.(*link.Conn)
			m.spawn(func(ctx context.Context) {
				defer conn.Close()
				if err := serve(ctx, conn); err != nil && !errors.Is(err, net.ErrClosed) {
					m.log.Debug("cascade: link ended", "protocol", protocol, "node", conn.Peer(), "err", err)
				}
			})
		}
	})
}

func (m *Media) dial(ctx context.Context, to node.ID, protocol string) (*link.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, silenceTimeout)
	defer cancel()
	return m.cfg.Links.Dial(ctx, to, protocol)
}

// Join implements signaling.Media. If the chosen edge fails, the endpoint is placed on this node.
func (m *Media) Join(ctx context.Context, op *roomgate.Operation, room, entryNode string, o sfu.JoinOptions) (signaling.Endpoint, error) {
	// A shared transport can be in an edge that has moved to this node.
	if to := m.place(ctx, room, node.ID(entryNode), &o); to != m.self || m.findMeeting(room).findTransportNode(o.TransportKey) == m.self {
		e, err := m.joinEdge(ctx, op, room, to, o)
		if err == nil {
			m.counters.remoteJoins.Add(1)
			return e, nil
		}
		m.counters.fallbacks.Add(1)
		m.log.Warn("cascade: join on an edge failed, using the owner", "room", room, "node", to, "err", err)
	}
	e, err := m.NodeMedia.Join(ctx, op, room, entryNode, o)
	if err != nil {
		return nil, err
	}
	return m.wrapLocal(room, o.Participant, e), nil
}

// JoinOffered implements signaling.Media. WHIP and WHEP endpoints stay on the owner, because their
// clients cannot be told to rejoin.
func (m *Media) JoinOffered(ctx context.Context, room string, o sfu.OfferedJoin) (signaling.Endpoint, *sfu.Offer, error) {
	e, answer, err := m.NodeMedia.JoinOffered(ctx, room, o)
	if err != nil {
		return nil, nil, err
	}
	return m.wrapLocal(room, o.Participant, e), answer, nil
}

func (m *Media) joinEdge(ctx context.Context, op *roomgate.Operation, room string, to node.ID, o sfu.JoinOptions) (signaling.Endpoint, error) {
	for {
		mt, err := m.openMeeting(ctx, room)
		if err != nil {
			return nil, err
		}
		if e, err := mt.join(ctx, op, to, o); !errors.Is(err, errMeetingClosed) {
			return e, err
		}
	}
}

// openMeeting returns the cascade of a room, and creates it if necessary.
func (m *Media) openMeeting(ctx context.Context, room string) (*meeting, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if mt := m.meetings[room]; mt != nil && mt.bridge.Err() == nil {
		return mt, nil
	}
	bridge, err := m.cascade.OpenBridge(ctx, room)
	if err != nil {
		return nil, fmt.Errorf("open the bridge: %w", err)
	}
	m.meetings[room] = newMeeting(m, room, bridge)
	return m.meetings[room], nil
}

// findMeeting returns the cascade of a room, or nil if the room has no edge.
func (m *Media) findMeeting(room string) *meeting {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.meetings[room]
}

// Adopt implements signaling.MovableMedia. It takes over the cascade of a meeting that has just
// been activated on this node, and reattaches its edges in the background.
func (m *Media) Adopt(ctx context.Context, room string, local map[sfu.ParticipantID]signaling.Endpoint) map[sfu.ParticipantID]signaling.Endpoint {
	all := make(map[sfu.ParticipantID]signaling.Endpoint, len(local))
	for id, e := range local {
		all[id] = &localEndpoint{Endpoint: e, media: m, room: room, id: id}
	}
	bridge, err := m.cascade.ResumeBridge(context.WithoutCancel(ctx), room)
	if err != nil {
		return all // not cascaded
	}
	mt := newMeeting(m, room, bridge)
	m.mu.Lock()
	m.meetings[room] = mt
	m.mu.Unlock()
	for _, e := range mt.reattach() {
		all[e.id] = e
	}
	return all
}

// NodeOf returns the node that has a participant's endpoint.
func (m *Media) NodeOf(room string, id sfu.ParticipantID) node.ID {
	if mt := m.findMeeting(room); mt != nil {
		return cmp.Or(mt.findEdgeOf(id), m.self)
	}
	return m.self
}

// Inspect describes the endpoints that this node's meetings have on edges, with one entry per
// meeting and edge. For an edge that does not reply within a second, it has only their states.
func (m *Media) Inspect(ctx context.Context) []sfu.ConferenceInfo {
	return inspectEdges(ctx, m, opInspect)
}

// ReadQuality is Inspect without tracks and slots.
func (m *Media) ReadQuality(ctx context.Context) []sfu.ConferenceInfo {
	return inspectEdges(ctx, m, opQuality)
}

func inspectEdges(ctx context.Context, m *Media, op operation) (infos []sfu.ConferenceInfo) {
	ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	m.mu.Lock()
	meetings := slices.Collect(maps.Values(m.meetings))
	m.mu.Unlock()
	var inspections []inspection
	for _, mt := range meetings {
		inspections = append(inspections, mt.startInspections(op)...)
	}
	for _, i := range inspections {
		if i.call != nil {
			select {
			case <-i.call.done:
			case <-ctx.Done():
			}
		}
		infos = append(infos, i.result())
	}
	return infos
}

type counters struct {
	remoteJoins, fallbacks, reconnects, edgeMoves, edgesLost, evictions, trunkOutages atomic.Uint64
}

// Stats are the metrics of a Media.
type Stats struct {
	Meetings        int         `metric:"meetings" help:"Meetings of this node that have endpoints on other nodes."`
	EdgeConferences int         `metric:"edge_meetings" help:"Meetings for which this node is an edge."`
	EdgeEndpoints   int         `metric:"edge_endpoints" help:"Media endpoints that this node serves as an edge."`
	RemoteJoins     uint64      `metric:"remote_joins_total" help:"Endpoints placed on an edge."`
	Fallbacks       uint64      `metric:"fallbacks_total" help:"Endpoints placed on the owner because the chosen edge failed."`
	Reconnects      uint64      `metric:"reconnects_total" help:"Control connections to edges that were re-established."`
	EdgeMoves       uint64      `metric:"edge_moves_total" help:"Edges of a meeting that continued on another node after a failure or a drain."`
	EdgesLost       uint64      `metric:"edges_lost_total" help:"Edges of a meeting that were given up."`
	Evictions       uint64      `metric:"evictions_total" help:"Participants told to rejoin because their edge was lost or drained without a standby."`
	TrunkOutages    uint64      `metric:"trunk_outages_total" help:"Times that a node left requests for tracks unanswered for a second."`
	Trunk           trunk.Stats `metric:"trunk"`
}

// Stats returns the current metrics.
func (m *Media) Stats(ctx context.Context) (st Stats, err error) {
	c := &m.counters
	st = Stats{
		RemoteJoins: c.remoteJoins.Load(), Fallbacks: c.fallbacks.Load(), Reconnects: c.reconnects.Load(),
		EdgeMoves: c.edgeMoves.Load(), EdgesLost: c.edgesLost.Load(), Evictions: c.evictions.Load(), TrunkOutages: c.trunkOutages.Load(),
	}
	st.EdgeConferences, st.EdgeEndpoints = m.edge.count()
	m.mu.Lock()
	st.Meetings = len(m.meetings)
	m.mu.Unlock()
	st.Trunk, err = m.cascade.Stats(ctx)
	return st, err
}

// EdgeEndpoints returns the number of endpoints that this node serves as an edge. It falls to 0
// while the node drains.
func (m *Media) EdgeEndpoints() int {
	_, endpoints := m.edge.count()
	return endpoints
}
