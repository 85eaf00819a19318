package signaling

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/signaling/apptoken"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/internal/removal"
	"github.com/sotto-edge/sotto/signaling/internal/rules"
	"github.com/sotto-edge/sotto/signaling/roomcopy"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// roomMerge gives a meeting the rules that the other side of a partition had
// (docs/design/failover.md#merging-two-meetings). It does nothing on a node without a region.
//
// The room's lock guards the state. Methods with a context, and noteCut, take it.
type roomMerge struct {
	room *room

	// Where and when the meeting last ran while its site was cut off.
	cutOffRegion string
	cutOffAtMs   int64

	// found counts the merges that the policy has taken up, and enforced those that the meeting has.
	found, enforced int
}

// hashRegion returns the form of a region in tokens and records.
func hashRegion(region string) string {
	hash := apptoken.HashSubject(region)
	return hash[:min(len(hash), 8)]
}

func (m *roomMerge) getRegion() string { return hashRegion(m.room.svc.cfg.getRoomCopy().GetRegion()) }

func (m *roomMerge) markCutOff(atMs int64) {
	m.cutOffRegion, m.cutOffAtMs = m.getRegion(), max(m.cutOffAtMs, atMs)
}

// noteCut reports whether the site is cut off. If so, and the meeting has participants, the site has
// something to merge.
func (m *roomMerge) noteCut() bool {
	r, rooms := m.room, m.room.svc.cfg.getRoomCopy()
	if !rooms.IsCutOff() {
		return false
	}
	r.mu.Lock()
	m.markCutOff(time.Now().UnixMilli())
	running := r.people() > 0
	r.mu.Unlock()
	if running {
		rooms.Update(r.id, func(c *roomcopy.Record) { c.Met = true })
	}
	return true
}

// ranAtSite reports whether this meeting ran in a region that was cut off at or after a time. An empty
// region matches any.
func (m *roomMerge) ranAtSite(region string, sinceMs int64) bool {
	return m.cutOffAtMs != 0 && m.cutOffAtMs >= sinceMs && (region == m.cutOffRegion || region == "" || m.cutOffRegion == "")
}

// awaitsSide reports whether an admission is from a site whose rules have not arrived. Its bearer has never
// passed this meeting's lock and lobby.
func (m *roomMerge) awaitsSide(a credential.Admission) bool {
	return a.CutOff && !m.ranAtSite(a.Region, a.AtMs) &&
		!slices.ContainsFunc(m.room.admission.removals.ListSides(), func(s removal.Side) bool { return s.IsSite && s.Admitted(a) })
}

func setSideRules(s *removal.Side, d wire.Door) {
	s.Lobby, s.Locked, s.AdmitsColleagues = d.Lobby, d.Locked, d.Colleagues == wire.ColleaguesAdmit
	if d.AfterRemoval && !d.Lobby {
		s.Lobby, s.AdmitsColleagues = true, true
	}
	if d.AfterStage {
		s.Lobby, s.AdmitsColleagues = true, false
	}
}

func getSideRules(s removal.Side) wire.Door {
	d := wire.Door{Lobby: s.Lobby, Locked: s.Locked}
	if s.AdmitsColleagues {
		d.Colleagues = wire.ColleaguesAdmit
	}
	return d
}

// selectStricter returns the rules that admit only those whom both admit.
func selectStricter(a, b wire.Door) wire.Door {
	colleagues := cmp.Or(a.Colleagues, b.Colleagues)
	if a.Lobby && a.Colleagues == "" || b.Lobby && b.Colleagues == "" {
		colleagues = ""
	}
	return wire.Door{Lobby: a.Lobby || b.Lobby, Locked: a.Locked || b.Locked, Colleagues: colleagues, History: cmp.Or(a.History, b.History), Space: a.Space}
}

// combine returns the meeting's policy with the stored records, and reports whether those tell of a merge that
// the meeting has not seen. If so, the stricter rules apply, and a meeting of the other side adds its own.
func (m *roomMerge) combine(stored Door) (_ Door, merged bool) {
	a, now := &m.room.admission, time.Now()
	policy, theirs := a.policy, stored.parseRemovals()
	missing := a.removals.ListMissingSides(theirs, now)
	policy.changeRemovals(func(list *removal.List) {
		list.Merge(theirs, removal.List{})
		for _, s := range missing {
			s.UntilMs = now.UnixMilli() // this meeting has admitted by its own rules until now
			list.AddSide(s)
			if s.IsSite && !m.ranAtSite(s.Region, s.SinceMs) && m.room.people() > 0 {
				own := removal.Side{Region: s.Region, SinceMs: s.SinceMs, UntilMs: s.UntilMs, FirstEpoch: a.access.meeting.firstEpoch, Running: true}
				setSideRules(&own, a.describePolicy())
				list.AddSide(own)
			}
		}
	})
	if len(missing) > 0 {
		policy.Door = selectStricter(policy.Door, stored.Door)
	} else if theirs.EndsLaterThan(a.removals.List) { // the previous owner stored the end after its last checkpoint
		policy.Locked = policy.Locked && stored.Locked
	}
	policy.Rules = m.room.rules.combine(stored.Rules, len(missing) > 0)
	return policy, len(missing) > 0
}

// adopt puts the stored records and the rules of a merge in force. The caller then stores the policy.
func (m *roomMerge) adopt(stored Door) {
	r, a := m.room, &m.room.admission
	before := a.describePolicy()
	policy, merged := m.combine(stored)
	a.applyPolicy(policy)
	if r.rules.announce(""); !merged {
		return
	}
	r.rules.unstored = rules.Change{Impose: a.policy.Rules}
	m.found++
	r.log.Info("signaling: applying the rules of both sides of a partition", slog.String("room", r.id),
		slog.Bool("lobby", a.policy.Lobby), slog.Bool("locked", a.policy.Locked))
	if a.describePolicy() != before {
		a.announcePolicy("")
	}
}

// refresh returns once the meeting has applied every merge that the database knows of. Without the database,
// the meeting keeps the rules that it has.
func (m *roomMerge) refresh(ctx context.Context, read *roomRead) error {
	r, rooms := m.room, m.room.svc.cfg.getRoomCopy()
	if rooms == nil || rooms.IsCutOff() {
		return nil
	}
	if read != nil && !rooms.HasChanges(r.id) {
		return m.apply(ctx, read.record)
	}
	var records map[string]roomcopy.Record
	err := refuseOutage(rooms.MergeFirst(ctx, r.id))
	if err == nil {
		err = r.svc.access.findDatabase().View(ctx, func(tx *store.Tx) (err error) {
			records, err = readRecords(tx, []string{r.id})
			return err
		})
	}
	if errors.Is(err, ErrDatabaseUnavailable) {
		r.admission.sweeper.sweep(ctx, roomgate.NoOperation) // the policy may have taken up a merge just before
		return nil
	} else if err != nil {
		return err
	}
	return m.apply(ctx, records[r.id])
}

// apply takes up the merges in the room's stored record, and disconnects those whom the result excludes.
func (m *roomMerge) apply(ctx context.Context, stored roomcopy.Record) error {
	r, a, policy := m.room, &m.room.admission, getRecordDoor(stored)
	theirs := policy.parseRemovals()
	r.mu.Lock()
	ready := a.loaded && r.encryption.group != nil && !r.departed.Load()
	if ready && len(a.removals.ListMissingSides(theirs, time.Now())) > 0 {
		m.adopt(policy)
		a.removals.saveLater()
	}
	found := m.found
	due := ready && found != m.enforced
	if due {
		a.access.prevail(stored.LastEpoch)
	}
	r.mu.Unlock()
	if !due {
		return nil
	}
	a.sweeper.sweep(ctx, roomgate.NoOperation)
	a.guard.applyOrigin(getRecordOrigin(stored))
	a.access.applyReset(ctx, stored.Links)
	if refusal := m.mergeEncryption(ctx, getRecordPolicy(stored)); refusal != nil {
		return refusal
	}
	r.output.requestCheckpoint()
	r.mu.Lock()
	defer r.mu.Unlock()
	m.enforced = max(m.enforced, found)
	if a.access.meeting.prevails && a.access.meeting.phase == meetingLeft { // the other side's participants are about to come
		a.access.enterPhase(meetingInterrupted, outageGrace)
	}
	return nil
}

// mergeEncryption applies the stronger of the meeting's and the stored policy, and ends whatever that forbids.
func (m *roomMerge) mergeEncryption(ctx context.Context, stored EncryptionPolicy) *wire.Error {
	r, e := m.room, &m.room.encryption
	if own := e.policy(); stored.Level == "" || own == stored {
		return nil
	} else if own.rank() > stored.rank() {
		return e.setPolicy(ctx, roomgate.NoOperation, own)
	}
	var excluded []*Session
	r.mu.Lock()
	required := stored.Level == wire.EncryptionRequired
	for participant, sess := range r.members {
		isLink := sess.broadcast != nil && sess.broadcast.isEncrypted()
		if required && e.capable[string(participant)] == nil && !isLink || stored.ZeroTrust && (isLink || sess.principal.telephone.is) {
			excluded = append(excluded, sess)
		}
	}
	records := required && r.recording.Active && e.connector == nil || stored.ZeroTrust && e.connector != nil
	r.mu.Unlock()
	for _, sess := range excluded {
		sess.endForVerdict(voidAdmission)
	}
	if records {
		_ = r.svc.stopRecording(ctx, roomgate.NoOperation, r.id, "") // if it goes on, the policy cannot rise
	}
	refusal := e.raisePolicy(ctx, roomgate.NoOperation, stored)
	if refusal != nil && refusal.Code == wire.Conflict { // the recording has yet to report its end
		return refuseMoved()
	}
	return refusal
}

var mergeFields = []checkpointField{
	declareRoomField("cut-off", asCutOff, func(r *room) *roomMerge { return &r.admission.merge }),
	deriveOnRestore(func(r *room) {
		if len(r.admission.removals.ListSides()) > 0 { // the checkpoint may have caught a merge halfway
			r.admission.merge.found = 1
		}
	}),
}
