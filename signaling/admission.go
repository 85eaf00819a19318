package signaling

import (
	"context"
	"log/slog"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/id"
	"github.com/sotto-edge/sotto/internal/signaling/credential"
	"github.com/sotto-edge/sotto/internal/token"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// Door is the admission policy of a room. A Directory stores it for the lifetime of the room, also
// between meetings.
type Door struct {
	wire.Door
	Barred []string // revoked rejoin tokens, by token id or holder id
}

// maxBarred limits Door.Barred.
const maxBarred = 500

// endedPrefix marks the holders in Door.Barred that were revoked only because their meeting ended.
const endedPrefix = "ended:"

// appendBarred adds entries to Door.Barred. Beyond the limit it drops the oldest ones, those of ended
// meetings first, so that ending a large meeting does not let a removed participant back in.
func appendBarred(barred []string, entries ...string) []string {
	subjects, barred := splitBarred(append(barred, entries...))
	excess := len(barred) - maxBarred
	barred = slices.DeleteFunc(barred, func(entry string) bool {
		drop := excess > 0 && strings.HasPrefix(entry, endedPrefix)
		if drop {
			excess--
		}
		return drop
	})
	return append(subjects, barred[max(0, excess):]...)
}

func (d Door) bars(p Pass) bool {
	return slices.Contains(d.Barred, p.Holder) || slices.Contains(d.Barred, p.ID) || slices.Contains(d.Barred, endedPrefix+p.Holder)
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

// Passes issues and verifies rejoin tokens. Tokens implements it.
type Passes interface {
	// Pass verifies a token for the room and returns its claims.
	Pass(ctx context.Context, token, room string) (Pass, error)
	// IssuePass returns a token with the claims.
	IssuePass(ctx context.Context, p Pass) (string, error)
}

// NoPasses issues no rejoin tokens: a participant whose session has ended must knock again.
type NoPasses struct{}

// Pass rejects every token.
func (NoPasses) Pass(context.Context, string, string) (Pass, error) {
	return Pass{}, refuse(wire.Unauthorized, "the rejoin token is not valid on this server", "")
}

// IssuePass returns no token.
func (NoPasses) IssuePass(context.Context, Pass) (string, error) { return "", nil }

// roomAdmission enforces the admission policy of one room and writes changes through to the
// Directory.
type roomAdmission struct {
	room     *room
	updating chan struct{} // semaphore: one policy change at a time

	// Guarded by the room's lock.
	policy Door
	loaded bool
	guard  roomGuard
	access roomAccess
	owner  ownerRules
}

// open takes a reference to a room, like enter, and loads its admission and encryption policies. The
// latter is at least the minimum of the room's organization.
func (s *Service) open(ctx context.Context, id string) (*room, *wire.Error) {
	r, refusal := s.enter(ctx, id)
	if refusal != nil {
		return nil, refusal
	}
	if err := r.admission.loadPolicy(ctx); err != nil {
		s.exit(r)
		return nil, s.public(err, "load the admission policy")
	}
	if err := r.admission.guard.load(ctx); err != nil {
		s.exit(r)
		return nil, s.public(err, "load the admission policy")
	}
	if err := r.admission.access.load(ctx); err != nil {
		s.exit(r)
		return nil, s.public(err, "load the admission policy")
	}
	if refusal := r.admission.owner.refresh(ctx); refusal != nil {
		s.exit(r)
		return nil, refusal
	}
	if err := r.encryption.load(ctx); err != nil {
		s.exit(r)
		return nil, s.public(err, "load the encryption policy")
	}
	if refusal := (roomMinimum{room: r}).enforcePolicy(ctx); refusal != nil {
		s.exit(r)
		return nil, refusal
	}
	return r, nil
}

func (a *roomAdmission) loadPolicy(ctx context.Context) error {
	r := a.room
	r.mu.Lock()
	loaded := a.loaded
	r.mu.Unlock()
	if loaded {
		return nil
	}
	policy, err := r.svc.cfg.Directory.Door(ctx, r.id)
	if err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if !a.loaded { // a concurrent load may have won, and the policy may have changed since
		a.policy, a.loaded = policy, true
	}
	return nil
}

// applyRejoinToken gives the principal the claims of a new rejoin token. With a valid earlier token
// the principal keeps its holder id, role and lineages, and skips the lobby.
func (a *roomAdmission) applyRejoinToken(ctx context.Context, p *Principal, text string) {
	r := a.room
	r.mu.Lock()
	a.owner.limitRole(p)
	r.mu.Unlock()
	p.admitted = p.admitted || p.Role != wire.RoleParticipant // only a host grants other roles
	p.pass = Pass{Room: r.id, Role: p.Role, Holder: a.access.newHolder(), ID: id.New("v_")}
	if text == "" {
		return
	}
	old, err := r.svc.cfg.Passes.Pass(ctx, text, r.id)
	if err != nil {
		return // an expired token must not keep out a client that could join without one
	}
	earlier := credential.FromClaims(readClaims(r.svc.cfg.Passes, text, token.Pass))
	if earlier.FindEnd(ctx, r.svc.cfg.findGrants()) != "" {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if p.telephone.is && !p.isIngest() { // a gateway keeps its first rejoin token through a reset
		earlier.Links = a.access.links
	}
	if a.policy.bars(old) || a.access.isFromOtherSide(old) || a.access.findEnd(earlier) != "" || !a.owner.acceptsRejoin(p, old, earlier) {
		return
	}
	// A participant who stayed through a reset of the links may have only the earlier join token.
	// An application's token alone decides the role, and the key with which the session ends.
	if p.application == nil && (p.Role != wire.RoleHost || p.credential.Links < earlier.Links) {
		inherited, ok := p.credential.Inherit(earlier.Lineages[:]...)
		if !ok {
			return
		}
		inherited.Links = earlier.Links
		p.Role, p.pass.Role, p.credential = old.Role, old.Role, inherited
	}
	p.admitted, p.rejoined, p.pass.Holder = true, true, old.Holder
	if old.isInvited() {
		p.pass.ID = a.owner.markInvited(p.pass.ID, p.Account)
	}
}

// checkEntry returns the reason why a principal may not join, or nil. The room's lock is held.
func (a *roomAdmission) checkEntry(p Principal) *wire.Error {
	if p.findStreamKey() != "" && a.room.encryption.group.Policy().Level == wire.EncryptionOff {
		p.admitted = true // also through a connector, which needs no keys from a host here
	}
	switch {
	case a.room.departed.Load():
		return refuseMoved()
	case a.room.closed:
		return refuseEnding()
	case p.credential.Links < a.access.links && (!p.telephone.is || p.isIngest()): // a gateway's own token is no link
		return credential.Refuse(grant.LinksReset)
	case p.rejoined && (a.policy.bars(p.pass) || len(a.access.listSessions(p.Person())) > 0):
		return &wire.Error{Code: wire.Unavailable, Message: "the rejoin token was used or revoked during the join", Hint: "try again", RetryAfterMs: 250}
	case p.admitted && a.owner.findEnd(&p) != "":
		return credential.Refuse(grant.MembershipEnded)
	case a.policy.Locked && !p.admitted:
		return refuse(wire.RoomLocked, "the room is locked", "ask a host to unlock it")
	}
	if refusal := a.policy.checkRemoval(p.application); refusal != nil { // removed during the join
		return refusal
	}
	if p.isStreaming() {
		if refusal := p.checkStreaming(a.room); refusal != nil {
			return refusal
		}
	} else if p.telephone.is {
		if refusal := checkTelephone(a.room, p.telephone); refusal != nil {
			return refusal
		}
	}
	if a.policy.Lobby && !p.admitted && !a.getColleagueRules().admits(p.Account, p.Domain) {
		return refuse(wire.InLobby, "a host must admit you", "send knock and wait")
	}
	return nil
}

// updatePolicy stores a change in the Directory and then applies it.
func (a *roomAdmission) updatePolicy(ctx context.Context, change func(*Door)) *wire.Error {
	r := a.room
	if err := acquire(ctx, a.updating); err != nil {
		return r.svc.public(err, "change the admission policy")
	}
	defer func() { <-a.updating }()
	r.mu.Lock()
	policy := Door{a.policy.Door, slices.Clone(a.policy.Barred)}
	r.mu.Unlock()
	change(&policy)
	if err := callOutside(ctx, func() error { return r.svc.cfg.Directory.SetDoor(ctx, r.id, policy) }); err != nil {
		return r.svc.public(err, "change the admission policy")
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	a.policy = policy
	a.owner.restrictPolicy()
	return nil
}

// revokeHolder revokes all rejoin tokens of the holders.
func (a *roomAdmission) revokeHolder(ctx context.Context, holders ...string) *wire.Error {
	return a.updatePolicy(ctx, func(d *Door) { d.Barred = appendBarred(d.Barred, holders...) })
}

// removeParticipant ends a session and revokes its rejoin tokens, so that the participant can
// return only as a newcomer.
func (a *roomAdmission) removeParticipant(ctx context.Context, target *Session, reason wire.RemovedReason) *wire.Error {
	p := target.currentPrincipal()
	refusal := a.revokeHolder(ctx, listRemovalEntries(p)...)
	a.room.mu.Lock()
	if refusal != nil { // without the database, the running meeting still remembers the removal
		a.policy.Barred = appendBarred(a.policy.Barred, listRemovalEntries(p)...)
	}
	sessions := a.access.listSessions(p.Person()) // the target may have rejoined meanwhile
	a.room.mu.Unlock()
	for _, target := range append(sessions, target) {
		target.end(ending{reason: wire.LeftRemoved, final: &wire.Removed{Reason: reason}, code: wire.CloseRemoved, text: "removed"})
	}
	return refusal
}

func (a *roomAdmission) setPolicy(ctx context.Context, sess *Session, q *wire.SetDoor) (wire.Reply, *wire.Error) {
	if refusal := sess.authorizeModeration(ctx); refusal != nil {
		return nil, refusal
	}
	if a.owner.hasSpace() {
		q.Door.Lobby = true
	}
	if refusal := a.updatePolicy(ctx, func(d *Door) { d.Door = mergePolicy(d.Door, q.Door) }); refusal != nil {
		return nil, refusal
	}
	r := a.room
	r.mu.Lock()
	r.sendToAll(everywhere, &wire.DoorChanged{Door: a.policy.Door, By: string(sess.participant)})
	r.mu.Unlock()
	sess.moderated("door", nil)
	r.log.Info("signaling: admission policy changed", slog.String("room", r.id), slog.Bool("lobby", q.Door.Lobby), slog.Bool("locked", q.Door.Locked))
	if !q.Door.Lobby && !q.Door.Locked {
		if _, refusal := r.lobby.resolveKnocks(ctx, nil, wire.LobbyAdmitted, decider{host: string(sess.participant)}); refusal != nil {
			return nil, refusal
		}
	}
	if refusal := a.admitColleagues(ctx, decider{host: string(sess.participant)}); refusal != nil {
		return nil, refusal
	}
	return &wire.SetDoorOK{}, nil
}
