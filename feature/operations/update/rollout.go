package update

import (
	"context"
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/version"
)

const rolloutName = "update/rollout"

// rollout is the state that all nodes share. Two releases read it, so only add to it.
type rollout struct {
	// Published has the time of the newest feed that any node has seen, by URL.
	Published map[string]time.Time `json:"published"`
	// Requested is a version that may be installed outside the window, until RequestExpires.
	Requested      string    `json:"requested"`
	RequestExpires time.Time `json:"requestExpires"`
	// Attempt is the one upgrade in progress.
	Attempt *attempt                 `json:"attempt"`
	Failure *adminops.UpgradeFailure `json:"failure"`
}

type attempt struct {
	Node     string    `json:"node"`
	Version  string    `json:"version"`
	Services []string  `json:"services"` // that were ready before it
	Deadline time.Time `json:"deadline"`
}

func (r rollout) isRequested(version string) bool {
	return r.Requested == version && time.Now().Before(r.RequestExpires)
}

func (r rollout) hasFailed(version string) bool {
	return r.Failure != nil && r.Failure.Version == version
}

// isCurrent reports whether an attempt is the one in progress.
func (r rollout) isCurrent(a attempt) bool {
	return r.Attempt != nil && r.Attempt.Node == a.Node && r.Attempt.Deadline.Equal(a.Deadline)
}

// Database is the database that the nodes share.
type Database interface {
	View(context.Context, func(*store.Tx) error) error
	Poll(context.Context, func(*store.Tx) error) error
	Update(context.Context, func(*store.Tx) error) error
}

func readRollout(ctx context.Context, db Database) (r rollout, err error) {
	err = db.Poll(ctx, func(tx *store.Tx) error {
		_, err := sharedstate.Get(tx, rolloutName, time.Now(), &r)
		return err
	})
	return r, err
}

// changeRollout applies a change, which may be called repeatedly, in one serializable transaction.
func changeRollout(ctx context.Context, db Database, change func(*rollout)) error {
	return db.Update(ctx, func(tx *store.Tx) error {
		r := rollout{Published: map[string]time.Time{}}
		if _, err := sharedstate.Get(tx, rolloutName, time.Now(), &r); err != nil {
			return err
		}
		change(&r)
		return sharedstate.Put(tx, rolloutName, r, time.Time{})
	})
}

// findBlockingPeer says why a node with a version must wait for another one, or returns "".
func findBlockingPeer(nodes []admin.Node, own string) string {
	for _, n := range nodes {
		switch {
		case n.Self:
		case !(node.Info{State: node.State(n.State)}).Reachable():
			return fmt.Sprintf("node %s is down; bring it back or remove it", n.Name)
		case !n.WitnessOnly && version.Compare(n.Version, own) < 0:
			return fmt.Sprintf("node %s runs an older version, and upgrades first", n.Name)
		}
	}
	return ""
}
