package signaling

import (
	"context"
	"log/slog"

	"github.com/sotto-edge/sotto/internal/auth/featureswitch"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

func (sess *Session) record(ctx context.Context, op *roomgate.Operation, q *wire.RecordStart) (wire.Reply, *wire.Error) {
	if err := op.CallOutside(ctx, func() error { return sess.svc.cfg.Policy.Record(ctx, sess.currentPrincipal()) }); err != nil {
		return nil, sess.svc.public(err, "check the permission to record")
	}
	if refusal := authorizeFeature(ctx, op, sess, featureswitch.Recording); refusal != nil {
		return nil, refusal
	}
	if q.Resume {
		return sess.room.encryption.resumeRecording(sess)
	}
	if refusal := sess.room.starter.noteRequest(sess); refusal != nil {
		return nil, refusal
	}
	if q.ConnectorOnly && sess.svc.cfg.Recorder != nil {
		absence, err := sess.room.encryption.recordWithConnector(ctx, op, string(sess.participant), true)
		if err != nil {
			return nil, sess.svc.public(err, "record the meeting")
		}
		return &wire.RecordStartOK{Declined: absence}, nil
	}
	if err := sess.svc.record(ctx, op, sess.room, string(sess.participant)); err != nil {
		return nil, sess.svc.public(err, "record the meeting")
	}
	return &wire.RecordStartOK{}, nil
}

func (sess *Session) stopRecording(ctx context.Context, op *roomgate.Operation) (wire.Reply, *wire.Error) {
	if err := op.CallOutside(ctx, func() error { return sess.svc.cfg.Policy.Record(ctx, sess.currentPrincipal()) }); err != nil {
		return nil, sess.svc.public(err, "check the permission to record")
	}
	if err := sess.svc.stopRecording(ctx, op, sess.room.id, string(sess.participant)); err != nil {
		return nil, sess.svc.public(err, "stop the recording")
	}
	return &wire.RecordStopOK{}, nil
}

// record starts a recording. The caller holds a reference to the room, whose policies are loaded.
func (s *Service) record(ctx context.Context, op *roomgate.Operation, r *room, by string) error {
	if s.cfg.Recorder == nil {
		return refuse(wire.Forbidden, "recording is disabled on this server", "ask the operator to enable it")
	}
	if absence, err := r.encryption.recordWithConnector(ctx, op, by, false); absence == "" {
		return err
	}
	if err := r.encryption.startRecording(ctx, op, func() error { return s.cfg.Recorder.StartRecording(ctx, r.id, by) }); err != nil {
		return err
	}
	s.log.Info("signaling: recording started", slog.String("room", r.id), slog.String("by", by))
	return nil
}

func (s *Service) stopRecording(ctx context.Context, op *roomgate.Operation, room, by string) error {
	if s.cfg.Recorder == nil {
		return refuse(wire.Conflict, "the meeting is not being recorded", "")
	}
	if r := s.room(room); r != nil && r.encryption.dismissJoiningConnector() {
		return nil
	}
	var err error
	if op.Yield(func() { err = s.cfg.Recorder.StopRecording(ctx, room) }); err != nil { // it waits for the disk
		return err
	}
	s.log.Info("signaling: recording stopped", slog.String("room", room), slog.String("by", by))
	return nil
}

// StartRecording records a live room on behalf of the administrator, and notifies its participants.
func (s *Service) StartRecording(ctx context.Context, room string) error {
	if s.room(room) == nil {
		return refuse(wire.NotFound, "the room has no active meeting", "")
	}
	r, refusal := s.open(ctx, room)
	if refusal != nil {
		return refusal
	}
	defer s.exit(r)
	if refusal := r.admission.guard.checkOperator("start a recording"); refusal != nil {
		return refusal
	}
	return s.record(ctx, roomgate.NoOperation, r, "")
}

// StopRecording ends the recording of a live room on behalf of the administrator.
func (s *Service) StopRecording(ctx context.Context, room string) error {
	if s.room(room) == nil {
		return refuse(wire.NotFound, "the room has no active meeting", "")
	}
	return s.stopRecording(ctx, roomgate.NoOperation, room, "")
}

// recordingEnds are the reasons of package sfu/record that are no fault.
var recordingEnds = map[string]wire.RecordingEnd{
	"stopped": wire.RecordingStopped, "emptied": wire.RecordingStopped, "shutdown": wire.RecordingStopped,
	"limit": wire.RecordingFull, "disk-full": wire.RecordingFull,
}

// recorded announces the start or the end of a recording. When the last participant leaves, the
// room may be gone before its recording ends; r is then nil, and the Witness is told all the same.
func (s *Service) recorded(r *room, room string, v *sfu.Recording) {
	state := wire.RecordingState{Active: v.Active, Since: v.StartedAt.UnixMilli(), By: v.By}
	life := LifeEvent{Type: RecordingStarted, Room: room, By: Person{ID: v.By}}
	if !v.Active {
		var known bool
		if state.Ended, known = recordingEnds[v.Reason]; !known {
			state.Ended = wire.RecordingFailed
		}
		if r != nil && r.encryption.connectorFailed() {
			state.Ended = wire.RecordingFailed
		}
		life.Type, life.By, life.Why = RecordingEnded, Person{}, string(state.Ended)
	}
	if r == nil {
		s.lives.note(life)
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if state.Active && r.recording.Active { // it continues after a takeover
		reportUnrecorded(r, nil)
		return
	}
	if starter := r.members[sfu.ParticipantID(life.By.ID)]; starter != nil {
		life.By.Account = starter.principal.Account
	}
	r.noteLife(life)
	r.recording, r.encryption.unrecorded = state, nil
	r.vacancy.state.Recording = r.vacancy.state.Recording && state.Active
	r.sendToAll(everywhere, &wire.Recording{Recording: state, StarterRemoved: r.starter.noteState(state)})
	r.encryption.setRecording(state.Active)
}

// reportUnrecorded sends the hosts the tracks that the recording is missing. The room's lock is held.
func reportUnrecorded(r *room, ids []sfu.TrackID) {
	list := make([]wire.UnrecordedTrack, 0, len(ids))
	for _, id := range ids {
		if publisher, track := r.track(string(id)); track != nil { // otherwise it has just ended
			list = append(list, wire.UnrecordedTrack{Track: track.ID, Participant: string(publisher.participant), Name: publisher.name, Source: track.Source})
		}
	}
	r.encryption.unrecorded = list
	r.sendToHosts(r.encryption.describeUnrecorded())
}

// sendUnrecorded brings a session that has become a host up to date. The room's lock is held.
func sendUnrecorded(sess *Session) {
	if e := sess.room.encryption.describeUnrecorded(); (len(e.Tracks) > 0 || e.Connector) && sess.principal.Role == wire.RoleHost {
		sess.sendEvent(e)
	}
}

// SetRecordingSpaceLow sets whether the hosts who join from now on are warned that the storage is nearly full.
func (s *Service) SetRecordingSpaceLow(low bool) { s.recordingSpaceLow.Store(low) }
