package signaling

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/format/transcript"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// Connector reaches the recording connector: a member of a meeting's MLS group, in a process of
// its own, that escrows the media keys (docs/reference/e2ee-protocol.md#connectors).
type Connector interface {
	// Open starts a session for one recording. An error means that the connector is unavailable, and
	// a *wire.Error with the code forbidden that it is not approved.
	Open(ctx context.Context, a ConnectorAssignment) (ConnectorSession, error)
	// Reopen is Open for a recording that continues. It prefers the connector with the assignment's
	// participant ID.
	Reopen(ctx context.Context, a ConnectorAssignment) (ConnectorSession, error)
}

// ConnectorAssignment identifies a connector in one meeting.
type ConnectorAssignment struct {
	Room        string
	Participant string // the connector's participant ID
	Sponsor     string // the participant ID of the host that admits it
}

// ConnectorSession is a connector's part in one recording. One goroutine uses it. MLS messages are
// in base64url.
type ConnectorSession interface {
	// Participant returns the connector's participant ID. Clients accept only one key for an ID, and the
	// connectors of a cluster may have different keys.
	Participant() string
	// KeyPackage makes the connector leave its group, if it has one, and returns a new KeyPackage.
	KeyPackage(ctx context.Context) (string, error)
	// KeyPackageWithProof is KeyPackage. It also returns the credential's proof, which is the previous
	// one if that is still valid for the connector.
	KeyPackageWithProof(ctx context.Context, previous string) (keyPackage, proof string, err error)
	// EnterEpoch passes on a Welcome after KeyPackage, and a commit otherwise. It returns when the
	// epoch's keys are escrowed.
	EnterEpoch(ctx context.Context, epoch int64, message string) error
	// StartRecording starts to record the meeting's ciphertext. Recorder.StopRecording ends that.
	StartRecording(ctx context.Context) error
	// ResumeRecording takes the place of StartRecording after the meeting has moved to this node, or an
	// earlier session has failed: the SFU is recording already.
	ResumeRecording(ctx context.Context) error
	// SetFileKey passes on the host's sealed key for the video of a recording in an account's library. An
	// error leaves the session usable.
	SetFileKey(ctx context.Context, recording, account string, sealed []byte) error
	// AppendCaption completes a line of the transcript and stores it. An error leaves the session usable.
	AppendCaption(ctx context.Context, line transcript.Line, caption wire.CaptionLine) error
	// Done is closed when the connection to the connector is lost.
	Done() <-chan struct{}
	Close() error
}

const (
	connectorOpenTimeout = 5 * time.Second
	// connectorJoinTimeout bounds the wait for the sponsor's commit. Its client may have to resume its
	// session, verify the certificate and ask its user first.
	connectorJoinTimeout = 90 * time.Second
	sponsorCheckInterval = time.Second
	connectorQueue       = 256 // events
)

// Failures that another session of the connector would not mend.
var (
	errConnectorRefused = errors.New("the host's client refused the connector")
	errSponsorTimeout   = errors.New("the host did not add the connector")
	errSponsorLeft      = errors.New("the connector must be added again, but the host that admitted it has left")
)

// roomConnector runs one recording through the connector. It is in the roster and in the group,
// but has neither a Session nor media, so it does not keep a meeting alive.
type roomConnector struct {
	ConnectorAssignment
	room      *room
	session   ConnectorSession // nil until it is open
	events    chan wire.Event
	dismissed chan struct{}
	dismiss   func() // closes dismissed; may be called more than once

	// Guarded by the room's lock.
	recording bool // the SFU has been asked to record
	failed    bool
	outage    connectorOutage
	proof     connectorProof
	// awaitsUntilMs is how long the connector waits for a sponsor that was the meeting's last participant.
	awaitsUntilMs int64

	// Owned by the goroutine.
	reattaching bool   // the recording runs, but the session has not been told
	openedFor   string // the sponsor that the session has
	successor   string // the session's participant ID, until it replaces Participant
}

func newConnector(r *room, a ConnectorAssignment) *roomConnector {
	c := &roomConnector{ConnectorAssignment: a, room: r, events: make(chan wire.Event, connectorQueue), dismissed: make(chan struct{})}
	c.dismiss = sync.OnceFunc(func() { close(c.dismissed) })
	return c
}

func (c *roomConnector) isDismissed() bool {
	select {
	case <-c.dismissed:
		return true
	default:
		return false
	}
}

// open opens the session, and returns the connector's participant ID for it.
func (c *roomConnector) open(ctx context.Context, open func(context.Context, ConnectorAssignment) (ConnectorSession, error)) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, connectorOpenTimeout)
	defer cancel()
	c.room.mu.Lock()
	assignment := c.ConnectorAssignment
	c.room.mu.Unlock()
	session, err := open(ctx, assignment)
	if err != nil {
		return "", err
	}
	c.session, c.openedFor = session, assignment.Sponsor
	return session.Participant(), nil
}

// recordWithConnector admits the connector for a host. It returns a reason if the recording can
// only be made without one. The recording starts later, because the host's session must first be
// free to send the commit. It takes the room's lock.
func (e *roomEncryption) recordWithConnector(ctx context.Context, op *roomgate.Operation, host string, connectorOnly bool) (wire.RecorderAbsence, error) {
	r, s := e.room, e.room.svc
	r.mu.Lock()
	refusal := e.group.CheckConnector(host)
	final := refusal != nil && (e.connector != nil || refusal.Code == wire.Forbidden)
	active := r.recording.Active
	r.mu.Unlock()
	switch {
	case final:
		return "", refusal
	case refusal != nil || active:
		return wire.RecorderUnencrypted, nil
	case s.cfg.Connector == nil:
		return wire.RecorderOff, nil
	}
	c := newConnector(r, ConnectorAssignment{Room: r.id, Participant: id.New("p_"), Sponsor: host})
	c.proof.kept = !connectorOnly
	if err := op.CallOutside(ctx, func() (err error) {
		c.Participant, err = c.open(ctx, s.cfg.Connector.Open)
		return err
	}); err != nil {
		s.log.Warn("signaling: recording connector unavailable", slog.String("room", r.id), slog.Any("error", err))
		if errors.Is(err, &wire.Error{Code: wire.Forbidden}) {
			return wire.RecorderUnapproved, nil
		}
		return wire.RecorderUnreachable, nil
	}
	if refusal := c.join(); refusal != nil {
		return "", errors.Join(refusal, c.session.Close())
	}
	return "", nil
}

// dismissJoiningConnector withdraws a recording that has not started yet, and reports whether
// there was one. It takes the room's lock.
func (e *roomEncryption) dismissJoiningConnector() bool {
	e.room.mu.Lock()
	defer e.room.mu.Unlock()
	joining := e.connector != nil && !e.connector.recording
	if joining {
		e.connector.dismiss()
	}
	return joining
}

// connectorFailed takes the room's lock.
func (e *roomEncryption) connectorFailed() bool {
	e.room.mu.Lock()
	defer e.room.mu.Unlock()
	return e.connector != nil && e.connector.failed
}

func (c *roomConnector) describe() wire.Participant {
	return wire.Participant{
		ID: c.Participant, Name: "Recorder", Role: wire.RoleParticipant, Connected: true, Connector: "recorder", Tracks: []wire.Track{},
	}
}

// enqueueEvent queues an event of the group. The room's lock is held.
func (c *roomConnector) enqueueEvent(event wire.Event) {
	if _, ignored := event.(*wire.EncryptionChanged); ignored {
		return
	}
	select {
	case c.events <- event:
	default: // the connector refuses the next commit, which ends its session
	}
}

// join lists the connector and starts its goroutine.
func (c *roomConnector) join() *wire.Error {
	r, s := c.room, c.room.svc
	if !r.retain() {
		return refuseMoved()
	}
	r.mu.Lock()
	refusal := refuseMoved()
	if !r.departed.Load() {
		refusal = r.encryption.group.JoinConnector(c.Participant, c.Sponsor)
	}
	if refusal == nil {
		r.encryption.connector = c
		r.sendToAll(everywhere, &wire.Joined{Participant: c.describe()})
		s.work.Go(func() {
			defer s.exit(r)
			c.leave(c.recoverFrom(c.followGroup()))
		})
	}
	r.mu.Unlock()
	if refusal != nil {
		s.exit(r)
	}
	return refusal
}

// followGroup relays the group's messages until the connector is dismissed or fails.
func (c *roomConnector) followGroup() error {
	sponsorCheck, offeredAt := time.NewTicker(sponsorCheckInterval), time.Now()
	defer sponsorCheck.Stop()
	var firstEpoch int64
	for err := c.call(c.offerKeyPackage); ; {
		var changed <-chan struct{}
		if err == nil {
			changed, err = c.startWhenDecryptable(firstEpoch)
		}
		if err != nil {
			return err
		}
		dismissed := c.dismissed
		if len(c.events) > 0 { // the last frames may be of a queued epoch
			dismissed = nil
		}
		select {
		case <-changed:
		case <-dismissed:
			return nil
		case <-c.session.Done():
			return errors.New("the connection to the connector was lost")
		case <-sponsorCheck.C:
			err = c.checkSponsor(offeredAt)
		case event := <-c.events:
			switch e := event.(type) {
			case *wire.E2EEWelcome:
				sponsorCheck.Stop()
				firstEpoch = e.Epoch
				err = c.enterEpoch(e.Epoch, e.Welcome)
			case *wire.E2EECommitted:
				err = c.enterEpoch(e.Epoch, e.Commit)
			case *fileKeyDelivery:
				if firstEpoch == 0 { // it was sealed for an earlier session
					e.result <- refuseAbsentConnector()
				} else {
					e.result <- c.setFileKey(e)
				}
			case sponsorReturn:
				err = c.checkSponsor(offeredAt)
			case *recordedCaption:
				c.transcribe(e)
			case *wire.E2EEExcluded:
				if e.Reason == wire.ResetRefused {
					return errConnectorRefused
				}
				sponsorCheck.Reset(sponsorCheckInterval)
				firstEpoch, offeredAt = 0, time.Now()
				c.beginOutage()
				err = c.call(c.offerKeyPackage)
			}
		}
	}
}

// checkSponsor returns an error if the wait for the sponsor's commit is over. It takes the room's lock.
func (c *roomConnector) checkSponsor(offeredAt time.Time) error {
	c.room.mu.Lock()
	defer c.room.mu.Unlock()
	switch capable := c.room.encryption.capable; {
	case c.Sponsor != c.openedFor:
		return errSponsorReturned
	case len(c.events) > 0 || c.isDismissed() || c.isAwaitingReturn(): // the Welcome may be among the events
	case capable[c.Sponsor] == nil && (len(capable) > 0 || !c.recording): // the SFU ends the recording of an empty meeting
		return errSponsorLeft
	case time.Since(offeredAt) >= connectorJoinTimeout:
		return errSponsorTimeout
	}
	return nil
}

func (c *roomConnector) enterEpoch(epoch int64, message string) error {
	c.beginOutage()
	err := c.call(func(ctx context.Context) error { return c.session.EnterEpoch(ctx, epoch, message) })
	if err == nil {
		c.endOutage()
	}
	return err
}

func (c *roomConnector) call(f func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	return f(ctx)
}

func (c *roomConnector) offerKeyPackage(ctx context.Context) error {
	keyPackage, err := c.requestKeyPackage(ctx)
	if err != nil {
		return err
	}
	r := c.room
	r.mu.Lock()
	defer r.mu.Unlock()
	if c.successor != "" && r.departed.Load() {
		return refuseMoved()
	}
	if c.Sponsor != c.openedFor {
		return errSponsorReturned
	}
	if len(r.encryption.capable) == 0 || c.isDismissed() || c.isAwaitingReturn() { // nobody can add it now
		return nil
	}
	if r.encryption.capable[c.Sponsor] == nil {
		return errSponsorLeft
	}
	defer r.encryption.schedule()
	c.listSuccessor()
	if refusal := r.encryption.group.OfferKeyPackage(c.Participant, keyPackage, time.Now()); refusal != nil {
		return refusal
	}
	return nil
}

// startWhenDecryptable starts the recording once the senders use an epoch that the connector has,
// so that its first key frames can be decrypted. Until then it returns a channel that is closed
// when it is worth calling again.
func (c *roomConnector) startWhenDecryptable(firstEpoch int64) (<-chan struct{}, error) {
	r, e := c.room, &c.room.encryption
	r.mu.Lock()
	if c.recording && !c.reattaching || firstEpoch == 0 || c.isDismissed() || r.departed.Load() {
		r.mu.Unlock()
		return nil, nil
	}
	if !e.group.SendersReached(firstEpoch) {
		defer r.mu.Unlock()
		return e.nextChange(), nil
	}
	c.recording = true
	r.mu.Unlock()
	if c.reattaching {
		return nil, c.resumeRecording()
	}
	if err := c.call(c.session.StartRecording); err != nil {
		return nil, fmt.Errorf("start the recording: %w", err)
	}
	r.log.Info("signaling: recording started", slog.String("room", r.id), slog.String("by", c.Sponsor), slog.String("connector", c.Participant))
	return nil, nil
}

// stopRecording returns when the SFU's event about the end has been handled.
func (c *roomConnector) stopRecording(ctx context.Context) error {
	if c.room.svc.cfg.Recorder == nil || c.room.departed.Load() {
		return errors.New("the recording is not on this node")
	}
	if err := c.room.svc.cfg.Recorder.StopRecording(ctx, c.Room); err != nil {
		return err
	}
	select {
	case <-c.dismissed:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// leave ends the recording if the connector has failed, and takes the connector out of the roster
// and the group, which starts a new epoch.
func (c *roomConnector) leave(failure error) {
	r := c.room
	reason, ended := wire.LeftLeave, wire.RecordingStopped
	r.mu.Lock()
	c.failed = failure != nil
	r.mu.Unlock()
	announced := c.recording // by the SFU's event; only this goroutine writes the field
	if failure != nil {
		reason, ended = wire.LeftError, wire.RecordingFailed
		r.log.Warn("signaling: recording connector failed", slog.String("room", r.id), slog.Any("error", failure))
		announced = announced && c.call(c.stopRecording) == nil
	}
	c.endOutage()
	if c.session != nil {
		_ = c.session.Close() // all that it has escrowed is on disk
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if !announced {
		r.sendToAll(everywhere, &wire.Recording{Recording: wire.RecordingState{By: c.Sponsor, Ended: ended}})
	}
	r.sendToAll(everywhere, &wire.Left{Participant: c.Participant, Reason: reason})
	r.encryption.group.Leave(c.Participant, time.Now())
	r.encryption.connector = nil
	r.encryption.schedule()
}
