package member

import (
	"context"
	"errors"
	"net"

	"github.com/sotto-edge/sotto/control/activity"
	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/feature/cluster/cascade"
	"github.com/sotto-edge/sotto/feature/cluster/dbwitness"
	"github.com/sotto-edge/sotto/feature/cluster/directory"
	"github.com/sotto-edge/sotto/feature/cluster/gossip"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/placement"
	"github.com/sotto-edge/sotto/feature/cluster/replica"
	"github.com/sotto-edge/sotto/internal/format/plain"
	"github.com/sotto-edge/sotto/internal/system/gcdefer"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// replication connects signaling to the replica manager. It implements signaling.Cluster.
type replication struct {
	manager *replica.Manager
	drains  *drains
	rules   locationRules
	members *gossip.Members
	running *run.Group // outlives the process's group, because shutdown moves meetings

	arrivals arrivals

	// Nil on a witness-only node.
	routing *Routing
	service *signaling.Service
}

// Replicate prepares to replicate the meetings of the plane and to hold copies for other nodes. Both
// arguments are nil on a witness-only node. Nothing is dialed or accepted until [Member.Start].
func (m *Member) Replicate(plane *MediaPlane, events *activity.Log) (err error) {
	r := &replication{members: m.Members, routing: m.routing, rules: m.rules}
	r.manager, err = replica.New(replica.Config{
		Members: m.Members, Listener: m.Links.Listen(replica.Protocol), Import: r.importCopy, Log: m.log,
		Database: m.witness, AllowStandby: r.rules.acceptStandby, AcceptWitness: r.rules.acceptWitness,
		ReserveMove: r.arrivals.reserve,
		Dial: func(ctx context.Context, to node.ID) (net.Conn, error) {
			return m.Links.Dial(ctx, to, replica.Protocol)
		},
		Rank: func(room string) []node.Info {
			return placement.Standbys(cascade.RoomOf(room), m.Members.Self(), m.Members.List())
		},
		IsDetoured: func(room string, id node.ID) bool {
			standby, _ := m.Members.Get(id) // one that already reduces video could not carry a takeover
			return sfu.Overload(standby.Load.Overload) >= sfu.OverloadReducesVideo || r.routing.Detours().Avoids(cascade.RoomOf(room), id)
		},
		Changed: func(o replica.Ownership, owned bool) {
			if !cascade.IsEdgeConference(o.Room) {
				r.routing.directory.Update(directory.Ownership(o), owned)
				r.routing.site.noteInstance(o.Room, o.Instance, owned)
			}
		},
		IsCutOff: func() bool { return r.routing.IsCutOff() },
		FindHome: func(room string) string { return r.routing.site.findHome(room) },
		Ended: func(room, reason string) { // no webhook: those describe the room, which may go on
			if !cascade.IsEdgeConference(room) {
				events.Add(activity.Entry{Kind: activity.Meeting, Event: "meeting.ended", Room: room, Reason: reason})
			}
		},
		Lost: func(id node.ID) {
			m.Members.ReportLostLink()
			if r.routing != nil && r.routing.NodeLost != nil {
				r.routing.NodeLost(id)
			}
		},
	})
	if err != nil {
		return err
	}
	r.drains = &drains{member: m, manager: r.manager, log: m.log}
	if plane != nil {
		r.service, r.drains.media, r.routing.replicas, r.routing.plane, m.activity = plane.Service, plane.Node, r, plane, events
		r.drains.relay = plane.Relay
		r.routing.AdvertiseMedia()
		m.Redundancy.AddCheck(r.rules.newCheck(r.routing.cfg.Settings))
		signaling.NewHandovers(r.service).SetCluster(r)
		m.loads = append(m.loads, newLoadMeter(plane).measure, func(l *node.Load) { l.StandbySessions = r.manager.Stats().StandbySessions })
		r.drains.serveLinks()
		r.arrivals.serve(r.routing.Proxy)
		plane.Cascade.ReplicateEdges(r.manager.Open)
		r.monitorReachability(m)
	}
	obs.Expose(m.metrics, "sotto_cluster", func() (replica.Stats, error) { return r.manager.Stats(), nil })
	m.replicas = r
	return nil
}

func (m *Member) isLinked(id node.ID) bool {
	return m.replicas != nil && replica.NewDatabaseHandler(m.replicas.manager).IsConnected(id)
}

// Drains returns the admin API's view of the drains of all nodes.
func (m *Member) Drains() admin.Drains { return m.replicas.drains }

// Evacuate moves this node's meetings, leaves any that remain to their hot standbys, and announces
// the shutdown. It must precede the shutdown of signaling, which would send output that a standby
// does not have.
func (m *Member) Evacuate() {
	if r := m.replicas; r != nil && r.running != nil {
		r.stop()
	}
	m.Members.AnnounceShutdown()
}

// stop ends replication. The moves that this node has admitted arrive first, so that those meetings
// move on with the others.
func (r *replication) stop() {
	r.arrivals.close(context.Background())
	r.drains.evacuate()
	_ = r.running.Stop() // Run does not fail
}

// SuspendReplication gives up the protection of this node's meetings, so that the end of this process
// causes no takeover, and refuses the meetings of draining nodes.
func (m *Member) SuspendReplication(ctx context.Context) error {
	m.replicas.arrivals.close(ctx)
	err := m.replicas.manager.Suspend(ctx)
	if err != nil {
		m.replicas.arrivals.open()
	}
	return err
}

// ResumeReplication undoes SuspendReplication.
func (m *Member) ResumeReplication() {
	m.replicas.manager.Resume()
	m.replicas.arrivals.open()
}

// StopAnnouncing ends the exchange with the other nodes about meetings, without telling them that
// any has ended.
func (m *Member) StopAnnouncing() error {
	replicating := m.replicas.running
	m.replicas.running = nil // so that the shutdown does not evacuate the node
	return errors.Join(m.routing.tasks.Stop(), replicating.Stop())
}

// start connects to the other nodes and the database.
func (r *replication) start(witness *dbwitness.Witness) {
	r.running = run.NewGroup(context.Background())
	r.running.Go("replication", r.manager.Run)
	r.running.Go("database witness", func(ctx context.Context) error { return witness.Run(ctx, replica.NewDatabaseHandler(r.manager)) })
}

// Claim implements signaling.Cluster.
func (r *replication) Claim(ctx context.Context, room string) error {
	if err := r.routing.claim(ctx, room); err != nil {
		return err
	}
	if !r.manager.Prepare(room) {
		return &wire.Error{Code: wire.Unavailable, Message: "the meeting is moving to another node", Hint: "try again", RetryAfterMs: 100}
	}
	return nil
}

// Opened implements signaling.Cluster.
func (r *replication) Opened(ctx context.Context, m *signaling.Meeting) {
	r.routing.site.watchRoom(m.Room())
	r.manager.Open(ctx, confinedMeeting{replicatedMeeting{m}, r.rules})
}

// Abandon gives up a meeting that has lost to another one in the same room.
func (r *replication) Abandon(room string) { r.manager.Abandon(room) }

// Standby returns the hot standby of a meeting of this node; empty if it has none.
func (r *replication) Standby(room string) node.ID {
	status, _ := r.manager.Status(room)
	return status.Standby
}

func (r *replication) importCopy(ctx context.Context, checkpoint []byte) (replica.Standby, error) {
	if r.service == nil {
		return nil, errors.New("a witness-only node cannot be a standby")
	}
	if cascade.IsEdgeCheckpoint(checkpoint) {
		return r.routing.plane.Cascade.ImportEdge(ctx, checkpoint)
	}
	s, err := signaling.NewHandovers(r.service).Import(ctx, signaling.NewCheckpoint(checkpoint))
	if err != nil {
		return nil, err
	}
	return standbyCopy{s}, nil
}

// replicatedMeeting implements replica.Meeting.
type replicatedMeeting struct{ *signaling.Meeting }

func (m replicatedMeeting) Export(ctx context.Context, mode replica.Mode) (replica.Checkpoint, error) {
	c, err := m.Meeting.Export(ctx, cascade.HandoverModes[mode])
	if errors.Is(err, signaling.ErrMeetingGone) {
		return nil, replica.ErrMeetingGone
	}
	if err != nil {
		return nil, err
	}
	return meetingCheckpoint{c, m.Meeting}, nil
}

func (m replicatedMeeting) SetStandbys(ctx context.Context, nodes []node.Info) error {
	return m.Meeting.SetStandbys(ctx, cascade.DescribeStandbys(nodes))
}

// meetingCheckpoint implements replica.Checkpoint.
type meetingCheckpoint struct {
	signaling.Checkpoint
	meeting *signaling.Meeting
}

func (c meetingCheckpoint) Full() []byte { return c.Expose() }

func (c meetingCheckpoint) Parts() []plain.Part { return c.Checkpoint.Parts }

func (c meetingCheckpoint) ICE() []byte { return c.Checkpoint.ICE().Expose() }

func (c meetingCheckpoint) Commit(ctx context.Context) error {
	defer c.Wipe()
	return c.meeting.Commit(ctx, c.Checkpoint)
}

// standbyCopy implements replica.Standby.
type standbyCopy struct{ *signaling.Standby }

func (s standbyCopy) Update(ctx context.Context, checkpoint []byte) error {
	return s.Standby.Update(ctx, signaling.NewCheckpoint(checkpoint))
}

func (s standbyCopy) Activate(ctx context.Context) error {
	gcdefer.Begin()
	_, err := s.Standby.Activate(ctx)
	return err
}
