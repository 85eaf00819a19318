package member

import (
	"context"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/replica"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// idleNode has what a replica.Manager needs if it is never run.
type idleNode struct {
	replica.Members
	replica.Listener
}

func (idleNode) Self() node.Info { return node.Info{ID: "n1"} }

func TestAStoppingNodeAwaitsAdmittedMovesAndRefusesOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		manager := must.Get(replica.New(replica.Config{
			Members: idleNode{}, Listener: idleNode{}, Import: new(replication).importCopy,
			Dial:    func(context.Context, node.ID) (net.Conn, error) { return nil, net.ErrClosed },
			Rank:    func(string) []node.Info { return nil },
			Changed: func(replica.Ownership, bool) {},
		}))(t)
		r := &replication{drains: &drains{manager: manager}, running: run.NewGroup(t.Context())}
		if !r.arrivals.admit() {
			t.Fatal("a running node refuses a move")
		}
		go r.stop()
		time.Sleep(reservationTimeout)
		if r.running.Context().Err() != nil {
			t.Error("replication has stopped before the admitted move could arrive")
		}
		if r.arrivals.admit() {
			t.Error("a stopping node admits a move")
		}
		<-r.running.Context().Done()
	})
}
