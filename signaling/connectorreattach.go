package signaling

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/sotto-edge/sotto/signaling/internal/group"
)

// ResumableConnectorSession is a ConnectorSession that can continue the recording of a meeting that
// has moved to this node. With any other, such a recording ends.
type ResumableConnectorSession interface {
	// ResumeRecording takes the place of StartRecording: the SFU is recording already.
	ResumeRecording(ctx context.Context) error
}

// reattachInterval is the pause between two attempts to reach the connector after a move. An
// in-place upgrade restarts the connector's process just then.
const reattachInterval = 500 * time.Millisecond

// reattach replaces the connector of the meeting's previous node with this node's, under the same
// participant id. The sponsor adds it to the group again; if that fails, the recording ends. The
// room's lock is held, and the connector has its reference to the room.
func (c *roomConnector) reattach() {
	r, s := c.room, c.room.svc
	group.ResetConnector(r.encryption.group, c.Participant)
	active, dismissed := r.recording.Active, c.isDismissed()
	c.recording = c.recording && (active || dismissed)
	s.work.Go(func() {
		defer s.exit(r)
		switch {
		case dismissed && active:
			c.leave(errors.New("the connector failed on the previous node"))
		case dismissed:
			c.leave(nil)
		case s.cfg.Connector == nil:
			c.leave(errors.New("this node has no recording connector"))
		default:
			c.leave(c.rejoinGroup())
		}
	})
}

// rejoinGroup is followGroup on a new session, with retries during connectorJoinTimeout.
func (c *roomConnector) rejoinGroup() error {
	for deadline := time.Now().Add(connectorJoinTimeout); ; {
		c.reattaching = c.recording
		err := c.open(context.Background())
		if err == nil {
			err = c.followGroup()
		}
		if err == nil || errors.Is(err, errConnectorRefused) || errors.Is(err, errSponsorLeft) || time.Now().After(deadline) {
			return err
		}
		c.dropSession()
		select {
		case <-time.After(reattachInterval):
		case <-c.dismissed:
			return nil
		}
	}
}

// dropSession closes the session, if there is one, and gives up its leaf in the group.
func (c *roomConnector) dropSession() {
	if c.session == nil {
		return
	}
	_ = c.session.Close() // all that it has escrowed is on disk
	c.session = nil
	r := c.room
	r.mu.Lock()
	defer r.mu.Unlock()
	group.ResetConnector(r.encryption.group, c.Participant)
	for len(c.events) > 0 {
		<-c.events
	}
	r.encryption.group.Advance(time.Now())
	r.encryption.schedule()
}

func (c *roomConnector) resumeRecording() error {
	session, ok := c.session.(ResumableConnectorSession)
	if !ok {
		return errors.New("the connector cannot continue a recording")
	}
	if err := c.call(session.ResumeRecording); err != nil {
		return fmt.Errorf("continue the recording: %w", err)
	}
	c.reattaching = false
	c.room.log.Info("signaling: recording connector reattached", slog.String("room", c.Room), slog.String("connector", c.Participant))
	return nil
}
