// Package lifecycle sends the webhooks for the start and end of a cluster's meetings and nodes,
// including the ends that a failed node cannot report.
//
// Create a [Reporter] with [New] on every node and run it. The database records the last reported
// state of each meeting and node. A record changes in the transaction that queues its event, so a
// failure is reported once, however many nodes detect it.
package lifecycle

import (
	"cmp"
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/control/outbox"
	"github.com/sotto-edge/sotto/feature/cluster/directory"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	pollInterval = 3 * time.Second
	// A failure is reported once this many consecutive polls have found it. For a meeting, they outlast
	// a takeover and the owner's next attempt to write a regular end.
	meetingPolls, nodePolls = 4, 2
	// The first node looks for lost meetings in every poll, because that lists all meetings. In case it
	// cannot report them, the others look in one of backupPolls, and for as long as they find something.
	backupPolls = 100
)

// The states of a record.
const (
	stateRunning = "running"
	stateStopped = "stopped"
	stateFailed  = "failed"
)

// A record is the last reported state of a meeting or node. It is zero if there is none.
type record struct {
	State       string `json:"state"`
	Since       int64  `json:"since"`                 // microseconds since 1970
	Incarnation uint64 `json:"incarnation,omitempty"` // of a node
	Application string `json:"application,omitempty"` // that owns a meeting's room
}

func readRecord(tx *store.Tx, key string) (r record, err error) {
	_, err = sharedstate.Get(tx, key, time.Now(), &r)
	return r, err
}

// A transition is an event that a poll has found to be due.
type transition struct {
	key      string
	from, to record
	lifetime time.Duration // of the new record; 0: unlimited
	polls    int           // that must find it
	kind     string
	data     eventData
}

type eventData struct {
	Room   string `json:"room,omitempty"`
	Node   string `json:"node,omitempty"`
	Reason string `json:"reason,omitempty"`

	application string // also gets the event
}

// Config configures a Reporter.
type Config struct {
	Members directory.Members
	// Successor is set in the new process of an in-place upgrade, which reports no start.
	Successor bool
	Outbox    *outbox.Outbox
	Store     *store.Store // of the Outbox; has sharedstate.Domain and directory.Domain
	Log       *slog.Logger
}

// Reporter queues the events. It is safe for concurrent use, and only Run blocks.
type Reporter struct {
	cfg     Config
	started atomic.Bool
}

// New returns a Reporter.
func New(cfg Config) *Reporter { return &Reporter{cfg: cfg} }

// Run reports the start of this node, and then failed nodes and lost meetings until the context ends.
func (r *Reporter) Run(ctx context.Context, d *directory.Directory) error {
	r.reportStart()
	r.started.Store(true)
	var previous map[transition]int
	for poll := 1; run.Sleep(ctx, pollInterval); poll++ {
		counts := map[transition]int{}
		for _, t := range r.findTransitions(ctx, d, d.IsFirst() || poll%backupPolls == 0 || len(previous) > 0) {
			if counts[t] = previous[t] + 1; counts[t] == t.polls {
				r.reportTransition(t)
				delete(counts, t)
			}
		}
		previous = counts
	}
	return nil
}

func (r *Reporter) findTransitions(ctx context.Context, d *directory.Directory, withMeetings bool) []transition {
	if !withMeetings && !r.cfg.Outbox.HasEndpoints() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 2*pollInterval)
	defer cancel()
	var nodes, meetings []transition
	find := func(tx *store.Tx) (err error) {
		if r.cfg.Outbox.HasEndpoints() {
			nodes, err = r.findNodeTransitions(tx, d)
		}
		if err == nil && withMeetings {
			meetings, err = findLostMeetings(tx, d)
		}
		return err
	}
	err := r.cfg.Store.Poll(ctx, find)
	if err == nil && len(nodes)+len(meetings) > 0 { // a finding must hold in one snapshot
		err = r.cfg.Store.View(ctx, find)
	}
	if err != nil { // the fault monitor reports a database outage
		r.cfg.Log.Debug("cannot check for failed nodes and lost meetings", "err", err)
		return nil
	}
	return append(nodes, meetings...)
}

// reportTransition queues an event unless its record has changed since the poll.
func (r *Reporter) reportTransition(t transition) {
	now, expires := time.Now(), time.Time{}
	if t.lifetime > 0 {
		expires = now.Add(t.lifetime)
	}
	t.to.Since = store.Micros(now)
	r.sendIf(t.kind, now, t.data, t.key, func(tx *store.Tx, old record) (bool, error) {
		if old != t.from {
			return false, nil
		}
		return true, sharedstate.Put(tx, t.key, t.to, expires)
	})
}

// sendIf queues an event whose condition depends on the record with the given key.
func (r *Reporter) sendIf(kind string, at time.Time, data eventData, key string, condition func(*store.Tx, record) (bool, error)) {
	if err := r.cfg.Outbox.SendTo(data.application, cmp.Or(data.Room, "node:"+data.Node), kind, at, data, func(tx *store.Tx) (bool, error) {
		old, err := readRecord(tx, key)
		if err != nil {
			return false, err
		}
		return condition(tx, old)
	}); err != nil {
		r.cfg.Log.Error("webhook not sent", "err", err)
	}
}
