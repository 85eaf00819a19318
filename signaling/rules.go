package signaling

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/signaling/apptoken"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/internal/removal"
	"github.com/sotto-edge/sotto/signaling/internal/rules"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// maxQuietReports is the size of a meeting up to which everyone is told of every participant whose chat a
// rule of the room has disabled. Only clients that do not know the rules need that, and it is quadratic.
const maxQuietReports = 100

// roomRules decides what the hosts' rules leave of each participant's permissions. The room's rules are
// in its policy, and those of single persons among its records of removals, so both are stored,
// replicated and merged with those.
//
// The room's lock guards the state. Methods with a context take it; callers of the others hold it.
type roomRules struct {
	room *room
	// unstored is what this meeting has changed since its last write to the database. In all else the stored
	// rules prevail, because a request may have changed them while the meeting had no owner.
	unstored  rules.Change
	announced rules.Set
}

// sessionRules is a session's part of roomRules.
type sessionRules struct {
	invitation unmuteInvitation
	// held has the sources of an encoder that a rule has muted. They resume with its end, because an
	// encoder cannot ask for that.
	held      []wire.Source
	announced ruleStatus
}

// ruleStatus is what the roster says about the rules of a participant.
type ruleStatus struct {
	own     rules.Change
	isQuiet bool
}

// identifyForRules returns the name under which a room keeps a person's own rules. They cover all devices
// of an account or subject, and an encoder that connects again.
func identifyForRules(p *Principal) string {
	admission := p.credential.Admission
	if admission.IsOnStage() { // its exemptions end with its stay
		return admission.Person
	}
	if isEncoder := p.pass.ID == "" || p.isIngest(); isEncoder && admission.User == "" {
		return cmp.Or(apptoken.HashSubject(cmp.Or(p.findStreamKey(), p.ID)), admission.Person)
	}
	return cmp.Or(admission.User, admission.Person, p.Person())
}

// isCurrent reports whether an override is from this meeting, or from one that was merged into it.
func (rr *roomRules) isCurrent(o removal.Override) bool {
	a := &rr.room.admission
	return a.access.meeting.includes(credential.Meeting{Epoch: o.Epoch}) || o.Epoch != 0 && slices.ContainsFunc(a.removals.ListSides(), func(s removal.Side) bool {
		return s.Running && o.Epoch >= s.FirstEpoch && a.access.meeting.firstEpoch <= s.UntilMs
	})
}

func (rr *roomRules) findOverride(person string) rules.Change {
	if o := rr.room.admission.removals.FindOverride(person); rr.isCurrent(o) {
		return o.Change
	}
	return rules.Change{}
}

// findRoomRules returns the room's rules, and those that the action quiet has added for this meeting.
func (rr *roomRules) findRoomRules() rules.Set {
	return rr.room.admission.policy.Rules | rr.findOverride(removal.QuietEveryone).Impose
}

// findBinding returns the room's rules that concern a principal.
func (rr *roomRules) findBinding(p *Principal) rules.Set {
	if p.Role == wire.RoleHost {
		return 0
	}
	return rr.findRoomRules()
}

// findOwn returns how a session departs from the room's rules.
func (rr *roomRules) findOwn(sess *Session) rules.Change {
	own := rr.findOverride(identifyForRules(&sess.principal)).Append(rules.Change{Impose: rr.findQuiet(&sess.principal)})
	if sess.rules.invitation.isValid() {
		own = own.Extend(rules.Change{Lift: rules.Microphone}, rr.room.admission.policy.Rules)
	}
	return own
}

// findImposed returns the rules that are in force for a session.
func (rr *roomRules) findImposed(sess *Session) rules.Set {
	return rr.findOwn(sess).Apply(rr.findBinding(&sess.principal))
}

func (rr *roomRules) describeStatus(sess *Session) ruleStatus {
	own := rr.findOwn(sess)
	return ruleStatus{own, own.Apply(rr.findBinding(&sess.principal))&rules.Chat != 0 && !isAudience(sess.broadcast, sess.principal)}
}

// replaceOverrides puts the changes, by person, in force and has them stored.
func (rr *roomRules) replaceOverrides(changes map[string]rules.Change) {
	a := &rr.room.admission
	policy := a.policy
	policy.changeRemovals(func(list *removal.List) {
		for person, c := range changes {
			atMs := max(time.Now().UnixMilli(), list.FindOverride(person).AtMs+1)
			list.SetOverride(person, removal.Override{Change: c, Epoch: max(a.access.meeting.lastEpoch, 1), AtMs: atMs})
		}
	})
	a.applyPolicy(policy)
}

// storeOverrides is replaceOverrides for those of the changes that differ from the present overrides.
func (rr *roomRules) storeOverrides(changes map[string]rules.Change) {
	maps.DeleteFunc(changes, func(key string, c rules.Change) bool { return c == rr.findOverride(key) })
	if len(changes) > 0 {
		rr.replaceOverrides(changes)
		rr.room.admission.removals.saveLater()
	}
}

// setForPerson lifts and imposes rules for one person. If the person is present, the caller then calls enforce.
func (rr *roomRules) setForPerson(p *Principal, lift, impose rules.Set) {
	person, changes := identifyForRules(p), rr.planUnquiet(p, lift|impose)
	own := rr.findOverride(person)
	own.Lift &^= rr.findQuiet(p) & impose // an exemption that quiet has suspended does not absorb a ban
	changes[person] = own.Extend(rules.Change{Lift: lift, Impose: impose}, rr.findBinding(p))
	rr.storeOverrides(changes)
}

// editOverrides replaces each override of this meeting by what edit returns. The caller stores the records.
func (rr *roomRules) editOverrides(edit func(key string, c rules.Change) rules.Change) {
	changes := map[string]rules.Change{}
	for key, o := range rr.room.admission.removals.ListOverrides() {
		if next := edit(key, o.Change); next != o.Change && rr.isCurrent(o) {
			changes[key] = next
		}
	}
	if len(changes) > 0 {
		rr.replaceOverrides(changes)
	}
}

// setForRoom changes the room's rules. That ends the exemptions from them, and takes them out of a quiet for everyone.
func (rr *roomRules) setForRoom(c rules.Change) {
	a, named := &rr.room.admission, c.Lift|c.Impose
	rr.editOverrides(func(key string, own rules.Change) rules.Change {
		if own.Lift &^= named; key == removal.QuietEveryone {
			own.Impose &^= named
		}
		return own
	})
	if c.Impose&rules.Microphone != 0 {
		for _, sess := range rr.room.seated {
			sess.rules.invitation = unmuteInvitation{}
		}
	}
	a.policy.Rules, rr.unstored = c.Apply(a.policy.Rules), rr.unstored.Append(c)
}

// combine returns the room's rules, given the stored ones. After a partition, those of both sides apply.
func (rr *roomRules) combine(stored rules.Set, merged bool) rules.Set {
	if merged {
		return rr.room.admission.policy.Rules | stored
	}
	return rr.unstored.Apply(stored)
}

// clearUnstored follows a write that has stored all changes.
func (rr *roomRules) clearUnstored() {
	if rr.unstored != (rules.Change{}) {
		rr.unstored = rules.Change{}
		rr.room.output.requestCheckpoint() // or the next owner would repeat them
	}
}

// announce tells the participants of everything that has changed since they were last told.
func (rr *roomRules) announce(by string) {
	r := rr.room
	if current := rr.findRoomRules(); current != rr.announced {
		rr.announced = current
		r.sendToAll(everywhere, &wire.RulesChanged{Rules: current.Describe(), By: by})
	}
	for _, sess := range r.seated {
		rr.announceSession(sess)
	}
}

func (rr *roomRules) announceSession(sess *Session) {
	before, status := sess.rules.announced, rr.describeStatus(sess)
	switch sess.rules.announced = status; {
	case status == before || sess.ended || !sess.seated:
	case status.own == before.own && len(rr.room.seated) > maxQuietReports:
		sess.sendEvent(&wire.Updated{Participant: sess.describe()})
	default:
		sess.report(&wire.Updated{Participant: sess.describe()})
	}
}

// noteArrival precedes the events that describe a session which has taken its seat.
func (rr *roomRules) noteArrival(sess *Session) {
	if sess.rules.announced = rr.describeStatus(sess); len(rr.room.seated) == 1 {
		rr.announced = rr.findRoomRules()
	}
}

// enforce announces what has changed, and stops the media that the rules forbid. It goes on after a
// failure, and every sweep repeats it.
func (rr *roomRules) enforce(ctx context.Context, op *roomgate.Operation, by string) (refusal *wire.Error) {
	r := rr.room
	r.mu.Lock()
	rr.announce(by)
	due := slices.DeleteFunc(slices.Clone(r.seated), func(sess *Session) bool { return !sess.media.needsEnforcement() })
	r.mu.Unlock()
	if len(due) > 0 && op == roomgate.NoOperation { // or a checkpoint could list a track as muted that its SFU forwards
		if ctx, op, refusal = r.beginOperation(ctx); refusal != nil {
			return refusal
		}
		defer op.End()
	}
	for _, sess := range due {
		refusal = cmp.Or(refusal, sess.media.enforceRules(ctx, op, by))
	}
	return refusal
}

// changeRoom changes the room's rules, also without the database.
func (rr *roomRules) changeRoom(ctx context.Context, op *roomgate.Operation, c rules.Change, by string) *wire.Error {
	return rr.changeForEveryone(ctx, op, by, func() { rr.setForRoom(c) })
}

// changeForEveryone calls change with the room's lock held, and then enforces and stores the result.
func (rr *roomRules) changeForEveryone(ctx context.Context, op *roomgate.Operation, by string, change func()) *wire.Error {
	r := rr.room
	r.mu.Lock()
	change()
	rr.announce(by)
	current := rr.findRoomRules()
	r.mu.Unlock()
	r.log.Info("signaling: rules changed", slog.String("room", r.id), slog.String("by", by), slog.Uint64("rules", uint64(current)))
	refusal := rr.enforce(ctx, op, by)
	_ = r.admission.removals.storeRecords(ctx, op) // it keeps trying
	return refusal
}

// changePerson changes the rules of a participant, on all of its devices.
func (rr *roomRules) changePerson(ctx context.Context, op *roomgate.Operation, target *Session, c rules.Change, by string) *wire.Error {
	rr.room.mu.Lock()
	if (c.Lift|c.Impose)&rules.Microphone != 0 {
		person := identifyForRules(&target.principal)
		for _, sess := range rr.room.seated {
			if identifyForRules(&sess.principal) == person {
				sess.rules.invitation = unmuteInvitation{}
			}
		}
	}
	rr.setForPerson(&target.principal, c.Lift, c.Impose)
	rr.room.mu.Unlock()
	return rr.enforce(ctx, op, by)
}

func (rr *roomRules) handleRequest(ctx context.Context, op *roomgate.Operation, host *Session, q *wire.SetRules) (wire.Reply, *wire.Error) {
	refusal := host.authorizeModeration(ctx, op)
	if refusal != nil {
		return nil, refusal
	}
	if refusal = host.limitRoomEvents(); refusal != nil {
		return nil, refusal
	}
	c, by, target := rules.Parse(&q.Rules), string(host.participant), rr.room.member(q.Participant)
	switch {
	case q.Participant == "":
		refusal = rr.changeRoom(ctx, op, c, by)
	case target == nil:
		refusal = refuseAbsentParticipant()
	case q.Rules.JoinMuted != nil:
		refusal = refuse(wire.BadRequest, "field rules.joinMuted applies only to the room", "")
	case isAudience(target.broadcast, target.currentPrincipal()):
		refusal = refuse(wire.BadRequest, "this roster entry is the broadcast, not a participant", "")
	default:
		refusal = rr.changePerson(ctx, op, target, c, by)
	}
	if refusal != nil {
		return nil, refusal
	}
	host.moderated("rules", target)
	return &wire.SetRulesOK{}, nil
}

// restore completes a restored room.
func (rr *roomRules) restore() {
	rr.announced = rr.findRoomRules()
	for _, sess := range rr.room.seated {
		sess.rules.announced = rr.describeStatus(sess)
	}
}

var ruleFields = []checkpointField{
	declareRoomField("!rules", omitZero(asJSON[rules.Set]()), func(r *room) *rules.Set { return &r.admission.policy.Rules }),
	declareRoomField("rules.unstored", omitZero(asJSON[rules.Change]()), func(r *room) *rules.Change { return &r.rules.unstored }),
	declareSessionField("rules.invitation/", omitZero(asJSON[unmuteInvitation]()), func(s *Session) *unmuteInvitation { return &s.rules.invitation }),
	declareSessionField("rules.held/", omitEmpty(asJSON[[]wire.Source]()), func(s *Session) *[]wire.Source { return &s.rules.held }),
}
