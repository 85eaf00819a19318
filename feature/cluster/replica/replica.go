// Package replica keeps copies of a node's meetings on other nodes, and moves a meeting when its
// owner fails or is drained (docs/design/failover.md).
//
// Create a [Manager], call [Manager.Run], and report each meeting with [Manager.Open].
//
// A meeting has one owner and up to two standbys. During a term, the first standby is hot: it holds
// the SRTP keys and acknowledges each checkpoint. The term's witness, a third node or else the
// database, grants either the standby's takeover or the owner's eviction of the standby, once.
//
// Guarantees, which testdata/takeover.pml checks on a model:
//   - A generation has at most one owner.
//   - The owner sends only the output and the SRTP indices that its hot standby has acknowledged.
//   - Gossip never causes a takeover.
package replica

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/format/plain"
)

// Protocol is the ALPN name of the replication connections.
const Protocol = "sotto-replica/1"

// EdgePrefix starts the room of a Meeting that is only an edge's part of a cascaded meeting. It is
// replicated in the same way, and counted separately.
const EdgePrefix = "cascade/"

const (
	maxStandbys = 2

	// checkpointInterval bounds the age of the hot standby's copy of the media state.
	checkpointInterval = time.Second
	// callTimeout is how long a peer that is alive may take to answer a request.
	callTimeout = 3 * time.Second
	// decisionTimeout is how long an owner or a standby tries to end a term before it gives up the
	// meeting. Clients then rejoin.
	decisionTimeout = 5 * time.Second
	// commitTimeout replaces decisionTimeout while the database is the witness and accepts connections,
	// but does not commit. The lost machine may have had its synchronous standby too.
	commitTimeout = 30 * time.Second
	retryInterval = 50 * time.Millisecond
	// orphanTimeout is how long a standby answers ICE checks for a meeting that has no owner, and
	// how long a standby or a witness remembers a term without one.
	orphanTimeout = 20 * time.Second
	// refreshInterval is the longest time for which a standby gets no checkpoint. Without them it
	// cannot tell an idle meeting from one that its owner has lost.
	refreshInterval = orphanTimeout / 4
	// refusalBackoff is how long a node is passed over after it refused a checkpoint.
	refusalBackoff = 10 * time.Second
)

// Ownership says which node serves a room.
type Ownership struct {
	Room       string
	Instance   uint64 // differs for each meeting in the room; a later meeting has a higher one
	Generation uint64 // grows with each term and each change of owner
	Owner      node.ID
}

// Mode selects what Meeting.Export writes.
type Mode int

// The modes of Meeting.Export.
const (
	Copy    Mode = iota // everything; limits the owner to a lease of SRTP indices
	ICEOnly             // what a standby needs to answer ICE checks
	Freeze              // everything; stops the meeting on this node for good
)

// ErrMeetingGone is the error of Meeting.Export if the meeting had already left this node.
var ErrMeetingGone = errors.New("replica: the meeting has left this node")

// Meeting is a meeting that this node owns. signaling.Meeting documents the methods.
type Meeting interface {
	Room() string
	Done() <-chan struct{}
	Movable() bool

	Hold()
	Pending() <-chan struct{}
	Export(context.Context, Mode) (Checkpoint, error)
	Release(context.Context) error
	Abandon()

	SetStandbys(context.Context, []node.Info) error
	RefreshStandby(ctx context.Context, unreached []string) (pending int, err error)
}

// Checkpoint is a snapshot of a meeting.
type Checkpoint interface {
	Full() []byte        // holds SRTP keys
	Parts() []plain.Part // of Full
	ICE() []byte
	ICEDigest() [32]byte
	Sessions() int
	// Commit sends the output that the checkpoint covers, and renews the lease. It is the last
	// use of the checkpoint and its bytes.
	Commit(context.Context) error
}

// Standby is this node's copy of a meeting that another node owns.
type Standby interface {
	// Update copies what it keeps of the checkpoint, as Config.Import does.
	Update(ctx context.Context, checkpoint []byte) error
	// Unreached lists the participants that have no validated candidate pair with this node.
	Unreached() []string
	// ReachesAll reports whether each of those has a pair through the owner's TURN server.
	ReachesAll() bool
	// Activate makes the meeting live here, and reports it to Manager.Open before it returns.
	Activate(context.Context) error
	Close() error
}

// Members is the gossiped view of the cluster.
type Members interface {
	Self() node.Info
	List() []node.Info
	Get(node.ID) (node.Info, bool)
	Changed() <-chan struct{}
}

// Listener accepts the connections of authenticated nodes.
type Listener interface {
	AcceptPeer() (net.Conn, node.ID, error)
	Close() error
}

// Config configures a Manager. The fields from Database on are optional.
type Config struct {
	Members Members
	// Dial opens an authenticated connection to a node's Listener.
	Dial func(context.Context, node.ID) (net.Conn, error)
	// Listener is closed by Run.
	Listener Listener
	// ReserveMove, if set, reports whether a node accepts a planned move now.
	ReserveMove func(context.Context, node.ID) bool
	// Import creates the standby copy of a meeting.
	Import func(ctx context.Context, checkpoint []byte) (Standby, error)
	// Rank returns the nodes that could stand by for a room, best first.
	Rank func(room string) []node.Info
	// IsDetoured, if set, reports whether a room's clients could not reach a node, or it is overloaded.
	// That node is then the hot standby only if no other can be.
	IsDetoured func(room string, id node.ID) bool
	// Changed reports that this node has become the owner of a meeting, or no longer is. In the
	// second case, Owner is this node if the meeting has ended, and otherwise the next owner or
	// empty. It must not block or call the Manager.
	Changed func(o Ownership, owned bool)

	// Database is the witness of the terms that have no third node.
	Database Database
	// AllowStandby reports whether a node may hold a copy of a room's meeting.
	AllowStandby func(room string, n node.Info) bool
	// AcceptWitness reports whether a term with this standby may have this witness, which is nil for
	// the database.
	AcceptWitness func(standby node.Info, witness *node.Info) bool
	// IsCutOff, if set, reports whether this node's site is cut off from the database.
	IsCutOff func() bool
	// FindHome, if set, returns the other region in which all participants of a meeting are connected and
	// which has capacity for it, or "".
	FindHome func(room string) string
	// Ended, if set, is called for a meeting that is given up without a known successor. The reason is
	// "merged" or "isolated".
	Ended func(room, reason string)
	// Lost, if set, is called when the connection to a node ends.
	Lost func(node.ID)
	Log  *slog.Logger
}

func (c *Config) validate() error {
	if c.Members == nil || c.Dial == nil || c.Listener == nil || c.Import == nil || c.Rank == nil || c.Changed == nil {
		return errors.New("replica: incomplete configuration")
	}
	if c.Database == nil {
		c.Database = noDatabase{}
	}
	if c.AllowStandby == nil {
		c.AllowStandby = func(string, node.Info) bool { return true }
	}
	if c.AcceptWitness == nil {
		c.AcceptWitness = func(node.Info, *node.Info) bool { return true }
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	return nil
}
