package signaling

import (
	"context"
	"crypto/subtle"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/format/causes"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/internal/removal"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	maxStageGuests = 32
	// invitationLife is how long a viewer has to answer.
	invitationLife = 2 * time.Minute
	// previewLife is how long a guest has to join after accepting.
	previewLife = 5 * time.Minute
)

var stageFields = []checkpointField{
	declareRoomField(requiredMark+"stage", omitEmpty(asJSON[[]stageGuest]()), func(r *room) *[]stageGuest { return &r.stage.guests }),
}

// roomStage lists the viewers whom hosts have invited into the meeting
// (docs/reference/security.md#the-stage). decide admits such a guest only while it is listed. The room's lock
// guards the state, and is held unless a method has a context or says otherwise.
type roomStage struct {
	room   *room
	guests []stageGuest
}

// stageGuest lasts from an invitation until its guest has left. It is in checkpoints.
type stageGuest struct {
	Admission credential.Admission `json:"a"` // its person is the guest's ID
	Secret    string               `json:"s"`
	Question  string               `json:"q"`
	Viewer    string               `json:"v"`
	Inviter   string               `json:"i"` // the holder of the host's rejoin tokens, which a change of role replaces
	Terms     invitationTerms      `json:"t"`
	Nonce     string               `json:"n,omitempty"` // hashed; empty until the viewer accepts
	HasJoined bool                 `json:"j,omitempty"`
	UntilMs   int64                `json:"u,omitempty"` // 0 while the guest is in the meeting

	// ViewerAdmission is the one under which the guest has watched, and returns to the audience.
	ViewerAdmission credential.Admission `json:"w,omitzero"`
}

// invitationTerms is what must not change between an invitation and the guest's first join.
type invitationTerms struct {
	Link      string `json:"l"` // the session of the viewer link, whose own ID returns after a restart
	LockMs    int64  `json:"k"` // when the room was last locked
	RemovalMs int64  `json:"r"` // of the last removal: a viewer is anonymous, and may be the one who was removed
}

func refuseEndedInvitation() *wire.Error {
	return refuse(wire.NotFound, "the invitation to the stage has ended or was used", "ask a host for another").WithCause(causes.InvitationEnded)
}

func (s *roomStage) readTerms() invitationTerms {
	list := &s.room.admission.removals
	terms := invitationTerms{LockMs: list.FindRestriction(removal.Lock).AtMs, RemovalMs: list.FindRestriction(removal.Newcomers).AtMs}
	if a := s.room.broadcast.audience; a != nil && a.isEncrypted() {
		terms.Link = a.session.id
	}
	return terms
}

func (s *roomStage) isValid(g *stageGuest) bool {
	list := &s.room.admission.removals
	if _, ended := list.Find(g.Admission.Person); ended || list.EndsMeeting(g.Admission.AtMs) || g.UntilMs != 0 && time.Now().UnixMilli() >= g.UntilMs {
		return false
	}
	_, inviterEnded := list.Find(g.Inviter)
	return g.HasJoined || !inviterEnded && g.Terms == s.readTerms()
}

// findGuest returns the first valid guest that matches, or nil. The result is valid while the lock is held.
func (s *roomStage) findGuest(matches func(*stageGuest) bool) *stageGuest {
	for i := range s.guests {
		if g := &s.guests[i]; matches(g) && s.isValid(g) {
			return g
		}
	}
	return nil
}

func (s *roomStage) findPerson(person string) *stageGuest {
	return s.findGuest(func(g *stageGuest) bool { return g.Admission.Person == person })
}

func (s *roomStage) findInvitation(secret string) *stageGuest {
	return s.findGuest(func(g *stageGuest) bool { return subtle.ConstantTimeCompare([]byte(g.Secret), []byte(secret)) == 1 })
}

// findSession returns the session of a guest who is in the meeting, or nil.
func (s *roomStage) findSession(g *stageGuest) *Session {
	for _, sess := range s.room.seated {
		if sess.principal.credential.Admission.Person == g.Admission.Person {
			return sess
		}
	}
	return nil
}

func (s *roomStage) describe() []wire.StageGuest {
	list := []wire.StageGuest{}
	for i := range s.guests {
		g := &s.guests[i]
		if !s.isValid(g) {
			continue
		}
		described := wire.StageGuest{ID: g.Admission.Person, Question: g.Question, State: wire.StageInvited}
		if sess := s.findSession(g); sess != nil {
			described.State, described.Participant = wire.StageJoined, string(sess.participant)
		} else if g.Nonce != "" {
			described.State = wire.StageAccepted
		}
		list = append(list, described)
	}
	return list
}

func (s *roomStage) announceChange() {
	s.room.sendToHosts(&wire.StageChanged{Guests: s.describe()})
	s.room.output.requestCheckpoint()
}

// sendInvitation sends a viewer its open invitation, if it has one.
func (s *roomStage) sendInvitation(v *viewer) {
	if g := s.findGuest(func(g *stageGuest) bool { return g.Viewer == string(v.id) && g.Nonce == "" }); g != nil {
		s.room.broadcast.sendToViewer(v, &wire.StageInvitation{Invitation: g.Secret})
	}
}

// dropEnded forgets the guests that are no longer valid, and tells the hosts and the invited viewers.
func (s *roomStage) dropEnded() {
	before := len(s.guests)
	s.guests = slices.DeleteFunc(s.guests, func(g stageGuest) bool {
		if s.isValid(&g) {
			return false
		}
		if v := s.room.broadcast.findViewer(g.Viewer); v != nil && g.Nonce == "" {
			s.room.broadcast.sendToViewer(v, &wire.StageInvitation{})
		}
		return true
	})
	if len(s.guests) < before {
		s.announceChange()
	}
}

// recordEnd ends a guest's invitation and tokens, also for a node whose checkpoint is older. The caller
// stores the records.
func (s *roomStage) recordEnd(g *stageGuest) {
	s.room.admission.removals.record(removal.Record{Key: g.Admission.Person, Cause: removal.ByHost, AtMs: time.Now().UnixMilli()})
	s.dropEnded()
}

func (s *roomStage) noteArrival(sess *Session) {
	if g := s.findPerson(sess.principal.credential.Admission.Person); g != nil {
		g.HasJoined, g.UntilMs = true, 0
		viewerRejoins{s.room}.sendToGuest(g, sess)
		s.announceChange()
	}
}

// noteDeparture ends the admission of a guest who leaves, and lets any other return for a short time.
func (s *roomStage) noteDeparture(sess *Session, how ending) {
	switch g := s.findPerson(sess.principal.credential.Admission.Person); {
	case g == nil || s.room.departed.Load():
	case how.forGood:
		s.recordEnd(g)
		s.room.admission.removals.saveLater()
	case s.findSession(g) == nil:
		g.UntilMs = time.Now().Add(reloadGrace).UnixMilli()
		s.announceChange()
	}
}

func (s *roomStage) handleRequest(ctx context.Context, op *roomgate.Operation, host *Session, q *wire.Stage) (wire.Reply, *wire.Error) {
	refusal := host.authorizeModeration(ctx, op)
	switch {
	case refusal != nil:
	case q.Action == wire.StageInvite:
		refusal = s.inviteViewer(host, q.Question)
	case q.Action == wire.StageEnd:
		refusal = s.endGuest(ctx, op, host, q.Guest)
	}
	if refusal != nil {
		return nil, refusal
	}
	s.room.mu.Lock()
	defer s.room.mu.Unlock()
	return &wire.StageOK{Guests: s.describe()}, nil
}

// checkCluster refuses while another node could admit by the room ID without knowing that a guest has it.
// It is called without the room's lock.
func (s *roomStage) checkCluster() *wire.Error {
	svc := s.room.svc
	if cluster := currentCluster(svc); svc.cfg.getRoomCopy().IsCutOff() || cluster != nil && cluster.HasMixedVersions() {
		return refuse(wire.Conflict, "the stage is closed while the cluster is being upgraded or this site is cut off", "try again later").WithCause(causes.StageUnavailable)
	}
	return nil
}

// inviteViewer takes the room's lock.
func (s *roomStage) inviteViewer(host *Session, question string) *wire.Error {
	if refusal := host.limitRoomEvents(); refusal != nil {
		return refusal
	}
	if refusal := s.checkCluster(); refusal != nil {
		return refusal
	}
	s.room.mu.Lock()
	refusal := s.addGuest(host, question)
	s.room.mu.Unlock()
	if refusal == nil {
		host.moderated("invite-to-stage", nil)
	}
	return refusal
}

func (s *roomStage) addGuest(host *Session, question string) *wire.Error {
	r := s.room
	s.dropEnded()
	var v *viewer
	if questions := findQuestions(r); questions != nil {
		v = questions.findViewer(question)
	}
	switch {
	case v == nil:
		return refuse(wire.NotFound, "the viewer of that question is no longer watching", "").WithCause(causes.ViewerGone)
	case s.findGuest(func(g *stageGuest) bool { return g.Viewer == string(v.id) }) != nil:
		return nil
	case len(s.guests) >= maxStageGuests:
		return refuse(wire.TooMany, "the stage has 32 guests and invitations", "send a guest back, or withdraw an invitation").WithCause(causes.StageFull)
	}
	s.guests = append(s.guests, stageGuest{
		Admission: r.admission.rejoins.renewAdmission(credential.Admission{Person: id.New(credential.StagePrefix)}, false),
		Secret:    id.Secret(), Question: question, Viewer: string(v.id), Inviter: host.principal.Person(), Terms: s.readTerms(),
		UntilMs: time.Now().Add(invitationLife).UnixMilli(), ViewerAdmission: v.getAdmission(),
	})
	r.svc.counters.stageInvitations.Add(1)
	s.sendInvitation(v)
	s.announceChange()
	return nil
}

// endGuest withdraws an invitation, or removes a guest who has joined. Unlike after removeParticipant, other
// invitations stay valid, and a host can invite the same account again. It takes effect even if it fails.
func (s *roomStage) endGuest(ctx context.Context, op *roomgate.Operation, host *Session, guest string) *wire.Error {
	r, a := s.room, &s.room.admission
	r.mu.Lock()
	if sess := a.removals.findTarget(guest); sess != nil {
		guest = sess.principal.credential.Admission.Person
	}
	g := s.findPerson(guest)
	if g == nil {
		r.mu.Unlock()
		return refuse(wire.NotFound, "the guest is no longer invited or on the stage", "").WithCause(causes.ParticipantGone)
	}
	sess := s.findSession(g)
	if sess != nil {
		sess.isSentBack = true
		records := a.removals.listRemovalRecords(sess, removal.ByHost)
		for i, record := range records {
			if record.Key == removal.AccountKey(sess.principal.Account) {
				records[i].Key = removal.UserKey(sess.principal.findUser())
			}
		}
		if !a.removals.ScreensAfterStage() { // a host has lifted it meanwhile
			a.restrictLinks(sess, host)
		}
		a.removals.record(records...)
	}
	s.recordEnd(g)
	r.mu.Unlock()
	host.moderated("end-stage", sess)
	defer a.sweeper.sweep(ctx, op)
	return a.removals.storeRecords(ctx, op)
}
