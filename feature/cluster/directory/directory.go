// Package directory tells every node of a cluster which node owns a room.
//
// Create a Directory with [New], run it, and report this node's meetings to [Directory.Update]. A
// database row decides the first owner of a room. From then on the owner's announcements are the
// truth: every node subscribes to every other one, and the row follows in the background.
//
// Guarantees:
//   - Neither a takeover nor the lookup of a running meeting waits for the database.
//   - A lookup during a takeover or a move waits for the new owner.
//   - A room is placed again only if its owner has disconnected and has also stopped writing its
//     heartbeat to the database. A broken link alone never starts a second meeting, except at
//     a site that it cuts off from the database too.
//   - If two connected nodes own different instances of a room, the lower instance is abandoned,
//     unless only that one has a connected participant.
package directory

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/placement"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/cadence"
)

// Protocol is the ALPN name of the announcement stream.
const Protocol = "sotto-directory/1"

const (
	// ownerWait bounds the wait for a room's next owner. It exceeds the time after which a dead
	// owner's room is placed again.
	ownerWait = 6 * time.Second
	// outageWait replaces ownerWait while the database is down, when only a takeover can help.
	outageWait = 2 * time.Second
	// recheckInterval is how often a waiting lookup looks for conditions that change with time.
	recheckInterval = 250 * time.Millisecond
)

// Errors to match, besides placement.ErrOverloaded and store.ErrUnavailable.
var (
	ErrNoMeeting   = errors.New("directory: the room has no meeting")
	ErrNotOwner    = errors.New("directory: another node owns the room")
	ErrUnreachable = errors.New("directory: the owner of the room is unreachable")
	// ErrPartitioned is an ErrUnreachable whose owner is running, so another node may reach it.
	ErrPartitioned = fmt.Errorf("%w from this node", ErrUnreachable)
	ErrIsolated    = errors.New("directory: this node is cut off from the cluster")
)

// errPending means that a room's owner is about to change or cannot be reached.
var errPending = errors.New("directory: owner pending")

// Ownership names the owner of one generation of a meeting.
type Ownership struct {
	Room string
	// Instance distinguishes the meetings of a room; it is never 0. Generation grows with each
	// change of owner.
	Instance, Generation uint64
	Owner                node.ID
}

// Members is the membership of the cluster.
type Members interface {
	Self() node.Info
	List() []node.Info
	Changed() <-chan struct{}
}

// Meetings is the meetings of this node.
type Meetings interface {
	// Running reports whether a meeting is served here. One that is frozen for a move is not.
	Running(room string) bool
	// Abandon drops a meeting because another instance of its room has prevailed.
	Abandon(room string)
}

// Database is the store that holds Domain. *store.Monitor implements it.
type Database interface {
	Available() bool
	View(ctx context.Context, f func(*store.Tx) error) error
	Poll(ctx context.Context, f func(*store.Tx) error) error
	Update(ctx context.Context, f func(*store.Tx) error) error
}

// Config configures a Directory. Of the functions, only Dial is required.
type Config struct {
	Members  Members
	Meetings Meetings
	Database Database
	Placer   *placement.Placer
	// FindRegion returns the region to which a room is pinned, or "".
	FindRegion func(ctx context.Context, room string) (string, error)
	// PlaceAtSite chooses the node of a new meeting while the site is cut off. A node with a region needs it.
	PlaceAtSite func(room string, members []node.Info) (node.ID, error)
	// IsAutonomous makes the loss of the database alone a cut.
	IsAutonomous bool
	// FindDelegate returns a function that calls Assign on a node that is nearer to the database, or nil.
	FindDelegate func() func(context.Context, Assignment) (AssignmentResult, error)
	// IsAttended reports whether a meeting of this node has a connected participant.
	IsAttended func(room string) bool
	// MustMerge reports whether this node has changes of a room that the database lacks. Its meeting there
	// then yields to no other.
	MustMerge func(room string) bool
	// Dial and Listener carry Protocol between authenticated nodes. Run closes the Listener.
	Dial     func(ctx context.Context, to node.ID) (net.Conn, error)
	Listener net.Listener
	// ExchangeHeartbeats writes this node's row of node_heartbeat and returns all, as part of a statement
	// that the node runs anyway. If it fails, Database is used.
	ExchangeHeartbeats func(ctx context.Context, beat int64) (map[node.ID]int64, error)
	// HasMorePeers reports whether a running node is, or may be, connected to more nodes than this one.
	HasMorePeers func(node.ID) bool
	Log          *slog.Logger
}

// Stats holds the metrics of a Directory.
type Stats struct {
	Rooms     int   `metric:"rooms" help:"Rooms of the cluster with a known owner."`
	Peers     int   `metric:"peers" help:"Other nodes whose announcements this node receives."`
	Placed    int64 `metric:"placed_total" help:"Meetings that this node assigned to a node."`
	Overloads int64 `metric:"overloads_total" help:"New meetings refused for lack of capacity."`
	Timeouts  int64 `metric:"timeouts_total" help:"Lookups that failed because the room's owner stayed unreachable."`
	Conflicts int64 `metric:"conflicts_total" help:"Meetings abandoned here because another node had a newer meeting in the room."`
	Malformed int64 `metric:"malformed_total" help:"Announcement streams closed because of an invalid message."`
}

// Directory locates and places rooms. It is safe for concurrent use.
type Directory struct {
	cfg      Config
	self     node.ID
	table    *table
	liveness *liveness
	rows     *rows
	// contested holds own meetings that started or arrived while their room had another one.
	contested *queue

	placed, overloads, timeouts, conflicts, malformed atomic.Int64
}

// New returns a Directory. It learns nothing from other nodes until Run is called.
func New(cfg Config) *Directory {
	if cfg.HasMorePeers == nil {
		cfg.HasMorePeers = func(node.ID) bool { return true }
	}
	d := &Directory{cfg: cfg, self: cfg.Members.Self().ID, contested: newQueue()}
	d.table = newTable(d.self)
	d.liveness = &liveness{self: d.self, db: cfg.Database, piggyback: cfg.ExchangeHeartbeats}
	d.rows = &rows{self: d.self, db: cfg.Database, log: cfg.Log, changes: newQueue()}
	return d
}

// Run exchanges announcements and maintains the database rows until the context ends.
func (d *Directory) Run(ctx context.Context) error {
	var tasks sync.WaitGroup
	tasks.Go(func() { d.acceptSubscribers(ctx) })
	tasks.Go(func() { d.followMembers(ctx) })
	tasks.Go(func() { d.rows.writeChanges(ctx) })
	tasks.Go(func() { repeat(ctx, heartbeatInterval, d.reconcile) })
	tasks.Go(func() { repeat(ctx, attendanceInterval, d.announceAttendance) })
	tasks.Go(func() { repeat(ctx, sweepInterval, d.sweepRows) })
	tasks.Wait()
	return nil
}

// repeat calls f at once, and again an interval after each return.
func repeat(ctx context.Context, interval time.Duration, f func(context.Context)) {
	for ctx.Err() == nil {
		f(ctx)
		cadence.Await(ctx, interval)
	}
}

// Update reports that this node has become the owner of a meeting, or no longer is. In the second
// case an Owner other than this node, or none, means that the meeting continues elsewhere. Update
// does not block.
func (d *Directory) Update(o Ownership, owned bool) {
	a := announcement{Room: o.Room, Instance: o.Instance, Generation: o.Generation, State: stateOwned}
	switch {
	case owned:
	case o.Owner == d.self:
		a.State = stateEnded
	case o.Owner == "" && d.IsCutOff(): // no successor is within reach, so nobody should wait for one
		a.State = stateEnded
	default:
		a.State = stateMoved
	}
	if d.table.applyOwn(a) && (owned || o.Owner == d.self) { // after a move the successor writes the row
		d.rows.changes.push(a)
	}
	if _, _, ok := d.table.findConflict(o.Room); ok { // Abandon must not be called from within Update
		d.contested.push(a)
	}
}

// resolveConflict abandons this node's meeting in a room that has one with precedence elsewhere. If the
// local meeting prevails, the row is rewritten to name it.
func (d *Directory) resolveConflict(room string) {
	switch own, lost, ok := d.table.findConflict(room); {
	case lost && d.cfg.MustMerge != nil && d.cfg.MustMerge(room): // the other meeting must see its rules first
		d.contested.push(own)
	case lost:
		d.conflicts.Add(1)
		d.cfg.Log.Warn("abandoning a meeting: another node runs one with precedence in the room", "room", room)
		d.cfg.Meetings.Abandon(room)
	case ok:
		d.rows.changes.push(own)
	}
}

// Locate returns the owner of a room. If the room has none, it chooses one.
func (d *Directory) Locate(ctx context.Context, room string) (node.ID, error) {
	return d.resolve(ctx, room, func() (_ node.ID, err error) {
		var region string
		if d.cfg.FindRegion != nil {
			if region, err = d.cfg.FindRegion(ctx, room); err != nil {
				return "", err
			}
		}
		return d.assign(ctx, room, func() (node.ID, error) {
			return d.cfg.Placer.PlaceInRegion(region, room, d.cfg.Members.Self(), d.connectedMembers())
		})
	})
}

// Find returns the owner of a room, or ErrNoMeeting.
func (d *Directory) Find(ctx context.Context, room string) (node.ID, error) {
	return d.resolve(ctx, room, func() (owner node.ID, err error) {
		err = d.cfg.Database.Poll(ctx, func(tx *store.Tx) error {
			owner, err = d.readOwner(tx, room, d.self)
			return err
		})
		if errors.Is(err, store.ErrUnavailable) && (d.connectedToAll() || d.IsCutOff()) {
			return "", ErrNoMeeting
		}
		return owner, err
	})
}

// Claim returns nil if this node may start a meeting in the room now.
func (d *Directory) Claim(ctx context.Context, room string) error {
	owner, err := d.resolve(ctx, room, func() (node.ID, error) {
		return d.assign(ctx, room, func() (node.ID, error) {
			return d.self, d.cfg.Placer.CheckCapacity(d.connectedMembers())
		})
	})
	if err == nil && owner != d.self {
		return ErrNotOwner
	}
	return err
}

// CheckCapacity returns placement.ErrOverloaded if a new meeting would be refused.
func (d *Directory) CheckCapacity() error {
	err := d.cfg.Placer.CheckCapacity(d.connectedMembers())
	if err != nil {
		d.overloads.Add(1)
	}
	return err
}

// HasMeeting reports whether some node runs a meeting in the room or is about to take it over.
func (d *Directory) HasMeeting(room string) bool {
	_, err := d.table.lookup(room)
	return !errors.Is(err, ErrNoMeeting)
}

// ConfirmVacant reports whether a room has no meeting, not even on a node that is unreachable.
func (d *Directory) ConfirmVacant(tx *store.Tx, room string) (bool, error) {
	if d.HasMeeting(room) || d.Isolated() {
		return false, nil
	}
	_, err := d.readOwner(tx, room, d.self)
	if vacant := errors.Is(err, ErrNoMeeting); vacant || errors.Is(err, errPending) {
		return vacant, nil
	}
	return false, err
}

// ConfirmDead reports whether another node is disconnected and writes no heartbeat.
func (d *Directory) ConfirmDead(tx *store.Tx, id node.ID) (bool, error) {
	if d.table.recentlyConnected(id) || d.Isolated() {
		return false, nil
	}
	return d.liveness.confirmDead(tx, id)
}

// Watch returns a context that ends when another node takes a room from the given owner, or when
// the owner becomes unreachable. It does not end with the meeting.
func (d *Directory) Watch(ctx context.Context, room string, owner node.ID) (context.Context, context.CancelFunc) {
	return d.table.watch(ctx, room, owner)
}

// Changed returns a channel that is closed at the next change of any ownership.
func (d *Directory) Changed() <-chan struct{} { return d.table.changed.Wait() }

// resolve returns the announced owner of a room, or else the result of fromDatabase. It waits while
// either is pending.
func (d *Directory) resolve(ctx context.Context, room string, fromDatabase func() (node.ID, error)) (node.ID, error) {
	for start := time.Now(); ; {
		changed, cutOff := d.Changed(), d.IsCutOff()
		if cutOff {
			d.forgetLostOwners(room)
		}
		owner, err := d.table.lookup(room)
		switch {
		case errors.Is(err, ErrNoMeeting):
			owner, err = fromDatabase()
			if err != nil && d.HasMeeting(room) { // announced meanwhile
				continue
			}
		case owner == d.self && !d.cfg.Meetings.Running(room):
			err = errPending
		}
		if errors.Is(err, placement.ErrOverloaded) {
			d.overloads.Add(1)
		}
		if !errors.Is(err, errPending) {
			return owner, err
		}
		if d.checkPartition(ctx, room) {
			return "", ErrPartitioned
		}
		if waited := time.Since(start); waited >= ownerWait || waited >= outageWait && !cutOff && !d.cfg.Database.Available() {
			d.timeouts.Add(1)
			return "", ErrUnreachable
		}
		select {
		case <-changed:
		case <-time.After(recheckInterval):
		case <-ctx.Done():
			return "", ctx.Err()
		}
	}
}

// readOwner interprets the row of a room that no node announces, for this node or for one that has asked it.
func (d *Directory) readOwner(tx *store.Tx, room string, asker node.ID) (node.ID, error) {
	r, err := readRow(tx, room)
	if err != nil {
		return "", err
	}
	switch {
	case r.node != d.self && r.node != asker && !d.table.connected(r.node):
		if dead, err := d.liveness.confirmDead(tx, r.node); err != nil {
			return "", err
		} else if !dead || d.table.recentlyConnected(r.node) {
			return "", errPending
		}
		return "", ErrNoMeeting
	case r.recent() && (r.node != asker || !r.started) && !d.table.endedRecently(room, r.instance):
		return r.node, nil // its announcement is yet to come
	case r.started && !(d.liveness.settled(d.table.connected) && d.connectedToAll()):
		return "", errPending // a node that has yet to connect may have taken the meeting over
	}
	return "", ErrNoMeeting
}

// reconcile resolves conflicts, exchanges heartbeats and forgets the meetings of dead nodes.
func (d *Directory) reconcile(ctx context.Context) {
	for _, a := range d.contested.drain() {
		d.resolveConflict(a.Room)
	}
	d.liveness.exchange(ctx)
	if d.IsCutOff() {
		d.table.expire(func(node.ID) bool { return true })
	}
	for id, rooms := range d.table.expire(d.liveness.dead) {
		d.cfg.Log.Warn("meetings lost with their node", "node", id, "meetings", rooms)
	}
}

// sweepRows deletes the rows that outlived their meeting or their node.
func (d *Directory) sweepRows(ctx context.Context) {
	gone := func(id node.ID) bool { return !d.table.recentlyConnected(id) && d.liveness.dead(id) }
	if !d.liveness.settled(d.table.connected) {
		return
	}
	d.rows.sweep(ctx, func(r row) bool { return (r.node == d.self || gone(r.node)) && !d.HasMeeting(r.room) })
	d.liveness.forget(ctx, gone)
}

// connectedMembers returns the members, with those that this node cannot reach marked as failed.
func (d *Directory) connectedMembers() []node.Info {
	var members []node.Info
	for _, n := range d.cfg.Members.List() {
		if n.Reachable() && !n.WitnessOnly && n.ID != d.self && !d.table.connected(n.ID) {
			n.State = node.Failed
		}
		members = append(members, n)
	}
	return members
}

func (d *Directory) connectedToAll() bool {
	for _, n := range d.cfg.Members.List() {
		if n.Reachable() && !n.WitnessOnly && n.ID != d.self && !d.table.connected(n.ID) {
			return false
		}
	}
	return true
}

// Peers returns the other nodes whose announcements this node receives.
func (d *Directory) Peers() []node.ID { return d.table.connectedPeers() }

// IsFirst reports whether this node has the lowest name of the connected nodes that reach the database.
func (d *Directory) IsFirst() bool {
	for _, id := range d.Peers() {
		if id < d.self && !d.liveness.dead(id) {
			return false
		}
	}
	return true
}

// Isolated reports whether this node reaches only a minority of the nodes that are running, and
// another node reaches more. Without the database, which tells running from dead nodes, all members
// count as running.
func (d *Directory) Isolated() bool {
	reached, unreached, available := 1, 0, d.cfg.Database.Available()
	outnumbered := !available
	for _, n := range d.cfg.Members.List() {
		switch {
		case n.ID == d.self || n.State == node.Left:
		case n.WitnessOnly && n.Reachable(), d.table.recentlyConnected(n.ID):
			reached++
		case !available || d.liveness.beatsSince(n.ID, d.table.disconnectedAt(n.ID).Add(takeoverGrace)):
			unreached++
			outnumbered = outnumbered || d.cfg.HasMorePeers(n.ID)
		}
	}
	return unreached > reached && outnumbered
}

// Stats returns the current metrics.
func (d *Directory) Stats() Stats {
	return Stats{
		Rooms: d.table.countRooms(), Peers: len(d.Peers()), Placed: d.placed.Load(), Overloads: d.overloads.Load(),
		Timeouts: d.timeouts.Load(), Conflicts: d.conflicts.Load(), Malformed: d.malformed.Load(),
	}
}
