package cascade

import (
	"errors"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/probe"
)

func (c *cluster) ownerMeeting() *signaling.Meeting {
	return signaling.NewHandovers(c.owner.Load().service).Meetings()[0]
}

// takeOver continues the meeting on another node from a checkpoint.
func (c *cluster) takeOver(to *testNode, checkpoint signaling.Checkpoint) {
	c.t.Helper()
	standby, err := signaling.NewHandovers(to.service).Import(c.t.Context(), checkpoint)
	must.Succeed(c.t, err)
	_, err = standby.Activate(c.t.Context())
	must.Succeed(c.t, err)
	c.owner.Store(to)
}

func checkNoRejoin(t *testing.T, participants ...*probe.Participant) {
	t.Helper()
	for _, p := range participants {
		if st := p.Stats(); st.Rejoins != 0 {
			t.Errorf("%s has rejoined: %+v", p.Name, st)
		}
	}
}

func TestEdgesFollowTheOwner(t *testing.T) {
	c := newCluster(t, 3)
	local, a, b := c.join("local", c.nodes[0]), c.join("a", c.nodes[1]), c.join("b", c.nodes[2])
	waitForMedia(t, 4, local, a, b)
	offers := a.Offers() + b.Offers()
	for _, to := range []int{1, 1, 0} { // to an edge, to the same node, and back
		meeting := c.ownerMeeting()
		checkpoint, err := meeting.Export(t.Context(), sfu.Freeze)
		must.Succeed(t, err)
		meeting.Abandon()
		c.takeOver(c.nodes[to], checkpoint)
		waitForMedia(t, 4, local, a, b)
	}
	if n := a.Offers() + b.Offers() - offers; n != 0 {
		t.Errorf("the edges' participants received %d offers", n)
	}
	late := c.join("late", c.nodes[2])
	waitForMedia(t, 6, local, a, b, late)
	checkNoRejoin(t, local, a, b)
	if st := c.nodes[1].stats(t); st.EdgeEndpoints != 1 {
		t.Errorf("a former owner: %+v", st)
	}
}

// An edge executes requests that the owner's last checkpoint does not have. Clients repeat them.
func TestTakeoverUndoesUncommittedChanges(t *testing.T) {
	c := newCluster(t, 3)
	a, b := c.join("a", c.nodes[1]), c.join("b", c.nodes[2], withoutVideo)
	waitForMedia(t, 1, a, b)
	meeting := c.ownerMeeting()
	meeting.Hold()
	checkpoint, err := meeting.Export(t.Context(), sfu.Copy)
	must.Succeed(t, err)
	must.Succeed(t, meeting.Commit(t.Context(), checkpoint))

	var camera *client.LocalTrack
	published := make(chan error, 1)
	go func() {
		var err error
		camera, err = b.Publish(t.Context(), client.Publication{Source: wire.Camera})
		published <- err
	}()
	must.Eventually(t, func() error {
		for _, info := range c.nodes[0].media.Inspect(t.Context()) {
			for _, e := range info.Endpoints {
				if string(e.Participant) == b.Participant() && len(e.Tracks) == 2 {
					return nil
				}
			}
		}
		return errors.New("the edge has not published the camera")
	})
	meeting.Abandon()
	c.takeOver(c.nodes[1], checkpoint)
	must.Succeed(t, <-published)

	must.Eventually(t, func() error {
		_ = camera.WriteFrame([]byte("\x10\x02\x00\x9d\x01\x2a\x40\x01\xb4\x00 key frame"), time.Second/30)
		if lastFrameOf(a, b, wire.Camera).IsZero() {
			return errors.New("the camera is not received")
		}
		return nil
	})
	waitForMedia(t, 2, b)
	checkNoRejoin(t, a, b)
}

func TestTakeoverEvictsParticipantWithLostCommand(t *testing.T) {
	c := newCluster(t, 3)
	proxy := c.intercept(c.nodes[1])
	a, b, other := c.join("a", c.nodes[1]), c.join("b", c.nodes[1]), c.join("other", c.nodes[2])
	waitForMedia(t, 4, a, b, other)
	proxy.setCut(true)
	must.Succeed(t, a.SetVideos(t.Context(), 5))
	meeting := c.ownerMeeting()
	checkpoint, err := meeting.Export(t.Context(), sfu.Freeze)
	must.Succeed(t, err)
	meeting.Abandon()
	c.takeOver(c.nodes[2], checkpoint)
	c.nodes[0].media.Close() // so that its queue is not delivered
	proxy.setCut(false)
	must.Eventually(t, func() error {
		if a.Stats().Rejoins == 0 {
			return errors.New("the participant has not rejoined")
		}
		return nil
	})
	waitForMedia(t, 4, a, b, other)
	checkNoRejoin(t, b, other)
}

func TestEdgeContinuesFromItsCheckpoint(t *testing.T) {
	c := newCluster(t, 3)
	local, a, b := c.join("local", c.nodes[0]), c.join("a", c.nodes[1]), c.join("b", c.nodes[2])
	waitForMedia(t, 4, local, a, b)
	edge := c.nodes[1].media
	checkpoints, err := edge.FreezeEdges()
	if must.Succeed(t, err); len(checkpoints) != 1 || !IsEdgeCheckpoint(checkpoints[0]) {
		t.Fatalf("%d checkpoints", len(checkpoints))
	}
	late := c.join("late", c.nodes[0]) // the owner queues this for the edge
	if _, err := edge.ImportEdge(t.Context(), checkpoints[0][:len(checkpoints[0])-9]); err == nil {
		t.Error("a truncated checkpoint was imported")
	}
	standby, err := edge.ImportEdge(t.Context(), checkpoints[0])
	must.Succeed(t, err)
	must.Succeed(t, standby.Activate(t.Context()))
	edge.ThawEdges()
	waitForMedia(t, 6, local, a, b, late)
	checkNoRejoin(t, local, a, b)
}
