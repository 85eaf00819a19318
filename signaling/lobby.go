package signaling

import (
	"context"
	"crypto/sha256"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/signaling/internal/lobby"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// lobbyFactor is the capacity of a lobby as a multiple of Config.Participants. A lobby never takes
// more than a quarter of Config.Links.
const lobbyFactor = 4

// roomLobby connects the lobby queue of one room to the waiting clients and the hosts. Each waiting
// client holds a reference to the room and receives none of its events. The room's lock guards the
// state.
type roomLobby struct {
	room  *room
	queue lobby.Queue
	links map[string]*Link // by knock id; after a takeover, none until the client knocks again

	decisions lobby.Decisions
	admitted  map[string]*Link // by knock id: the connections that have yet to join
	timer     *time.Timer      // withdraws the clients that have not knocked again; nil if none is set
}

// knock puts a client into the lobby. On success the reply is queued.
func (s *Service) knock(ctx context.Context, l *Link, reqID int64, q *wire.Knock) (refusal *wire.Error) {
	if q.Version != wire.Version {
		return wrongVersion()
	}
	if l.lobby != nil && l.lobby.contains(l.knockID) {
		return refuse(wire.Conflict, "this connection is already in the lobby", "wait, or open another connection")
	}
	name, refusal := normalizeOptionalName(q.Name)
	if refusal != nil {
		return refusal
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	defer func() { refusal = explainTimeout(ctx, refusal) }()
	p, r, refusal := s.authenticate(ctx, q.Token, "", false)
	if refusal != nil {
		return refusal
	}
	if refusal := p.requireName(name); refusal != nil {
		s.exit(r)
		return refusal
	}
	if p.Name != "" {
		name = p.Name
	}
	p.telephone = telephone{is: p.telephone.is} // a telephone that knocks has used up its dial-out
	k := wire.Knocker{Knock: id.New("k_"), Name: name, Since: time.Now().UnixMilli(), Telephone: p.telephone.is, Subject: p.getSubject(), Metadata: p.Metadata}
	if p.isIngest() {
		markIngest(&k)
	} else if p.isAuthenticatedTelephone() {
		k.Knock, k.Authenticated = lobby.AuthenticatedPrefix+k.Knock, true
	}
	k.Unencrypted = !p.telephone.is && !l.encrypts && q.E2EE != wire.E2EEVersion
	if q.ResumeToken != "" {
		if knock, ok := r.lobby.reattach(l, reqID, q.ResumeToken); ok {
			s.exit(r) // the entry has its own reference
			l.lobby, l.knockID = &r.lobby, knock
			s.joined(l)
			return nil
		}
	}
	if refusal := r.lobby.enqueue(l, reqID, k, p); refusal != nil {
		s.exit(r)
		return refusal
	}
	l.lobby, l.knockID = &r.lobby, k.Knock
	s.joined(l)
	s.log.Info("signaling: client entered the lobby", slog.String("room", r.id), slog.String("knock", k.Knock),
		slog.String("token", p.ID), slog.String("remote", l.remote))
	return nil
}

// enqueue appends a client to the queue and notifies the hosts.
func (lb *roomLobby) enqueue(l *Link, reqID int64, k wire.Knocker, p Principal) *wire.Error {
	r := lb.room
	r.mu.Lock()
	defer r.mu.Unlock()
	guarded := r.admission.guard.isActive()
	k.Unencrypted = k.Unencrypted && guarded && !r.encryption.group.Policy().Required()
	switch refusal := r.admission.decide(admissionRequest{way: wayKnock, principal: &p}).refusal; {
	case refusal == nil && guarded && (k.Unencrypted || p.telephone.is):
	case refusal == nil:
		return refuse(wire.Conflict, "this client does not need to knock", "send join")
	case refusal.Code != wire.InLobby:
		return refusal
	}
	k.Domain, k.Colleague = p.Domain, r.admission.getColleagueRules().includes(p.Account, p.Domain)
	secret := id.Secret()
	e := lobby.Entry{
		Knocker: k, Source: l.from, Resume: sha256.Sum256([]byte(secret)), Role: p.pass.Role, Holder: p.pass.Holder, PassID: p.pass.ID,
		Hosted: len(r.hosts()) > 0, LastSeq: 1, Account: p.Account,
	}
	if !lb.queue.Add(e, min(lobbyFactor*r.svc.cfg.Participants, max(1, r.svc.cfg.Links/4))) {
		return &wire.Error{Code: wire.RoomFull, Message: "the lobby is full", Hint: "try again later", RetryAfterMs: 10000}
	}
	lb.links[k.Knock], r.admission.access.knocks[k.Knock] = l, p.credential
	l.attach(r)
	l.reply(reqID, confirmKnock(e, secret))
	lb.sendEvent(l, e.LastSeq, &wire.Lobby{State: wire.LobbyWaiting, Hosted: e.Hosted})
	r.sendToHosts(&wire.Knocked{Knocker: k})
	r.applicationCalls.noteKnock(p, k.Knock)
	r.noteLife(LifeEvent{Type: ParticipantWaiting, Room: r.id, Who: Person{
		ID: k.Knock, Name: k.Name, Account: p.Account, Role: p.Role, Domain: p.Domain, Metadata: k.Metadata, Subject: k.Subject,
	}})
	return nil
}

func confirmKnock(e lobby.Entry, resumeToken string) *wire.KnockOK {
	return &wire.KnockOK{Knock: e.Knock, ResumeToken: resumeToken, Unencrypted: e.Unencrypted, MayJoin: e.Unencrypted && e.Role == wire.RoleHost}
}

// reattach continues an earlier knock on a new connection, or repeats its decision. It reports false
// if the token names neither.
func (lb *roomLobby) reattach(l *Link, reqID int64, token string) (knock string, ok bool) {
	r, resume := lb.room, sha256.Sum256([]byte(token))
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.departed.Load() {
		return "", false
	}
	if d, ok := lb.decisions.Find(resume, time.Now()); ok {
		l.attach(r)
		l.reply(reqID, &wire.KnockOK{Knock: d.Knock, ResumeToken: token})
		lb.sendDecision(l, d.Knock, 1, &wire.Lobby{State: d.State, Hosted: true, Pass: d.Pass})
		return d.Knock, true
	}
	e, ok := lb.queue.Reattach(resume, len(r.hosts()) > 0)
	if !ok {
		return "", false
	}
	if old := lb.links[e.Knock]; old != nil {
		old.supersede("continued by another connection")
	}
	lb.links[e.Knock] = l
	l.attach(r)
	l.reply(reqID, confirmKnock(e, token))
	lb.sendEvent(l, e.LastSeq, &wire.Lobby{State: wire.LobbyWaiting, Hosted: e.Hosted})
	return e.Knock, true
}

// awaitDetached gives the clients of a restored queue the resume window to knock again. The room's
// lock is held.
func (lb *roomLobby) awaitDetached() {
	if lb.queue.Len() > 0 {
		lb.timer = time.AfterFunc(lb.room.svc.cfg.ResumeWindow, lb.withdrawDetached)
	}
}

// stopTimer undoes awaitDetached. The room's lock is held.
func (lb *roomLobby) stopTimer() {
	if lb.timer != nil {
		lb.timer.Stop()
	}
}

// withdrawDetached removes the clients that have no connection.
func (lb *roomLobby) withdrawDetached() {
	lb.room.mu.Lock()
	knocks := lb.queue.Knockers()
	lb.room.mu.Unlock()
	for _, k := range knocks {
		lb.withdraw(k.Knock, nil)
	}
}

func (lb *roomLobby) contains(knock string) bool {
	lb.room.mu.Lock()
	defer lb.room.mu.Unlock()
	return lb.queue.Contains(knock)
}

// withdraw removes a client that has disconnected, or has joined without a host's decision, unless
// its knock has moved to another connection than l.
func (lb *roomLobby) withdraw(knock string, l *Link) {
	lb.room.mu.Lock()
	if lb.admitted[knock] == l {
		delete(lb.admitted, knock)
	}
	lb.room.mu.Unlock()
	lb.dequeue(knock, func(current *Link) bool { return current == l }, &wire.Lobby{State: wire.LobbyGone}, decider{})
}

func (lb *roomLobby) admit(ctx context.Context, op *roomgate.Operation, sess *Session, q *wire.Admit) (wire.Reply, *wire.Error) {
	if refusal := sess.authorizeModeration(ctx, op); refusal != nil {
		return nil, refusal
	}
	if q.Knocks != nil && len(q.Knocks) == 0 { // such as an empty selection
		return nil, refuse(wire.BadRequest, "knocks is empty", "omit knocks to decide for all waiting clients")
	}
	state, action := wire.LobbyAdmitted, "admit"
	if q.Refuse {
		state, action = wire.LobbyRefused, "refuse"
	}
	by := decider{host: string(sess.participant), sponsors: q.Connectors && len(q.Knocks) > 0, acceptsFallback: q.Unencrypted && len(q.Knocks) > 0, isAdmit: true}
	missing, refusal := lb.resolveKnocks(ctx, op, q.Knocks, state, by)
	if refusal != nil {
		return nil, refusal
	}
	sess.moderated(action, nil)
	return &wire.AdmitOK{Missing: missing}, nil
}

// decider is the host that resolves a knock; the zero value if none does.
type decider struct {
	host     string
	sponsors bool // its client adds a telephone to the MLS group

	acceptsFallback bool // it has agreed to the fallback that the named clients cause
	isAdmit         bool // it has decided about the waiting clients, and not about a rule of the room
}

// resolveKnocks gives the listed knocks their final state; an empty list means all. It returns the
// ids that were not in the queue. A telephone that needs a sponsor is not admitted without one.
func (lb *roomLobby) resolveKnocks(ctx context.Context, op *roomgate.Operation, knocks []string, state wire.LobbyState, by decider) (missing []string, refusal *wire.Error) {
	r := lb.room
	cutOff := state == wire.LobbyAdmitted && r.admission.merge.noteCut()
	r.mu.Lock()
	entries, missing := lb.queue.Select(knocks)
	if state == wire.LobbyAdmitted && !by.sponsors && r.encryption.group.CheckCause(wire.FallbackTelephone) != nil {
		entries = slices.DeleteFunc(entries, func(e lobby.Entry) bool { return e.IsGateway() })
	}
	if state == wire.LobbyAdmitted {
		entries = slices.DeleteFunc(entries, func(e lobby.Entry) bool {
			return r.admission.decide(r.admission.sweeper.newKnockRequest(e.Knocker)).refusal != nil || r.applicationCalls.keepsWaiting(e, by, len(knocks) > 0)
		})
		entries, refusal = r.admission.guard.filterAdmissions(entries, by, len(knocks) > 0)
	}
	credentials, owner := maps.Clone(r.admission.access.knocks), r.admission.owner.ownership
	for _, e := range entries {
		c := credentials[e.Knock]
		c.Admission.Person = e.Holder
		c.Admission = r.admission.rejoins.renewAdmission(c.Admission, cutOff)
		credentials[e.Knock] = c
	}
	r.mu.Unlock()
	for _, e := range entries {
		outcome := &wire.Lobby{State: state, Hosted: true}
		if state == wire.LobbyAdmitted {
			if by.host != "" {
				e.PassID = owner.markInvited(e.PassID, e.Account)
			}
			token, err := r.admission.successions.issueToken(ctx, Pass{Room: r.id, Role: e.Role, Holder: e.Holder, ID: e.PassID}, credentials[e.Knock])
			if err != nil {
				return missing, r.svc.public(err, "issue a rejoin token")
			}
			outcome.Pass = token.text
		}
		if state == wire.LobbyAdmitted && len(knocks) > 0 {
			r.admission.removals.clearAccount(ctx, op, e.Account)
		}
		if lb.dequeue(e.Knock, nil, outcome, by) {
			r.log.Info("signaling: lobby request resolved", slog.String("room", r.id), slog.String("knock", e.Knock),
				slog.String("state", string(state)), slog.String("by", by.host))
		}
	}
	return missing, refusal
}

// dequeue removes a client, announces the outcome and releases the client's reference to the room.
// It reports false if the client was no longer waiting, or if a condition on its connection is not
// nil and not met.
func (lb *roomLobby) dequeue(knock string, condition func(*Link) bool, outcome *wire.Lobby, by decider) bool {
	r := lb.room
	r.mu.Lock()
	l := lb.links[knock]
	if !lb.queue.Contains(knock) || condition != nil && !condition(l) {
		r.mu.Unlock()
		return false
	}
	e, _ := lb.queue.Remove(knock)
	delete(lb.links, knock)
	delete(r.admission.access.knocks, knock)
	r.sendToHosts(&wire.KnockOver{Knock: knock, State: outcome.State, By: by.host})
	r.applicationCalls.noteDecision(knock, outcome.State, by)
	if outcome.State != wire.LobbyGone {
		decision := lobby.Decision{
			Knock: knock, Resume: e.Resume, Holder: e.Holder, State: outcome.State, Pass: outcome.Pass,
			Expires: time.Now().Add(r.svc.cfg.ResumeWindow),
		}
		if by.sponsors && e.IsGateway() {
			decision.Sponsor = by.host
		}
		lb.decisions.Add(decision, lobbyFactor*r.svc.cfg.Participants)
		lb.sendDecision(l, knock, e.LastSeq+1, outcome)
	}
	r.mu.Unlock()
	r.svc.exit(r)
	return true
}

// sendDecision ends the wait of a client, if it has a connection. The room's lock is held.
func (lb *roomLobby) sendDecision(l *Link, knock string, seq int64, outcome *wire.Lobby) {
	lb.sendEvent(l, seq, outcome)
	switch {
	case l == nil:
	case outcome.State == wire.LobbyAdmitted:
		if old := lb.admitted[knock]; old != nil && old != l {
			old.supersede("continued by another connection")
		}
		lb.admitted[knock] = l
		l.unseated()
	default:
		l.shut(wire.CloseRemoved, string(outcome.State))
	}
}

// updateHosted notifies waiting clients when the first host arrives or the last one leaves. The
// room's lock is held.
func (lb *roomLobby) updateHosted() {
	if lb.queue.Len() == 0 {
		return
	}
	for _, e := range lb.queue.SetHosted(len(lb.room.hosts()) > 0) {
		lb.sendEvent(lb.links[e.Knock], e.LastSeq, &wire.Lobby{State: wire.LobbyWaiting, Hosted: e.Hosted})
	}
}

// sendEvent sends an event to a waiting client, which has no session to number it.
func (lb *roomLobby) sendEvent(l *Link, seq int64, e wire.Event) {
	if body, ok := lb.room.encode(e); ok && l != nil {
		l.push(body.Frame(nil, seq))
	}
}

func visitKnocks(r *room, visit func(string, *lobby.Entry)) { r.lobby.queue.Visit(visit) }
