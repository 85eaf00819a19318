package signaling

import (
	"context"
	"log/slog"

	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/wire"
)

func (sess *Session) record(ctx context.Context) (wire.Reply, *wire.Error) {
	if err := sess.svc.cfg.Policy.Record(ctx, sess.currentPrincipal()); err != nil {
		return nil, sess.svc.public(err, "check the permission to record")
	}
	if err := sess.svc.record(ctx, sess.room.id, string(sess.participant)); err != nil {
		return nil, sess.svc.public(err, "record the meeting")
	}
	return &wire.RecordStartOK{}, nil
}

func (sess *Session) stopRecording(ctx context.Context) (wire.Reply, *wire.Error) {
	if err := sess.svc.cfg.Policy.Record(ctx, sess.currentPrincipal()); err != nil {
		return nil, sess.svc.public(err, "check the permission to record")
	}
	if err := sess.svc.stopRecording(ctx, sess.room.id, string(sess.participant)); err != nil {
		return nil, sess.svc.public(err, "stop the recording")
	}
	return &wire.RecordStopOK{}, nil
}

func (s *Service) record(ctx context.Context, room, by string) error {
	if s.cfg.Recorder == nil {
		return refuse(wire.Forbidden, "recording is disabled on this server", "ask the operator to enable it")
	}
	r, refusal := s.open(ctx, room)
	if refusal != nil {
		return refusal
	}
	defer s.exit(r)
	if handled, err := r.encryption.recordWithConnector(ctx, by); handled {
		return err
	}
	if err := r.encryption.startRecording(ctx, func() error { return s.cfg.Recorder.StartRecording(ctx, room, by) }); err != nil {
		return err
	}
	s.log.Info("signaling: recording started", slog.String("room", room), slog.String("by", by))
	return nil
}

func (s *Service) stopRecording(ctx context.Context, room, by string) error {
	if s.cfg.Recorder == nil {
		return refuse(wire.Conflict, "the meeting is not being recorded", "")
	}
	if r := s.room(room); r != nil && r.encryption.dismissJoiningConnector() {
		return nil
	}
	if err := s.cfg.Recorder.StopRecording(ctx, room); err != nil {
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
	return s.record(ctx, room, "")
}

// StopRecording ends the recording of a live room on behalf of the administrator.
func (s *Service) StopRecording(ctx context.Context, room string) error {
	if s.room(room) == nil {
		return refuse(wire.NotFound, "the room has no active meeting", "")
	}
	return s.stopRecording(ctx, room, "")
}

// recordingEnds are the reasons of package sfu/record that are no fault.
var recordingEnds = map[string]wire.RecordingEnd{
	"stopped": wire.RecordingStopped, "emptied": wire.RecordingStopped, "shutdown": wire.RecordingStopped,
	"limit": wire.RecordingFull, "disk-full": wire.RecordingFull,
}

// recorded takes what the media side says of a recording, and tells everybody. With the last participant's leaving both the room and its
// recording end, in whatever order: the Witness hears of it all the same.
func (s *Service) recorded(room string, v *sfu.Recording) {
	r := s.room(room)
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
	s.lives.note(life)
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.recording = state
	r.sendToAll(everywhere, &wire.Recording{Recording: state})
	r.encryption.setRecording(state.Active)
}
