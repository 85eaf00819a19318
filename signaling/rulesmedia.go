package signaling

import (
	"context"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/internal/rules"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// The rules stop media where it enters the SFU, by muting or ending its track. The exclusion of
// lockEndpoint makes each unmute either see a new rule, or precede its enforcement.

const (
	unmuteInvitationLife = 2 * time.Minute
	// captionGrace is how long the final captions of a turn to speak may follow the speaker's own mute.
	captionGrace = 5 * time.Second
)

// unmuteInvitation lets a participant unmute once. The zero value is none.
type unmuteInvitation struct {
	UntilMs    int64 `json:",omitzero"`
	IsAccepted bool  `json:",omitzero"` // it lasts until the microphone is muted again
	// CaptionsUntilMs is set when the participant has ended the turn. A host's mute or rule clears it.
	CaptionsUntilMs int64 `json:",omitzero"`
}

func (i unmuteInvitation) allowsFinalCaptions() bool {
	return time.Now().UnixMilli() < i.CaptionsUntilMs
}

func (i unmuteInvitation) isValid() bool {
	return i.IsAccepted || i.UntilMs != 0 && time.Now().UnixMilli() < i.UntilMs
}

// askToUnmute invites the participant to unmute. It takes the room's lock.
func (m *mediaSession) askToUnmute(by *Session) *wire.Error {
	sess := m.session
	if refusal := by.limitRoomEvents(); refusal != nil {
		return refusal
	}
	m.room.mu.Lock()
	defer m.room.mu.Unlock()
	switch {
	case m.session.isEncoder():
		return refuse(wire.BadRequest, "an encoder cannot be asked to unmute", "lift the rule for it instead")
	case !slices.Contains(sess.principal.getTokenPermissions().Publish, wire.Microphone):
		return refuseApplicationToken(wire.Forbidden, "the participant's permission publish does not include microphone")
	case m.isUnmuted():
		return nil
	}
	sess.rules.invitation = unmuteInvitation{UntilMs: time.Now().Add(unmuteInvitationLife).UnixMilli()}
	m.room.rules.announceSession(sess)
	sess.sendEvent(&wire.UnmuteAsked{By: string(by.participant)})
	return nil
}

// declineInvitation ends an invitation that the participant has not accepted. It takes the room's lock.
func (m *mediaSession) declineInvitation() wire.Reply {
	m.room.mu.Lock()
	defer m.room.mu.Unlock()
	if !m.session.rules.invitation.IsAccepted {
		m.withdrawInvitation()
	}
	return &wire.DeclineUnmuteOK{}
}

// withdrawInvitation needs the room's lock.
func (m *mediaSession) withdrawInvitation() {
	m.session.rules.invitation = unmuteInvitation{}
	m.room.rules.announceSession(m.session)
}

// isEncoder reports whether the publisher has no user who could unmute. The room's lock is held.
func (sess *Session) isEncoder() bool { return sess.direct || sess.principal.isIngest() }

// isUnmuted reports whether the microphone is on. The room's lock is held.
func (m *mediaSession) isUnmuted() bool {
	return slices.ContainsFunc(m.tracks, func(t *wire.Track) bool { return t.Source == wire.Microphone && !t.Muted })
}

// updateInvitation follows a change of the session's tracks. The room's lock is held.
func (m *mediaSession) updateInvitation() {
	switch i := &m.session.rules.invitation; {
	case *i == unmuteInvitation{}, i.allowsFinalCaptions():
		return
	case i.isValid() && m.isUnmuted():
		*i = unmuteInvitation{IsAccepted: true}
	case i.IsAccepted:
		*i = unmuteInvitation{CaptionsUntilMs: time.Now().Add(captionGrace).UnixMilli()}
	case !i.isValid():
		*i = unmuteInvitation{}
	}
	m.room.rules.announceSession(m.session)
}

// restrictJoin mutes what a joining session may not send, and returns those sources. A client cannot know the
// rules before it has joined, so it is not refused. It takes the room's lock.
func (m *mediaSession) restrictJoin(publish []sfu.Publish, continues bool) (muted []sfu.Source) {
	m.room.mu.Lock()
	defer m.room.mu.Unlock()
	allowed := m.session.computePermissions().Publish
	arrivesMuted := m.room.rules.findImposed(m.session)&rules.JoinMuted != 0 && !continues && !m.session.isEncoder()
	for i, p := range publish {
		if source := wire.Source(p.Source); !p.Muted && (!slices.Contains(allowed, source) || arrivesMuted && source == wire.Microphone) {
			publish[i].Muted, muted = true, append(muted, p.Source)
			m.holdSource(source)
		}
	}
	return muted
}

// reportMuted tells the client which of its new tracks the server has muted. It takes the room's lock.
func (m *mediaSession) reportMuted(sources []sfu.Source) {
	m.room.mu.Lock()
	defer m.room.mu.Unlock()
	for _, t := range m.tracks {
		if t.Muted && slices.Contains(sources, sfu.Source(t.Source)) {
			m.session.sendEvent(&wire.TrackMuted{Participant: string(m.session.participant), Track: t.ID, Muted: true})
		}
	}
}

// restrictPublish refuses new tracks that the session may not send. An encoder's are muted instead, and so
// is the audio of a share that is allowed; it returns those sources. The room's lock is held.
func (m *mediaSession) restrictPublish(publish []sfu.Publish) (muted []sfu.Source, _ *wire.Error) {
	allowed := m.session.computePermissions().Publish
	for i, p := range publish {
		switch source := wire.Source(p.Source); {
		case slices.Contains(allowed, source), p.Muted && !isShare(source):
		case m.session.isEncoder(), source == wire.ScreenAudio && slices.Contains(allowed, wire.Screen):
			if !p.Muted {
				publish[i].Muted, muted = true, append(muted, p.Source)
				m.holdSource(source)
			}
		default:
			return nil, m.session.checkSource(source)
		}
	}
	return muted, nil
}

func isShare(s wire.Source) bool { return s == wire.Screen || s == wire.ScreenAudio }

// holdSource notes that a rule has muted a source. The room's lock is held.
func (m *mediaSession) holdSource(source wire.Source) {
	if held := &m.session.rules.held; m.session.isEncoder() && !slices.Contains(*held, source) {
		*held = append(*held, source)
	}
}

// releaseSource keeps a source from resuming by itself. The room's lock is held.
func (m *mediaSession) releaseSource(source wire.Source) {
	m.session.rules.held = slices.DeleteFunc(m.session.rules.held, func(s wire.Source) bool { return s == source })
}

// trackPlan is what must happen to a session's tracks, by ID, for them to obey the rules.
type trackPlan struct{ mute, resume, end []string }

// planEnforcement needs the room's lock.
func (m *mediaSession) planEnforcement() (plan trackPlan) {
	imposed := m.room.rules.findImposed(m.session)
	if len(m.tracks) == 0 || imposed&(rules.Microphone|rules.Camera|rules.Screen) == 0 && len(m.session.rules.held) == 0 {
		return plan
	}
	allowed := m.session.computePermissions().Publish
	for _, t := range m.tracks {
		switch isAllowed := slices.Contains(allowed, t.Source); {
		case isAllowed && t.Muted && slices.Contains(m.session.rules.held, t.Source):
			plan.resume = append(plan.resume, t.ID)
		case isShare(t.Source) && imposed&rules.Screen != 0 && !m.session.isEncoder():
			plan.end = append(plan.end, t.ID)
		case !isAllowed && !t.Muted:
			plan.mute = append(plan.mute, t.ID)
		}
	}
	return plan
}

// needsEnforcement also reports a change that is under way, since it may be an unmute. The room's lock is held.
func (m *mediaSession) needsEnforcement() bool {
	plan := m.planEnforcement()
	return len(plan.mute)+len(plan.resume)+len(plan.end) > 0 || len(m.changing) > 0 && m.room.rules.findImposed(m.session) != 0
}

// enforceRules makes the session's tracks obey the rules. It takes the room's lock.
func (m *mediaSession) enforceRules(ctx context.Context, op *roomgate.Operation, by string) *wire.Error {
	m.room.mu.Lock()
	m.updateInvitation()
	due := !m.session.ended && m.needsEnforcement()
	m.room.mu.Unlock()
	if !due {
		return nil
	}
	refusal := m.executePlan(ctx, op, by)
	if refusal != nil && m.room.member(string(m.session.participant)) == nil {
		return nil // its tracks have ended with it
	}
	return refusal
}

func (m *mediaSession) executePlan(ctx context.Context, op *roomgate.Operation, by string) *wire.Error {
	endpoint, unlock, refusal := m.lockEndpoint(ctx, op)
	if refusal != nil {
		return refusal
	}
	defer unlock()
	m.room.mu.Lock()
	plan := m.planEnforcement()
	for _, id := range plan.mute {
		m.holdSource(m.track(id).Source)
	}
	m.room.mu.Unlock()
	if refusal := m.applyMuted(ctx, op, endpoint, plan.mute, true, by); refusal != nil {
		return refusal
	}
	if refusal := m.endTracks(ctx, op, endpoint, plan.end); refusal != nil {
		return refusal
	}
	return m.applyMuted(ctx, op, endpoint, plan.resume, false, by)
}

// prepareMute refuses to unmute what the session may not send. Muting overrides an invitation that another
// person withdraws by it, and the resumption of an encoder. It takes the room's lock.
func (m *mediaSession) prepareMute(tracks []string, muted bool, by string) *wire.Error {
	sess := m.session
	m.room.mu.Lock()
	defer m.room.mu.Unlock()
	for _, id := range tracks {
		t := m.track(id)
		switch {
		case t == nil:
		case !muted:
			if refusal := sess.checkSource(t.Source); refusal != nil {
				return refusal
			}
		case by != string(sess.participant):
			if m.releaseSource(t.Source); t.Source == wire.Microphone {
				m.withdrawInvitation()
			}
		}
	}
	return nil
}
