package signaling

import (
	"errors"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/signaling/internal/group"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// featureRecordingResumption is declared by a client that sends record.start with resume after a reload.
const featureRecordingResumption = "recording-resumption"

// returnMargin lets a vacancy end a recording in good order, before its connector gives up.
const returnMargin = 5 * time.Second

// errSponsorReturned ends a connector's session, whose credential names the host's earlier participant ID.
var errSponsorReturned = errors.New("the host that admitted the connector has returned")

var connectorReturnFields = []checkpointField{
	declareSessionField("resumes-recording/", asFlag, func(s *Session) *bool { return &s.principal.resumesRecording }),
	declareRoomField("connector-awaits", omitZero(asDecimal), func(r *room) *int64 { return &r.encryption.connector.awaitsUntilMs }).
		limitTo(func(r *room) bool { return r.encryption.connector != nil }),
}

// sponsorReturn wakes the connector's goroutine.
type sponsorReturn struct{ wire.Event }

func declaresRecordingResumption(join *wire.Join) bool {
	return slices.Contains(join.Features, featureRecordingResumption)
}

// awaitReturn keeps the connector, whose MLS group has ended with its sponsor's session. The room's lock is held.
func (c *roomConnector) awaitReturn(untilMs int64) {
	c.awaitsUntilMs = untilMs + returnMargin.Milliseconds()
}

// noteReturn ends the wait soon, because the meeting goes on and cannot be recorded meanwhile. The room's lock is held.
func (c *roomConnector) noteReturn() {
	c.awaitsUntilMs = min(c.awaitsUntilMs, time.Now().Add(connectorLossTimeout).UnixMilli())
}

// isAwaitingReturn needs the room's lock.
func (c *roomConnector) isAwaitingReturn() bool { return time.Now().UnixMilli() < c.awaitsUntilMs }

// resumeRecording makes the host that started the recording the connector's sponsor again. It takes the room's lock.
func (e *roomEncryption) resumeRecording(host *Session) (wire.Reply, *wire.Error) {
	r, participant := e.room, string(host.participant)
	r.mu.Lock()
	defer r.mu.Unlock()
	c, starter := e.connector, r.starter.principal
	if c == nil || !c.isAwaitingReturn() || c.isDismissed() || e.capable[participant] == nil ||
		starter == nil || starter.credential.Admission.Person != host.principal.credential.Admission.Person {
		return nil, refuse(wire.Conflict, "no recording of this host is waiting for it", "start a new recording")
	}
	c.Sponsor, c.awaitsUntilMs = participant, 0
	group.ReplaceSponsor(e.group, c.Participant, participant)
	c.enqueueEvent(sponsorReturn{})
	return &wire.RecordStartOK{}, nil
}
