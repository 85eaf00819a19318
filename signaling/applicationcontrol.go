package signaling

import (
	"context"
	"time"

	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/signaling/apptoken"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// Application manages the meetings of an application's rooms on this node. It treats every other room
// as one that does not exist.
type Application struct {
	svc *Service
	key apptoken.Key
}

// AuthenticateApplication verifies an API key of the form ID.SECRET. The result is for one request.
func AuthenticateApplication(ctx context.Context, s *Service, key string) (Application, error) {
	verified, refusal := s.cfg.authenticateKey(ctx, key)
	if refusal != nil {
		s.counters.applicationRefusals.Add(1)
		return Application{}, refusal
	}
	return Application{s, verified}, nil
}

// GetKeyID returns the public part of the API key.
func (a Application) GetKeyID() string { return a.key.FormatID() }

// refuseCall counts a failed call, and returns the error that the application may see.
func (a Application) refuseCall(err error) error {
	a.svc.counters.applicationRefusals.Add(1)
	return a.svc.public(err, "manage the application's room")
}

// lookUpRoom returns the canonical ID of one of the application's open rooms.
func (a Application) lookUpRoom(ctx context.Context, room string) (string, error) {
	id, isValid := a.svc.cfg.Rooms.ids.Parse(room)
	var origin roomOrigin
	var err error
	if r := a.svc.room(id); isValid && r != nil { // a running meeting needs no database
		r.mu.Lock()
		origin = r.admission.guard.origin
		r.mu.Unlock()
	}
	if isValid && origin.application != a.key.Application {
		origin, err = a.svc.cfg.Rooms.loadOrigin(ctx, id, nil)
	}
	if err == nil && origin.application != a.key.Application {
		err = refuse(wire.NotFound, "the application has no such room", "use the ID of a room that one of its API keys has created")
	}
	if err == nil {
		id, err = a.svc.cfg.Rooms.Lookup(ctx, id)
	}
	if err != nil {
		return "", a.refuseCall(err)
	}
	return id, nil
}

// findMeeting is lookUpRoom, and also returns the room's meeting, or nil if it has none.
func (a Application) findMeeting(ctx context.Context, roomID string) (id string, r *room, err error) {
	if id, err = a.lookUpRoom(ctx, roomID); err != nil {
		return "", nil, err
	}
	s := a.svc
	s.mu.Lock()
	defer s.mu.Unlock()
	if r = s.rooms[id]; r == nil && (s.transfers.closed || s.transfers.frozen[id] != nil) {
		return "", nil, refuseMoved()
	}
	return id, r, nil
}

// withMeeting calls f with one of the application's rooms, and waits until the standbys have its
// changes. It opens a room without a meeting only if always is set, and otherwise does not call f.
func (a Application) withMeeting(ctx context.Context, roomID string, always bool, f func(context.Context, *room) *wire.Error) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), requestTimeout)
	defer cancel()
	s := a.svc
	id, running, err := a.findMeeting(ctx, roomID)
	if err != nil || running == nil && !always {
		return err
	}
	r, refusal := s.open(ctx, id)
	if refusal != nil {
		return a.refuseCall(refusal)
	}
	defer s.exit(r)
	if refusal := f(ctx, r); refusal != nil {
		return a.refuseCall(refusal)
	}
	if err := r.output.awaitCommit(ctx); err != nil {
		return a.refuseCall(err)
	}
	return nil
}

// ListParticipants returns the participants of the room's meeting, including those in breakouts, and
// the clients in its lobby.
func (a Application) ListParticipants(ctx context.Context, roomID string) (wire.ParticipantList, error) {
	list := wire.ParticipantList{Participants: []wire.Participant{}}
	_, r, err := a.findMeeting(ctx, roomID)
	if r != nil {
		for _, p := range r.info().Participants {
			list.Participants = append(list.Participants, p.Participant)
		}
		r.mu.Lock()
		list.Waiting = r.lobby.queue.Knockers()
		r.mu.Unlock()
	}
	return list, err
}

var errNoSelection = refuse(wire.BadRequest, "the request needs exactly one of the fields participant and subject", "")

// selectSessions returns the participant with an ID, or those with a subject. It takes the room's lock.
func (r *room) selectSessions(participant, subject string) (sessions []*Session) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, sess := range r.seated {
		if string(sess.participant) == participant || subject != "" && sess.principal.getSubject() == subject {
			sessions = append(sessions, sess)
		}
	}
	return sessions
}

// noteModeration reports an action on a participant, and describes that participant. It takes the
// room's lock.
func (a Application) noteModeration(action wire.Action, target *Session) wire.Participant {
	r := target.room
	r.mu.Lock()
	defer r.mu.Unlock()
	r.noteLife(LifeEvent{Type: Moderated, Room: r.id, By: Person{ID: a.GetKeyID()}, Who: target.person(), Why: string(action)})
	return target.describe()
}

// MuteParticipant mutes tracks as a host does, so their owner can unmute them.
func (a Application) MuteParticipant(ctx context.Context, roomID string, q wire.MuteRequest) (wire.ParticipantList, error) {
	list := wire.ParticipantList{Participants: []wire.Participant{}}
	if (q.Participant == "") == (q.Subject == "") {
		return list, a.refuseCall(errNoSelection)
	}
	err := a.withMeeting(ctx, roomID, false, func(ctx context.Context, r *room) *wire.Error {
		ctx, op, refusal := r.beginOperation(ctx)
		if refusal != nil {
			return refusal
		}
		defer op.End()
		for _, sess := range r.selectSessions(q.Participant, q.Subject) {
			tracks := sess.media.selectTracks(func(t *wire.Track) bool { return t.Source == q.Source || q.Source == "" && t.Kind == wire.KindAudio })
			if len(tracks) > 0 {
				if refusal := sess.media.setMuted(ctx, op, tracks, true, ""); refusal != nil && r.member(string(sess.participant)) != nil {
					return refusal
				}
			}
			list.Participants = append(list.Participants, a.noteModeration(wire.ActionMute, sess))
		}
		return nil
	})
	return list, err
}

// RemoveParticipant disconnects a participant or a subject. The room then refuses the subject's earlier
// tokens, or the one token of a participant without a subject.
func (a Application) RemoveParticipant(ctx context.Context, roomID string, q wire.RemoveRequest) (wire.ParticipantList, error) {
	list, now := wire.ParticipantList{Participants: []wire.Participant{}}, time.Now()
	if (q.Participant == "") == (q.Subject == "") {
		return list, a.refuseCall(errNoSelection)
	}
	err := a.withMeeting(ctx, roomID, q.Subject != "", func(ctx context.Context, r *room) *wire.Error {
		r.mu.Lock()
		named := r.admission.removals.findTarget(q.Participant)
		r.mu.Unlock()
		if named != nil {
			q.Subject = named.currentPrincipal().getSubject()
		}
		targets := r.selectSessions(q.Participant, q.Subject)
		if named != nil && len(targets) == 0 { // it has left
			targets = append(targets, named)
		}
		for _, sess := range targets {
			list.Participants = append(list.Participants, a.noteModeration(wire.ActionRemove, sess))
		}
		switch {
		case q.Subject != "":
			return r.admission.removals.removeSubject(ctx, q.Subject, min(max(q.Now, now.UnixMilli()), now.Add(apptoken.MaxSkew).UnixMilli()))
		case named != nil:
			return r.admission.removals.removeParticipant(ctx, roomgate.NoOperation, named, nil, "")
		}
		return nil
	})
	run.Sleep(ctx, time.Until(now.Add(time.Millisecond))) // a token that is signed after the response must have a later time
	return list, err
}

// EndMeeting disconnects everyone from the room's meeting, and keeps those who are absent from rejoining it.
// The next join starts a new one.
func (a Application) EndMeeting(ctx context.Context, roomID string) error {
	return a.withMeeting(ctx, roomID, true, func(ctx context.Context, r *room) *wire.Error {
		return r.endFromOutside(ctx, Person{ID: a.GetKeyID()})
	})
}
