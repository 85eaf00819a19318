package signaling

import (
	"context"
	"log/slog"

	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// recordingStarter remembers who started a room's recording, also after that host has left, so that the
// recording ends when the host is removed or revoked. The room's lock guards it.
type recordingStarter struct {
	room      *room
	principal *Principal // nil unless a host records; never changed
	removed   bool       // the recording is being stopped for that reason
}

// isRecording reports whether the starter's recording has begun, or its connector is joining.
func (s *recordingStarter) isRecording() bool {
	return s.principal != nil && (s.room.recording.Active || s.room.encryption.connector != nil)
}

func (s *recordingStarter) set(p Principal) {
	s.principal = &Principal{Account: p.Account, pass: Pass{ID: p.pass.ID}, credential: p.credential}
}

// noteRequest covers the time until the recording has started. It takes the room's lock.
func (s *recordingStarter) noteRequest(sess *Session) *wire.Error {
	r := s.room
	r.mu.Lock()
	defer r.mu.Unlock()
	v := r.admission.decide(r.admission.sweeper.newStayRequest(sess))
	if v.refusal == nil && !r.recording.Active && r.encryption.connector == nil {
		s.set(sess.principal)
	}
	return v.refusal
}

// noteState follows the start and the end of a recording. It reports whether a removal has ended it.
func (s *recordingStarter) noteState(state wire.RecordingState) (removed bool) {
	removed, s.removed = s.removed && !state.Active, false
	if starter := s.room.members[sfu.ParticipantID(state.By)]; !state.Active || state.By == "" {
		s.principal = nil
	} else if starter != nil {
		s.set(starter.principal)
	}
	return removed
}

// stopRecording stops the recording of a starter. The next sweep repeats a failure. It takes the room's lock.
func (s *recordingStarter) stopRecording(ctx context.Context, op *roomgate.Operation, starter *Principal) {
	r := s.room
	r.mu.Lock()
	due := s.principal == starter && !s.removed && s.isRecording()
	s.removed = s.removed || due
	r.mu.Unlock()
	if !due {
		return
	}
	r.log.Info("signaling: stopping a recording whose starter was removed", slog.String("room", r.id))
	err := r.svc.stopRecording(ctx, op, r.id, "")
	r.mu.Lock()
	defer r.mu.Unlock()
	if err != nil || !r.recording.Active {
		s.removed = false
	}
}

// starterFields precede accessFields, which add the credential.
var starterFields = []checkpointField{
	declareRoomField("recording-starter", asStarter, func(r *room) **Principal { return &r.starter.principal }),
}
