package signaling

import (
	"context"
	"crypto/subtle"
	"log/slog"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/hostpin"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// roomPIN is the host PIN of one room, on any node. It ends with the host token that created it.
type roomPIN struct {
	tokens roomTokens
	db     *roomStore
	signer *token.Signer
}

func openRoomPIN(ctx context.Context, s *Service, room string) (roomPIN, error) {
	db := s.access.findDatabase()
	if s.telephony == nil || db == nil {
		return roomPIN{}, refuse(wire.Forbidden, "this server has no host PINs", "")
	}
	room, err := s.cfg.Rooms.Lookup(ctx, room)
	return roomPIN{roomTokens{s, room}, db, s.cfg.Tokens.Signer}, err
}

// ManageHostPIN describes, creates or deletes the PIN with which a host of a room identifies itself on
// a telephone.
func ManageHostPIN(ctx context.Context, s *Service, caller Caller, room string, q wire.HostPINRequest) (reply wire.HostPINReply, err error) {
	p, err := openRoomPIN(ctx, s, room)
	if err == nil {
		reply, err = p.handleRequest(ctx, caller, q)
	}
	if err != nil {
		return wire.HostPINReply{}, s.public(err, "manage the host PIN")
	}
	return reply, nil
}

// VerifyHostPIN returns the proof for a room's PIN. A wrong PIN is a wire.Unauthorized error, and any PIN
// is a wire.RateLimited one after too many wrong ones.
func VerifyHostPIN(ctx context.Context, s *Service, room, pin string) (proof string, err error) {
	p, err := openRoomPIN(ctx, s, room)
	if err != nil {
		return "", err
	}
	var record hostpin.Record
	var verdict hostpin.Verdict
	if err := p.db.Update(ctx, func(tx *store.Tx) (err error) {
		record, verdict, err = hostpin.Verify(tx, p.signer, p.tokens.room, pin, time.Now())
		return err
	}); err != nil {
		return "", err
	}
	if verdict == hostpin.Limited {
		return "", refuse(wire.RateLimited, "too many wrong host PINs for the room", "wait, or create a new PIN")
	}
	if record, err = p.dropIfEnded(ctx, record); err == nil && record.Proof == "" {
		err = refuse(wire.Unauthorized, "the host PIN is wrong", "")
	}
	return record.Proof, err
}

func (p roomPIN) handleRequest(ctx context.Context, caller Caller, q wire.HostPINRequest) (reply wire.HostPINReply, err error) {
	s, room := p.tokens.svc, p.tokens.room
	access, err := s.access.loadCurrent(ctx, room)
	if err != nil {
		return reply, err
	}
	host, err := p.tokens.verifyHost(ctx, q.HostToken, access.links)
	action := "delete-host-pin"
	switch {
	case err != nil:
	case q.Create && q.Delete:
		err = refuse(wire.BadRequest, "the fields create and delete exclude each other", "")
	case q.Create:
		action, reply.ExpiresAt = "create-host-pin", host.Expires.UnixMilli()
		reply.PIN, err = p.createPIN(ctx, caller, host)
	case q.Delete:
		err = p.db.Update(ctx, func(tx *store.Tx) error { return hostpin.Delete(tx, room) })
	default:
		record, err := p.loadRecord(ctx)
		if record.Proof != "" {
			reply.ExpiresAt = record.ExpiresAt.UnixMilli()
		}
		return reply, err
	}
	if err == nil {
		s.lives.note(LifeEvent{Type: Moderated, Room: room, By: Person{Account: caller.GetAccountID()}, Why: action})
	}
	return reply, err
}

func (p roomPIN) createPIN(ctx context.Context, caller Caller, host token.Claims) (pin string, err error) {
	lineage := caller.Issuer.Lineage
	if lineage.Account != "" {
		lineage.Binding = grant.BindAccount
	}
	c, ok := credential.FromClaims(host).Inherit(lineage)
	if !ok {
		return "", errTooManyLineages
	}
	err = p.db.Update(ctx, func(tx *store.Tx) (err error) {
		pin, err = hostpin.Create(tx, p.signer, p.tokens.room, c, host.Expires)
		return err
	})
	return pin, err
}

// loadRecord returns the zero value unless the room has a valid PIN.
func (p roomPIN) loadRecord(ctx context.Context) (record hostpin.Record, err error) {
	if err := p.db.View(ctx, func(tx *store.Tx) (err error) {
		record, err = hostpin.Load(tx, p.tokens.room, time.Now())
		return err
	}); err != nil {
		return hostpin.Record{}, err
	}
	return p.dropIfEnded(ctx, record)
}

// dropIfEnded returns the zero value if the record's host token has ended.
func (p roomPIN) dropIfEnded(ctx context.Context, record hostpin.Record) (hostpin.Record, error) {
	s := p.tokens.svc
	access, err := s.access.loadCurrent(ctx, p.tokens.room)
	if err != nil || record.Credential.Links < access.links || record.Credential.FindEnd(ctx, s.cfg.Grants) != "" {
		return hostpin.Record{}, err
	}
	if owner, err := (ownerStore{s}).load(ctx, p.tokens.room, nil); err != nil || owner.excludesIssuer(record.Credential) {
		return hostpin.Record{}, err
	}
	if refusal, err := p.tokens.checkHostToken(ctx, record.Credential); err != nil || refusal != nil {
		return hostpin.Record{}, err
	}
	return record, nil
}

// telephoneCommand is one request of a caller who has entered the host PIN. The caller keeps the role
// of a participant, so it has no other authority than these commands.
type telephoneCommand struct {
	*wire.TelephoneCommand
	caller *Session
}

func (c telephoneCommand) execute(ctx context.Context, op *roomgate.Operation) (wire.Reply, *wire.Error) {
	refusal := c.authorizeCaller(ctx, op)
	if refusal != nil {
		return nil, refusal
	}
	r := c.caller.room
	r.mu.Lock()
	locked := r.admission.policy.Locked
	// A PIN crosses the telephone network, so it must not lead anyone to an encrypted meeting's keys.
	mayOpen := r.encryption.group.Policy().Level == wire.EncryptionOff
	r.mu.Unlock()
	switch {
	case c.Command == "mute-all":
		refusal = c.muteOthers(ctx, op)
	case c.Command == "toggle-lock" && (!locked || mayOpen):
		locked = !locked
		refusal = c.setLock(ctx, op, locked)
	case c.Command == "admit-all" && mayOpen:
		if _, refusal = r.lobby.resolveKnocks(ctx, op, nil, wire.LobbyAdmitted, decider{host: string(c.caller.participant)}); refusal == nil {
			c.caller.moderated("admit", nil)
		}
	case c.Command == "toggle-lock" || c.Command == "admit-all":
		refusal = refuse(wire.Forbidden, "a telephone cannot let anyone into a meeting with end-to-end encryption", "")
	default:
		refusal = refuse(wire.BadRequest, "field command: want mute-all, toggle-lock or admit-all", "")
	}
	if refusal != nil {
		return nil, refusal
	}
	r.log.Info("signaling: telephone command executed", slog.String("room", r.id), slog.String("by", string(c.caller.participant)), slog.String("command", c.Command))
	return &wire.TelephoneCommandOK{Locked: locked}, nil
}

// authorizeCaller reads the PIN's record each time, so that its end also ends a caller's authority.
func (c telephoneCommand) authorizeCaller(ctx context.Context, op *roomgate.Operation) *wire.Error {
	if p := c.caller.currentPrincipal(); !p.telephone.is || p.isStreaming() {
		return refuse(wire.Forbidden, "only a telephone can send this request", "")
	}
	if refusal := c.caller.limitRoomEvents(); refusal != nil {
		return refusal
	}
	var record hostpin.Record
	if err := op.CallOutside(ctx, func() error {
		p, err := openRoomPIN(ctx, c.caller.svc, c.caller.room.id)
		if err == nil {
			record, err = p.loadRecord(ctx)
		}
		return err
	}); err != nil {
		return c.caller.svc.public(err, "read the host PIN")
	}
	if record.Proof == "" || subtle.ConstantTimeCompare([]byte(record.Proof), []byte(c.Proof)) != 1 {
		return refuse(wire.Forbidden, "the caller has not entered the room's current host PIN", "")
	}
	return nil
}

func (c telephoneCommand) muteOthers(ctx context.Context, op *roomgate.Operation) *wire.Error {
	_, refusal := moderation{&wire.Moderate{Action: wire.ActionMute}, c.caller.room, c.caller}.applyToTargets(ctx, op)
	return refusal
}

func (c telephoneCommand) setLock(ctx context.Context, op *roomgate.Operation, locked bool) *wire.Error {
	r := c.caller.room
	if refusal := r.admission.updatePolicy(ctx, op, func(d *Door) { r.admission.setLock(d, locked) }); refusal != nil {
		return refusal
	}
	r.mu.Lock()
	r.admission.announcePolicy(string(c.caller.participant))
	r.mu.Unlock()
	c.caller.moderated("door", nil)
	return nil
}
