package signaling

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/signaling/wire"
)

// restartingConnector opens a new session each time, unless it is down.
type restartingConnector struct {
	recorder Recorder
	down     atomic.Bool
	resumed  atomic.Int64
}

type resumableSession struct {
	*stubConnector
	resumed *atomic.Int64
}

func (c *restartingConnector) Open(_ context.Context, a ConnectorAssignment) (ConnectorSession, error) {
	if c.down.Load() {
		return nil, errors.New("connection refused")
	}
	return resumableSession{&stubConnector{recorder: c.recorder, assigned: a}, &c.resumed}, nil
}

func (c *restartingConnector) Reopen(ctx context.Context, a ConnectorAssignment) (ConnectorSession, error) {
	return c.Open(ctx, a)
}

func (s resumableSession) ResumeRecording(context.Context) error {
	s.resumed.Add(1)
	return nil
}

// afterRecordedMove runs a test after a recorded meeting has moved to a node whose connector is down.
func afterRecordedMove(t *testing.T, test func(*testing.T, *nodePair, *client, *restartingConnector)) {
	c := &restartingConnector{}
	inBubble(t, func(cfg *Config) { cfg.Connector, c.recorder = c, cfg.Recorder }, func(t *testing.T, p *nodePair) {
		ann := p.encrypting("Ann", true)
		ann.createGroup()
		ann.admitConnector()
		c.down.Store(true)
		p.move()
		ann.follow()
		test(t, p, ann, c)
	})
}

func TestConnectorReattachesAfterAMove(t *testing.T) {
	afterRecordedMove(t, func(t *testing.T, p *nodePair, ann *client, c *restartingConnector) {
		commit := func() *wire.E2EETask {
			task := see[*wire.E2EETask](ann)
			must[*wire.E2EECommitOK](ann, &wire.E2EECommit{Task: task.Task, Commit: "c", Welcome: "w"})
			return task
		}
		advanceClock(2 * time.Second)
		unseen[*wire.E2EETask](ann)
		c.down.Store(false)
		advanceClock(time.Second)
		removal, addition := commit(), commit()
		ann.acknowledge()
		ann.acknowledge()
		synctest.Wait()
		if len(removal.Remove) != 1 || len(addition.Add) != 1 || addition.Add[0].Participant != removal.Remove[0] || c.resumed.Load() != 1 {
			t.Errorf("tasks %+v and %+v, %d resumed", removal, addition, c.resumed.Load())
		}
		advanceClock(time.Minute)
		unseen[*wire.Left](ann)
		must[*wire.RecordStopOK](ann, &wire.RecordStop{})
		synctest.Wait()
		if r := see[*wire.Recording](ann).Recording; r.Ended != wire.RecordingStopped || p.lives.count(RecordingStarted) != 1 {
			t.Errorf("%+v, LifeEvents %v", r, p.lives.types)
		}
		see[*wire.Left](ann)
	})
}

func TestRecordingEndsIfTheNewOwnerHasNoConnector(t *testing.T) {
	afterRecordedMove(t, func(t *testing.T, p *nodePair, ann *client, _ *restartingConnector) {
		advanceClock(connectorMoveTimeout + time.Second)
		if r := see[*wire.Recording](ann).Recording; r.Active || r.Ended != wire.RecordingFailed || p.lives.count(RecordingEnded) != 1 {
			t.Errorf("%+v, LifeEvents %v", r, p.lives.types)
		}
		see[*wire.Left](ann)
	})
}

func TestHostsAreWarnedUntilTheConnectorReturns(t *testing.T) {
	afterRecordedMove(t, func(t *testing.T, _ *nodePair, ann *client, c *restartingConnector) {
		commit := func() {
			must[*wire.E2EECommitOK](ann, &wire.E2EECommit{Task: see[*wire.E2EETask](ann).Task, Commit: "c", Welcome: "w"})
		}
		advanceClock(connectorOutageDelay + time.Second)
		for !see[*wire.Unrecorded](ann).Connector { // see fails if none is left
		}
		c.down.Store(false)
		advanceClock(time.Second)
		commit()
		commit()
		synctest.Wait()
		if e := see[*wire.Unrecorded](ann); e.Connector {
			t.Errorf("the warning stays: %+v", e)
		}
	})
}

func TestRecordingWaitsForASlowHostAfterAMove(t *testing.T) {
	afterRecordedMove(t, func(t *testing.T, _ *nodePair, ann *client, c *restartingConnector) {
		c.down.Store(false)
		advanceClock(time.Second)
		for range 2 { // the removal of the old leaf, and the new one
			task := see[*wire.E2EETask](ann)
			advanceClock(20 * time.Second)
			must[*wire.E2EECommitOK](ann, &wire.E2EECommit{Task: task.Task, Commit: "c", Welcome: "w"})
		}
		advanceClock(2 * connectorJoinTimeout)
		unseen[*wire.Left](ann)
		if n := c.resumed.Load(); n != 1 {
			t.Errorf("resumed %d times", n)
		}
	})
}
