package cascade

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/replica"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// An edge executes commands that its standby's checkpoint lacks. The owner repeats them there.
func TestStandbyOfEdgeRepeatsUncommittedCommands(t *testing.T) {
	c := newCluster(t, 3)
	opened := make(chan replica.Meeting, 2)
	for _, n := range c.nodes {
		n.media.ReplicateEdges(func(_ context.Context, m replica.Meeting) { opened <- m })
	}
	a, b := c.join("a", c.nodes[0]), c.join("b", c.nodes[1])
	waitForMedia(t, 2, a, b)
	edge := <-opened
	edge.Hold()
	checkpoint, err := edge.Export(t.Context(), replica.Copy)
	must.Succeed(t, err)
	standby, err := c.nodes[2].media.ImportEdge(t.Context(), checkpoint.ICE())
	must.Succeed(t, err)
	must.Succeed(t, errors.Join(standby.Update(t.Context(), checkpoint.Full()), checkpoint.Commit(t.Context())))

	must.Succeed(t, b.Mute(t.Context(), b.Local(wire.Camera), true))
	late := c.join("late", c.nodes[0])
	edge.Abandon()
	must.Succeed(t, standby.Activate(t.Context()))

	waitForMedia(t, 4, b)
	since := time.Now()
	waitForMedia(t, 3, a, late)
	if lastFrameOf(a, b, wire.Camera).After(since) {
		t.Error("a mute after the checkpoint was lost")
	}
	checkNoRejoin(t, a, b)
	waitForEdgeEndpoints(t, c.nodes[1], 0)
	must.Succeed(t, b.Leave(t.Context()))
	waitForEdgeEndpoints(t, c.nodes[2], 0)
}
