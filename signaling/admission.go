package signaling

import (
	"context"
	"log/slog"
	"time"

	"github.com/sotto-edge/sotto/internal/format/causes"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/internal/removal"
	"github.com/sotto-edge/sotto/signaling/internal/rules"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// Door is the admission policy of a room. Rooms stores it for the lifetime of the room, also
// between meetings.
type Door struct {
	wire.Door
	Barred []string // the room's records of removals, as opaque entries without spaces
	Rules  rules.Set
}

// Pass is the claims of a rejoin token, which readmits a participant with the same role during
// one meeting. Every session gets a new one, and a holder has one session at a time.
type Pass struct {
	Room   string
	Role   wire.Role
	Holder string // the same for all consecutive sessions of one person in the room
	ID     string

	credential *credential.Credential // set only for IssuePass
}

// roomAdmission enforces the admission policy of one room and writes changes through to the
// database.
type roomAdmission struct {
	room     *room
	updating chan struct{} // semaphore: one policy change at a time

	// Guarded by the room's lock.
	policy      Door
	loaded      bool
	removals    roomRemovals
	rejoins     roomRejoins
	successions roomSuccessions
	sweeper     roomSweeper
	guard       roomGuard
	access      roomAccess
	owner       ownerRules
	merge       roomMerge

	wasScreening bool // at the last call of admitUnscreened
}

// open takes a reference to a room, like enter, and loads its admission and encryption policies. The
// latter is at least the minimum of the room's organization.
func (s *Service) open(ctx context.Context, id string) (*room, *wire.Error) {
	r, refusal := s.enter(ctx, id)
	if refusal != nil {
		return nil, refusal
	}
	read := s.readAhead(ctx, &r.admission.owner)
	if err := r.admission.loadPolicy(ctx, read); err != nil {
		s.exit(r)
		return nil, s.public(err, "load the admission policy")
	}
	if err := r.admission.guard.load(ctx, read); err != nil {
		s.exit(r)
		return nil, s.public(err, "load the admission policy")
	}
	if err := r.admission.access.load(ctx, read); err != nil {
		s.exit(r)
		return nil, s.public(err, "load the admission policy")
	}
	if refusal := r.admission.owner.refresh(ctx, read); refusal != nil {
		s.exit(r)
		return nil, refusal
	}
	if err := r.encryption.load(ctx, read); err != nil {
		s.exit(r)
		return nil, s.public(err, "load the encryption policy")
	}
	if err := r.admission.merge.refresh(ctx, read); err != nil {
		s.exit(r)
		return nil, s.public(err, "load the admission policy")
	}
	if refusal := (roomMinimum{room: r}).enforcePolicy(ctx); refusal != nil {
		s.exit(r)
		return nil, refusal
	}
	return r, nil
}

func (a *roomAdmission) loadPolicy(ctx context.Context, read *roomRead) error {
	r := a.room
	r.mu.Lock()
	loaded := a.loaded
	r.mu.Unlock()
	if loaded {
		return nil
	}
	policy, err := r.svc.cfg.Rooms.loadDoor(ctx, r.id, read)
	if err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if !a.loaded { // a concurrent load may have won, and the policy may have changed since
		a.loaded = true
		a.applyPolicy(policy)
	}
	return nil
}

// applyPolicy puts a policy in force. The room's lock is held.
func (a *roomAdmission) applyPolicy(policy Door) {
	a.policy, a.removals.List = policy, policy.parseRemovals()
	a.owner.restrictPolicy()
}

// describePolicy returns the policy as clients see it. The room's lock is held.
func (a *roomAdmission) describePolicy() wire.Door {
	policy := a.policy.Door
	policy.AfterRemoval = a.getRestrictions().screensNewcomers()
	policy.AfterStage = a.removals.ScreensAfterStage()
	if a.hidesHistory() {
		policy.History = wire.HistoryHidden
	}
	policy.LockedEarlier = policy.Locked && !a.getRestrictions().includesLock()
	return policy
}

// hidesHistory reports whether those who join get no earlier chat. That is so for the rest of a meeting that has
// had a guest on its stage, who could also knock under another name. The room's lock is held.
func (a *roomAdmission) hidesHistory() bool {
	return a.policy.History == wire.HistoryHidden || a.getRestrictions().includes(removal.HiddenHistory)
}

// announcePolicy tells the participants of a change. The room's lock is held.
func (a *roomAdmission) announcePolicy(by string) {
	a.room.sendToAll(everywhere, &wire.DoorChanged{Door: a.describePolicy(), By: by})
	a.room.broadcast.followPolicy()
}

// isOpen reports whether the link alone admits. The room's lock is held.
func (a *roomAdmission) isOpen() bool {
	policy := a.describePolicy()
	return !policy.Lobby && !policy.Locked && !policy.AfterRemoval && !policy.AfterStage
}

// updatePolicy stores a change in the database and then applies it. change may be called more than once.
func (a *roomAdmission) updatePolicy(ctx context.Context, op *roomgate.Operation, change func(*Door)) *wire.Error {
	if err := a.writePolicy(ctx, op, change); err != nil {
		return a.room.svc.public(err, "change the admission policy")
	}
	return nil
}

// writePolicy combines the meeting's policy with the stored one, which has the records of earlier owners and
// of other sites.
func (a *roomAdmission) writePolicy(ctx context.Context, op *roomgate.Operation, change func(*Door)) error {
	r := a.room
	if err := op.Acquire(ctx, a.updating); err != nil {
		return err
	}
	defer func() { <-a.updating }()
	var stored Door
	var requests int
	var written rules.Change
	if err := op.CallOutside(ctx, func() error {
		return r.svc.cfg.updateDoor(ctx, r.id, func(d *Door) {
			live := r.svc.room(r.id) == r
			r.mu.Lock()
			defer r.mu.Unlock()
			stored, requests, written = *d, a.removals.requested, r.rules.unstored
			policy, merged := a.merge.combine(stored)
			if !live && !merged && len(stored.parseRemovals().ListMissingSides(a.removals.List, time.Now())) == 0 {
				policy.Door = stored.Door // which a later meeting may have changed
				if r.departed.Load() {
					policy.Rules = stored.Rules // the next owner stores the changes
				}
			}
			change(&policy)
			*d = policy
		})
	}); err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	a.removals.stored = max(a.removals.stored, requests)
	hasStoredRules := r.rules.unstored == written
	a.merge.adopt(stored) // beside what the meeting has recorded meanwhile
	if hasStoredRules {
		r.rules.clearUnstored()
	}
	policy := a.policy
	change(&policy)
	a.applyPolicy(policy)
	return nil
}

// checkHistory refuses to show a history that the stage has hidden. It takes the room's lock.
func (a *roomAdmission) checkHistory(requested wire.ChatHistory) *wire.Error {
	a.room.mu.Lock()
	defer a.room.mu.Unlock()
	if requested == wire.HistoryShown && a.getRestrictions().includes(removal.HiddenHistory) {
		return refuse(wire.Conflict, "the chat history stays hidden, because a viewer has been on the stage of this meeting", "").WithCause(causes.StageHistory)
	}
	return nil
}

func (a *roomAdmission) setPolicy(ctx context.Context, op *roomgate.Operation, sess *Session, q *wire.SetDoor) (wire.Reply, *wire.Error) {
	if refusal := sess.authorizeModeration(ctx, op); refusal != nil {
		return nil, refusal
	}
	if a.owner.hasSpace() {
		q.Door.Lobby = true
	}
	if refusal := a.checkHistory(q.Door.History); refusal != nil {
		return nil, refusal
	}
	if refusal := a.updatePolicy(ctx, op, func(d *Door) {
		requested := q.Door
		if q.KeepLobby {
			requested.Lobby = d.Lobby
		}
		if q.KeepLock {
			requested.Locked = d.Locked
		}
		a.setLock(d, requested.Locked)
		if q.ReopenAfterStage {
			d.changeRemovals(func(list *removal.List) { list.ReplaceRestriction(removal.AfterStage, removal.Lifted, time.Now()) })
		}
		if d.Door = mergePolicy(d.Door, requested); q.Reopen {
			d.changeRemovals(func(list *removal.List) {
				list.Restrict(removal.Newcomers, removal.Restriction{Epoch: removal.Lifted, AtMs: list.GetNextTime("", time.Now())})
			})
		}
	}); refusal != nil {
		return nil, refusal
	}
	r := a.room
	r.mu.Lock()
	a.announcePolicy(string(sess.participant))
	open, policy := a.isOpen(), a.policy
	r.mu.Unlock()
	sess.moderated("door", nil)
	r.log.Info("signaling: admission policy changed", slog.String("room", r.id), slog.Bool("lobby", policy.Lobby), slog.Bool("locked", policy.Locked))
	if open {
		if _, refusal := r.lobby.resolveKnocks(ctx, op, nil, wire.LobbyAdmitted, decider{host: string(sess.participant)}); refusal != nil {
			return nil, refusal
		}
	}
	if refusal := a.admitColleagues(ctx, op, decider{host: string(sess.participant)}); refusal != nil {
		return nil, refusal
	}
	return &wire.SetDoorOK{}, nil
}
