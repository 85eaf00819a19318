package signaling

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/signaling/apptoken"
	"github.com/sotto-edge/sotto/signaling/internal/removal"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// roomRemovals records who may not simply come back, and stores that with the room's policy. The room's lock
// guards it.
type roomRemovals struct {
	room *room

	removal.List // of the policy's Barred
	// requested counts the calls of saveLater, and stored those that a write to the database has served.
	requested, stored int
	saving            bool // a goroutine is in saveAll
	isEnding          bool // recordEnd was called

	// departed has the identities of the latest sessions that have ended, the oldest first.
	departed []*Session
}

func (d Door) parseRemovals() removal.List { return removal.Parse(d.Barred, time.Now()) }

// changeRemovals replaces Barred, which other copies of the Door may share.
func (d *Door) changeRemovals(change func(*removal.List)) {
	list := d.parseRemovals()
	change(&list)
	d.Barred = list.Format(time.Now())
}

func (d *Door) addRecords(records ...removal.Record) {
	d.changeRemovals(func(list *removal.List) {
		for _, r := range records {
			list.Add(r)
		}
	})
}

// record puts records in force at once, also without the database. The caller stores them with
// storeRecords or saveLater. The room's lock is held.
func (m *roomRemovals) record(records ...removal.Record) {
	policy := m.room.admission.policy
	policy.addRecords(records...)
	m.room.admission.applyPolicy(policy)
}

// storeRecords writes the records to the database. If that fails, it keeps trying in the background.
func (m *roomRemovals) storeRecords(ctx context.Context, op *roomgate.Operation) *wire.Error {
	refusal := m.room.admission.updatePolicy(ctx, op, func(*Door) {})
	if refusal != nil {
		m.saveToDisk()
		m.room.mu.Lock()
		defer m.room.mu.Unlock()
		m.saveAfter(100 * time.Millisecond) // its sweep must not end the caller's session before the reply is queued
	}
	return refusal
}

// saveLater writes the records until the database has them, also after the room has emptied, or until the
// Service stops. The room's lock is held.
func (m *roomRemovals) saveLater() { m.saveAfter(0) }

func (m *roomRemovals) saveAfter(delay time.Duration) {
	if m.requested++; !m.saving {
		m.saving = true
		m.room.svc.work.Go(func() { m.saveAll(delay) })
	}
}

// saveAll takes the room's lock.
func (m *roomRemovals) saveAll(delay time.Duration) {
	r := m.room
	for onDisk := 0; ; {
		time.Sleep(delay)
		ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
		err := r.admission.writePolicy(ctx, roomgate.NoOperation, func(*Door) {})
		cancel()
		if r.svc.room(r.id) == r { // the database may have had further records
			ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
			r.admission.sweeper.sweep(ctx, roomgate.NoOperation)
			cancel()
		}
		r.mu.Lock()
		m.saving = m.stored < m.requested
		done, requested := !m.saving, m.requested
		r.mu.Unlock()
		if done {
			m.removeFromDisk()
			return
		} else if err == nil {
			continue
		}
		if requested != onDisk && m.saveToDisk() {
			onDisk = requested
		}
		select {
		case <-time.After(time.Second):
		case <-r.svc.idle:
			if !m.saveToDisk() {
				r.log.Warn("signaling: removals of a room not stored", slog.String("room", r.id), slog.Any("error", err))
			}
			return
		}
	}
}

// listSessionRecords returns the records that end the rejoin and resume tokens of a session.
func listSessionRecords(sess *Session, cause removal.Cause, atMs int64) []removal.Record {
	p := &sess.principal
	records := []removal.Record{{Key: p.pass.Holder, Cause: cause, AtMs: atMs}}
	if !isAudience(sess.broadcast, *p) { // which has the admission of its host
		records = append(records, removal.Record{Key: p.credential.Admission.Person, Cause: cause, AtMs: atMs})
	}
	return records
}

// listRemovalRecords adds the records that keep a removed participant from returning with another token, or
// as a colleague. They do not end the user's other present sessions. The room's lock is held.
func (m *roomRemovals) listRemovalRecords(target *Session, cause removal.Cause) []removal.Record {
	p := &target.principal
	user := p.findUser()
	at := max(m.GetNextTime(user, time.Now()), p.credential.Admission.AtMs)
	records := listSessionRecords(target, cause, at)
	add := func(key string, cause removal.Cause) {
		records = append(records, removal.Record{Key: key, Cause: cause, AtMs: at})
	}
	if p.application != nil {
		add(p.application.TokenID, cause)
	}
	if p.telephone.is && !p.isStreamOut() { // a later stream may have the same ID
		add(p.ID, cause)
	}
	switch {
	case user == "":
		return records
	case p.Account != "":
		add(removal.AccountKey(p.Account), cause)
	default:
		add(removal.UserKey(user), cause)
	}
	for _, sess := range m.room.members {
		if other := sess.principal.credential.Admission; sess != target && other.User == user && !isAudience(sess.broadcast, sess.principal) {
			add(removal.StayedKey(other.Person), removal.Stayed)
		}
	}
	return records
}

// maxDeparted bounds the sessions that can still be removed after they have ended.
const maxDeparted = 100

// noteDeparture lets a host remove a participant who has just left or reloaded. The room's lock is held.
func (m *roomRemovals) noteDeparture(sess *Session) {
	if isAudience(sess.broadcast, sess.principal) {
		return
	}
	identity := &Session{room: m.room, id: sess.id, participant: sess.participant, direct: sess.direct, principal: sess.principal, name: sess.name}
	m.departed = append(m.departed[max(0, len(m.departed)+1-maxDeparted):], identity)
}

// findTarget returns the session of a participant to remove, which may have ended; nil if there is none. The
// room's lock is held.
func (m *roomRemovals) findTarget(participant string) *Session {
	if i := slices.IndexFunc(m.departed, func(sess *Session) bool { return string(sess.participant) == participant }); i >= 0 {
		return m.departed[i]
	}
	return m.room.find(participant)
}

// listDevices returns a participant and the other sessions of its account or subject. A host who removes
// a device of its own means only that one. The room's lock is held.
func (m *roomRemovals) listDevices(target, by *Session) []*Session {
	devices, user := []*Session{target}, target.principal.findUser()
	if user == "" || !target.principal.isPerson() || by != nil && by.principal.findUser() == user {
		return devices
	}
	for _, sess := range m.room.members {
		if sess != target && sess.principal.isPerson() && sess.principal.findUser() == user {
			devices = append(devices, sess)
		}
	}
	return devices
}

// removeParticipant ends the sessions and admissions of a person on all devices, so that it can return only
// by a host's decision. by is nil for an administrator or application. It disconnects the person even if it
// fails. It takes the room's lock.
func (m *roomRemovals) removeParticipant(ctx context.Context, op *roomgate.Operation, target, by *Session, audience wire.AudienceChoice) *wire.Error {
	cause := removal.ByHost
	if by == nil {
		cause = removal.ByAdmin
	}
	m.room.mu.Lock()
	for _, sess := range m.listDevices(target, by) {
		m.record(m.listRemovalRecords(sess, cause)...)
		m.room.admission.restrictLinks(sess, by)
		m.room.broadcast.recordRemoval(sess)
	}
	m.room.broadcast.restrictViewers(&target.principal, audience)
	m.room.mu.Unlock()
	defer m.room.admission.sweeper.sweep(ctx, op)
	return m.storeRecords(ctx, op)
}

// removeSubject ends the admissions, sessions, viewers and knocks of a subject, and its tokens that were
// issued until a time. It disconnects them even if it fails. It takes the room's lock.
func (m *roomRemovals) removeSubject(ctx context.Context, subject string, untilMs int64) *wire.Error {
	r, hash := m.room, apptoken.HashSubject(subject)
	var records []removal.Record
	r.mu.Lock()
	untilMs = max(untilMs, m.GetNextTime(hash, time.Now()))
	for _, sess := range r.members {
		if p := &sess.principal; p.getSubject() == subject {
			untilMs = max(untilMs, p.application.IssuedAtMs, p.credential.Admission.AtMs)
			records = append(records, listSessionRecords(sess, removal.ByAdmin, untilMs)...)
		}
	}
	m.record(append(records, removal.Record{Key: removal.SubjectKey(hash), Cause: removal.ByAdmin, AtMs: untilMs})...)
	r.mu.Unlock()
	defer r.admission.sweeper.sweep(ctx, roomgate.NoOperation)
	return m.storeRecords(ctx, roomgate.NoOperation)
}

// clearAccount forgets the removal of an account that a host admits again. It takes the room's lock.
func (m *roomRemovals) clearAccount(ctx context.Context, op *roomgate.Operation, account string) {
	m.room.mu.Lock()
	_, removed := m.Find(removal.AccountKey(account))
	m.room.mu.Unlock()
	if removed { // after a failure, the account has to knock once more
		_ = m.room.admission.updatePolicy(ctx, op, func(d *Door) {
			d.changeRemovals(func(list *removal.List) { list.ClearAccount(account) })
		})
	}
}

// recordEnd ends every admission so far, also on the other side of a partition, and clears a lock that was
// set during the meeting. It takes the room's lock.
func (m *roomRemovals) recordEnd(ctx context.Context, op *roomgate.Operation) *wire.Error {
	r := m.room
	r.mu.Lock()
	at := m.GetNextTime("", time.Now())
	for _, sess := range r.seated {
		at = max(at, sess.principal.credential.Admission.AtMs)
	}
	if m.isEnding = true; r.admission.getRestrictions().includesLock() {
		r.admission.policy.Locked = false
	}
	m.record(removal.Record{Key: removal.EndKey, Cause: removal.Ended, AtMs: at})
	r.mu.Unlock()
	return m.storeRecords(ctx, op)
}

// keepUntilStored keeps a meeting that has ended in memory, and so on its standby, for as long as the
// database lacks its records. It takes the room's lock.
func (m *roomRemovals) keepUntilStored() {
	r := m.room
	isStored := func() bool {
		r.mu.Lock()
		defer r.mu.Unlock()
		return m.stored == m.requested || r.departed.Load()
	}
	if isStored() || !r.retain() {
		return
	}
	r.svc.work.Go(func() {
		defer r.svc.exit(r)
		for !isStored() {
			select {
			case <-time.After(100 * time.Millisecond):
			case <-r.svc.idle:
				return
			}
		}
	})
}

// recordPresence exempts those who are still admitted from the records that the room has dropped. The room's
// lock is held.
func (m *roomRemovals) recordPresence() {
	var records []removal.Record
	for _, sess := range m.room.seated {
		admission := sess.principal.credential.Admission
		if admission.Person != "" && m.IsPersonForgotten(admission.Person, admission.AtMs) && m.room.admission.decide(m.room.admission.sweeper.newStayRequest(sess)).refusal == nil {
			records = append(records, removal.Record{Key: removal.StayedKey(admission.Person), Cause: removal.Stayed, AtMs: m.GetNextTime("", time.Now())})
		}
	}
	if len(records) > 0 {
		m.record(records...)
		m.saveLater()
	}
}
