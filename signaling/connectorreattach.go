package signaling

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/sotto-edge/sotto/signaling/internal/group"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// reattachInterval is the pause between two attempts to reach the connector after a move. An
// in-place upgrade restarts the connector's process just then.
const reattachInterval = 500 * time.Millisecond

const sponsorPollInterval = 100 * time.Millisecond

// How long a recording waits for a connector. The fault that moves a meeting may also make the KMS
// and the database fail over.
const (
	connectorLossTimeout = 15 * time.Second
	connectorMoveTimeout = time.Minute
)

// reattach replaces the connector of the meeting's previous node with this node's. The sponsor adds
// it to the group again; if that fails, the recording ends. The room's lock is held, and the
// connector has its reference to the room.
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
			c.leave(c.rejoinGroup(connectorMoveTimeout))
		}
	})
}

// isFinal reports whether followGroup has ended in a way that another session would not mend.
func isFinal(err error) bool {
	return err == nil || errors.Is(err, errConnectorRefused) || errors.Is(err, errSponsorLeft) || errors.Is(err, errSponsorTimeout)
}

// recoverFrom continues a running recording whose first session has failed.
func (c *roomConnector) recoverFrom(err error) error {
	if isFinal(err) || c.session == nil || !c.recording {
		return err
	}
	if !errors.Is(err, errSponsorReturned) {
		c.room.log.Warn("signaling: recording connector lost", slog.String("room", c.Room), slog.Any("error", err))
	}
	c.dropSession()
	return c.rejoinGroup(connectorLossTimeout)
}

// rejoinGroup is followGroup on new sessions, until none has worked for the timeout.
func (c *roomConnector) rejoinGroup(timeout time.Duration) error {
	for deadline := time.Now().Add(timeout); ; {
		if c.isDismissed() {
			return nil
		}
		c.reattaching = c.recording
		c.beginOutage()
		err := c.reopen()
		if err == nil {
			err = c.followGroup()
		}
		if c.recording && !c.reattaching || errors.Is(err, errSponsorReturned) { // this session has worked
			deadline = time.Now().Add(timeout)
		}
		if isFinal(err) || time.Now().After(deadline) {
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

// reopen opens a new session. A connector with another key becomes the successor.
func (c *roomConnector) reopen() error {
	participant, err := c.open(context.Background(), c.room.svc.cfg.Connector.Reopen)
	if c.successor = ""; err != nil || participant == c.Participant {
		return err
	}
	c.successor = participant
	return c.awaitSponsor()
}

// awaitSponsor returns when the sponsor's client is connected, or the recording is over. Once the
// previous connector has left the roster, its leaf cannot wait for that client.
func (c *roomConnector) awaitSponsor() error {
	for r, since := c.room, time.Now(); ; <-time.After(sponsorPollInterval) {
		r.mu.Lock()
		sponsor := r.encryption.capable[c.Sponsor]
		absent := sponsor != nil && sponsor.expiry != nil
		r.mu.Unlock()
		if !absent || c.isDismissed() || r.departed.Load() {
			return nil
		}
		if time.Since(since) >= connectorJoinTimeout {
			return errSponsorTimeout
		}
	}
}

// listSuccessor puts the successor, if there is one, in the place of the previous connector in the
// roster and the group. The room's lock is held.
func (c *roomConnector) listSuccessor() {
	if c.successor == "" {
		return
	}
	r := c.room
	r.sendToAll(everywhere, &wire.Left{Participant: c.Participant, Reason: wire.LeftError, Replaced: true})
	r.encryption.group.ReplaceRecorder(c.Participant, c.successor)
	c.Participant, c.successor = c.successor, ""
	r.sendToAll(everywhere, &wire.Joined{Participant: c.describe()})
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
		if d, ok := (<-c.events).(*fileKeyDelivery); ok {
			d.result <- refuseAbsentConnector()
		}
	}
	r.encryption.group.Advance(time.Now())
	r.encryption.schedule()
}

func (c *roomConnector) resumeRecording() error {
	if err := c.call(c.session.ResumeRecording); err != nil {
		return fmt.Errorf("continue the recording: %w", err)
	}
	c.reattaching = false
	c.room.log.Info("signaling: recording connector reattached", slog.String("room", c.Room), slog.String("connector", c.Participant))
	return nil
}
