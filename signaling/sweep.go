package signaling

import (
	"context"
	"log/slog"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/signaling/internal/removal"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// roomSweeper asks decide again about those who are in the meeting, and ends what it refuses.
type roomSweeper struct{ room *room }

// presence is a session, viewer, knock or recording, with the means to end it.
type presence struct {
	request admissionRequest
	verdict verdict
	session *Session // nil for the others
	end     func(verdict)
}

// newStayRequest asks whether a session may continue. The room's lock is held.
func (s *roomSweeper) newStayRequest(sess *Session) admissionRequest {
	return admissionRequest{
		way: wayStay, principal: new(sess.principal), followsLinks: s.room.admission.access.endsWithLinks(sess),
		viewer: sess.broadcast != nil, starter: isAudience(sess.broadcast, sess.principal),
	}
}

// newKnockRequest asks whether a client may keep waiting, or be admitted. The room's lock is held.
func (s *roomSweeper) newKnockRequest(k wire.Knocker) admissionRequest {
	q := admissionRequest{way: wayWait, principal: &Principal{credential: s.room.admission.access.knocks[k.Knock]}, followsLinks: k.Connector == wire.ConnectorStreaming}
	if k.Telephone && !q.followsLinks && s.room.admission.guard.origin.application != "" {
		q.callKnock = k.Knock
	}
	return q
}

// listPresences returns everything in the meeting that is refused, or that has lineages to check. The
// room's lock is held.
func (s *roomSweeper) listPresences(ctx context.Context, op *roomgate.Operation) (list []presence) {
	r := s.room
	add := func(q admissionRequest, sess *Session, end func(verdict)) {
		if v := r.admission.decide(q); v.refusal != nil || q.principal.credential.Lineages[0] != (grant.Lineage{}) {
			list = append(list, presence{q, v, sess, end})
		}
	}
	if starter := r.starter.principal; r.starter.isRecording() { // first, so that nothing is recorded without its owner
		add(admissionRequest{way: wayStay, principal: starter, starter: true}, nil, func(verdict) { r.starter.stopRecording(ctx, op, starter) })
	}
	for _, sess := range r.members {
		if !sess.isEnding {
			add(s.newStayRequest(sess), sess, sess.endForVerdict)
		}
	}
	if audience := r.broadcast.audience; audience != nil && !audience.isEncrypted() {
		for _, v := range audience.viewers {
			add(admissionRequest{way: wayStay, principal: &Principal{credential: v.credential}, viewer: true, followsLinks: true}, nil,
				func(verdict) { r.broadcast.removeViewer(v) })
		}
	}
	for _, k := range r.lobby.queue.Knockers() {
		add(s.newKnockRequest(k), nil, func(verdict) { r.lobby.dequeue(k.Knock, nil, &wire.Lobby{State: wire.LobbyRefused}, decider{}) })
	}
	return list
}

// sweep ends everything in the meeting that decide no longer admits. It takes the room's lock.
func (s *roomSweeper) sweep(ctx context.Context, op *roomgate.Operation) {
	r := s.room
	r.applicationCalls.endOverdue(ctx)
	r.mu.Lock()
	list := s.listPresences(ctx, op)
	r.stage.dropEnded()
	r.admission.removals.recordPresence()
	r.admission.successions.recordPresence()
	r.mu.Unlock()
	var refused []presence
	for _, p := range list {
		if p.request.revoked = p.request.principal.credential.FindEnd(ctx, r.svc.cfg.Grants); p.request.revoked != "" {
			p.verdict = r.admission.ask(p.request)
		}
		if p.verdict.refusal != nil {
			refused = append(refused, p)
		}
	}
	s.endPresences(refused...)
	r.mu.Lock()
	r.broadcast.followPolicy()
	r.mu.Unlock()
	_ = r.rules.enforce(ctx, op, "") // after a merge, a takeover or a failure; the next sweep repeats it
}

// checkSession ends a session that decide no longer admits, and returns the verdict. It takes the room's lock.
func (s *roomSweeper) checkSession(ctx context.Context, sess *Session) verdict {
	s.room.mu.Lock()
	q := s.newStayRequest(sess)
	s.room.mu.Unlock()
	q.revoked = q.principal.credential.FindEnd(ctx, s.room.svc.cfg.Grants)
	v := s.room.admission.ask(q)
	if v.refusal != nil {
		s.endPresences(presence{q, v, sess, sess.endForVerdict})
	}
	return v
}

// endPresences first records the revocations, for the clients that are not connected. It takes the room's lock.
func (s *roomSweeper) endPresences(refused ...presence) {
	r := s.room
	if len(refused) == 0 || r.departed.Load() {
		return
	}
	var records []removal.Record
	r.mu.Lock()
	for _, p := range refused {
		final := p.verdict.final
		if final == nil || final.Cause == "" {
			continue
		}
		r.log.Info("signaling: disconnecting a client whose credential has ended", slog.String("room", r.id), slog.String("cause", final.Cause))
		r.svc.counters.credentialsEnded.Add(1)
		if p.session != nil && !p.session.direct {
			records = append(records, listSessionRecords(p.session, removal.Cause(final.Cause), time.Now().UnixMilli())...)
			r.broadcast.restrictViewers(&p.session.principal, "")
		}
	}
	if len(records) > 0 {
		r.admission.removals.record(records...)
		r.admission.removals.saveLater()
	}
	r.mu.Unlock()
	for _, p := range refused {
		p.end(p.verdict)
	}
}

// endForVerdict ends a session that was refused. Without a final event, its client joins again.
func (sess *Session) endForVerdict(v verdict) {
	if v.final == nil {
		sess.room.log.Info("signaling: participant must pass the rules of the merged meeting",
			slog.String("room", sess.room.id), slog.String("participant", string(sess.participant)))
		sess.end(ending{reason: wire.LeftError, code: wire.CloseExpired, text: "must be admitted again"})
		return
	}
	sess.end(ending{reason: wire.LeftRemoved, final: v.final, code: wire.CloseRemoved, text: describeClose(v.final)})
}

// describeClose returns the reason in the close frame that follows a final event.
func describeClose(final *wire.Removed) string {
	switch {
	case final.Cause != "":
		return final.Cause
	case final.Reason == wire.RemovedEnded:
		return "meeting ended"
	}
	return "removed"
}
