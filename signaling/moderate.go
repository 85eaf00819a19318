package signaling

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/format/causes"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/internal/removal"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// bulkActions are the actions that a host can apply to all other participants at once.
var bulkActions = []wire.Action{
	wire.ActionMute, wire.ActionStopShare, wire.ActionLowerHand, wire.ActionUnlight, wire.ActionQuiet, wire.ActionUnquiet,
}

// moderation is one moderate request: it resolves the targets and applies the action to each.
type moderation struct {
	*wire.Moderate
	room *room
	host *Session
}

func (m moderation) execute(ctx context.Context, op *roomgate.Operation) (wire.Reply, *wire.Error) {
	if refusal := m.host.authorizeModeration(ctx, op); refusal != nil {
		return nil, refusal
	}
	return m.applyToTargets(ctx, op)
}

// applyToTargets is execute for a request that has been authorized.
func (m moderation) applyToTargets(ctx context.Context, op *roomgate.Operation) (wire.Reply, *wire.Error) {
	targets, refusal := m.resolveTargets()
	if m.Participant == "" && (m.Action == wire.ActionQuiet || m.Action == wire.ActionUnquiet) {
		targets = nil
		refusal = m.room.rules.changeQuiet(ctx, op, nil, m.Action == wire.ActionQuiet, string(m.host.participant))
	}
	if refusal != nil {
		return nil, refusal
	}
	for _, target := range targets {
		if refusal := m.applyAction(ctx, op, target); refusal != nil {
			return nil, refusal
		}
	}
	var named *Session
	if m.Participant != "" {
		named = targets[0]
	}
	m.host.moderated(string(m.Action), named)
	return &wire.ModerateOK{}, nil
}

// resolveTargets returns the named participant, or all others in the host's breakout.
func (m moderation) resolveTargets() ([]*Session, *wire.Error) {
	r := m.room
	r.mu.Lock()
	defer r.mu.Unlock()
	if m.Participant == "" {
		if !slices.Contains(bulkActions, m.Action) {
			return nil, refuse(wire.BadRequest, "field participant is missing", "the action "+string(m.Action)+" applies to one participant")
		}
		return slices.DeleteFunc(slices.Clone(r.seated), func(s *Session) bool {
			return s == m.host || isAudience(s.broadcast, s.principal) || s.breakoutID != m.host.breakoutID
		}), nil
	}
	target := r.find(m.Participant)
	if m.Action == wire.ActionRemove {
		target = r.admission.removals.findTarget(m.Participant)
	}
	switch {
	case target == nil:
		return nil, refuseAbsentParticipant()
	case target == m.host && m.Action != wire.ActionSpotlight && m.Action != wire.ActionUnlight:
		return nil, refuse(wire.BadRequest, "you cannot moderate yourself", "use mute or leave")
	case isAudience(target.broadcast, target.principal) && m.Action != wire.ActionRemove:
		return nil, refuse(wire.BadRequest, "this roster entry is the broadcast, not a participant", "use remove to end the broadcast")
	case target.principal.credential.Admission.IsOnStage() && (m.Action == wire.ActionMakeHost || m.Action == wire.ActionMakeCaptioner):
		return nil, refuse(wire.BadRequest, "a guest on the stage cannot have another role", "send the guest the meeting's link")
	case target.principal.telephone.is && (m.Action == wire.ActionMakeHost || m.Action == wire.ActionMakeCaptioner):
		return nil, refuse(wire.BadRequest, "a telephone or an encoder cannot have another role", "")
	}
	return []*Session{target}, nil
}

func (m moderation) applyAction(ctx context.Context, op *roomgate.Operation, target *Session) *wire.Error {
	board, participant := &m.room.reactions.board, string(target.participant)
	switch m.Action {
	case wire.ActionRemove:
		return m.room.admission.removals.removeParticipant(ctx, op, target, m.host, m.Audience)
	case wire.ActionMute:
		return m.muteTracks(ctx, op, target)
	case wire.ActionMuteData, wire.ActionUnmuteData:
		return target.media.muteData(ctx, op, m.Action == wire.ActionMuteData)
	case wire.ActionStopShare:
		return target.media.stopScreenShare(ctx, op)
	case wire.ActionMakeHost:
		return m.changeRole(ctx, op, target, wire.RoleHost)
	case wire.ActionMakeParticipant:
		return m.changeRole(ctx, op, target, wire.RoleParticipant)
	case wire.ActionMakeCaptioner:
		return m.changeRole(ctx, op, target, wire.RoleCaptioner)
	case wire.ActionRename:
		return renameParticipant(target, m.Name)
	case wire.ActionLowerHand:
		target.update(func() bool { return board.LowerHand(participant) })
	case wire.ActionSpotlight, wire.ActionUnlight:
		target.update(func() bool { return board.SetSpotlight(participant, m.Action == wire.ActionSpotlight) })
	case wire.ActionQuiet, wire.ActionUnquiet:
		return m.room.rules.changeQuiet(ctx, op, target, m.Action == wire.ActionQuiet, string(m.host.participant))
	case wire.ActionAskUnmute:
		return target.media.askToUnmute(m.host)
	}
	return nil
}

func refuseAbsentParticipant() *wire.Error {
	return refuse(wire.NotFound, "participant not found", "").WithCause(causes.ParticipantGone)
}

// muteTracks mutes the named track, or all audio tracks of the target.
func (m moderation) muteTracks(ctx context.Context, op *roomgate.Operation, target *Session) *wire.Error {
	tracks := target.media.selectTracks(func(t *wire.Track) bool {
		return t.ID == m.Track || m.Track == "" && t.Kind == wire.KindAudio
	})
	if m.Track != "" && len(tracks) == 0 {
		return refuse(wire.NotFound, "the participant has no such track", "")
	}
	if m.Track == "" { // the target may not have published a microphone yet
		m.room.mu.Lock()
		target.media.withdrawInvitation()
		m.room.mu.Unlock()
	}
	return target.media.setMuted(ctx, op, tracks, true, string(m.host.participant))
}

// changeRole gives the target and its rejoin tokens a new role, so that a demoted host can return as a
// host only with the meeting's host token.
func (m moderation) changeRole(ctx context.Context, op *roomgate.Operation, target *Session, role wire.Role) *wire.Error {
	r, old := m.room, target.currentPrincipal()
	if old.Role == role {
		return nil
	}
	if role == wire.RoleHost {
		if refusal := r.encryption.admitHost(ctx, op, old); refusal != nil {
			return refusal
		}
	}
	pass := Pass{Room: r.id, Role: role, Holder: id.New("h_"), ID: credential.AppendHostToken(id.New("v_"), credential.FindHostToken(old.pass.ID))}
	if old.pass.isInvited() {
		pass.ID = invitedPrefix + pass.ID
	}
	cutOff := r.admission.merge.noteCut()
	r.mu.Lock()
	v := r.admission.decide(r.admission.sweeper.newStayRequest(target))
	old.credential.Admission = r.admission.rejoins.renewAdmission(old.credential.Admission, cutOff) // the host decides again
	person, nowMs := old.credential.Admission.Person, time.Now().UnixMilli()
	succession := removal.Succession{Oldest: target.tokens.oldest, Holder: pass.Holder, Role: string(role), RoleSince: r.admission.successions.takeSerial(), AtMs: nowMs}
	r.mu.Unlock()
	if v.refusal != nil {
		return refuseAbsentParticipant()
	}
	if refusal := r.admission.updatePolicy(ctx, op, func(d *Door) {
		d.changeRemovals(func(list *removal.List) {
			list.Add(removal.Record{Key: old.Person(), Cause: removal.RoleChanged, AtMs: nowMs})
			list.AddSuccession(person, succession)
		})
	}); refusal != nil {
		return refusal
	}
	token, err := r.admission.successions.issueToken(ctx, pass, old.credential)
	if err != nil {
		return r.svc.public(err, "issue a rejoin token")
	}
	target.update(func() bool {
		if known, _ := r.admission.removals.FindSuccession(person); known.RoleSince > succession.RoleSince {
			return false // another host's change prevails
		}
		r.chat.log.ReplaceAuthor(old.Person(), pass.Holder)
		r.chat.polls.set.ReplaceAuthor(old.Person(), pass.Holder)
		r.breakouts.set.Assign(pass.Holder, r.breakouts.set.Assignment(old.Person()))
		if old.Role == wire.RoleCaptioner {
			target.captions.languages = nil
		}
		target.principal.Role, target.principal.pass, target.principal.credential.Admission = role, pass, old.credential.Admission
		target.rules.announced = r.rules.describeStatus(target)
		target.sendToken(token)
		if role == wire.RoleHost {
			for _, k := range r.lobby.queue.Knockers() {
				target.sendEvent(&wire.Knocked{Knocker: k})
			}
			sendUnrecorded(target)
		}
		if r.breakouts.set.Active() {
			target.sendEvent(&wire.Breakouts{Breakouts: r.breakouts.describeTo(target)})
		}
		r.lobby.updateHosted()
		followQuestionHosts(target)
		return true
	})
	r.log.Info("signaling: role changed", slog.String("room", r.id), slog.String("participant", string(target.participant)),
		slog.String("role", string(role)), slog.String("by", string(m.host.participant)))
	return target.media.enforceRules(ctx, op, string(m.host.participant))
}
