package meetings

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// RoomEncryption implements admin.Encryption.
func (a *Admin) RoomEncryption(ctx context.Context, room string) (admin.RoomEncryption, error) {
	canonical, err := a.rooms.Lookup(ctx, room)
	if err != nil {
		return admin.RoomEncryption{}, adminError(err)
	}
	p, err := signaling.Encryption{Service: a.service}.Policy(ctx, canonical)
	if err != nil {
		return admin.RoomEncryption{}, adminError(err)
	}
	guarded, err := signaling.IsGuarded(ctx, a.service, canonical)
	return admin.RoomEncryption{Policy: p.String(), URL: a.url + "/m/" + canonical + p.LinkFragment(), Guarded: guarded}, adminError(err)
}

// SetRoomEncryption implements admin.Encryption.
func (a *Admin) SetRoomEncryption(ctx context.Context, room, policy string) (admin.RoomEncryption, error) {
	p, err := signaling.ParseEncryptionPolicy(policy)
	if err == nil {
		err = signaling.Encryption{Service: a.service}.SetPolicy(ctx, room, p)
	}
	var refusal *wire.Error
	if errors.As(err, &refusal) && (refusal.Code == wire.Forbidden || refusal.Code == wire.Conflict) {
		return admin.RoomEncryption{}, fmt.Errorf("%w: %s", admin.ErrRefused, refusal.Message)
	}
	if err != nil {
		return admin.RoomEncryption{}, adminError(err)
	}
	return a.RoomEncryption(ctx, room)
}

// OpenMeetingWithPolicy implements admin.Encryption.
func (a *Admin) OpenMeetingWithPolicy(ctx context.Context, caller grant.Caller, policy string) (admin.Meeting, error) {
	p, err := signaling.ParseEncryptionPolicy(policy)
	if err != nil {
		return admin.Meeting{}, err
	}
	return a.createRoom(ctx, caller, wire.MeetingRequest{Encryption: p.Level, ZeroTrust: p.ZeroTrust})
}

// OpenUnguardedMeeting implements the function of that name in admin.Config.
func (a *Admin) OpenUnguardedMeeting(ctx context.Context, caller grant.Caller, policy string) (_ admin.Meeting, err error) {
	var p signaling.EncryptionPolicy
	if policy != "" {
		if p, err = signaling.ParseEncryptionPolicy(policy); err != nil {
			return admin.Meeting{}, err
		}
	}
	return a.createRoom(ctx, caller, wire.MeetingRequest{Encryption: p.Level, ZeroTrust: p.ZeroTrust, Unguarded: true})
}

func toAdminEncryption(s wire.EncryptionState) admin.MeetingEncryption {
	// The state is empty while the room's policy is being loaded.
	p := signaling.EncryptionPolicy{Level: cmp.Or(s.Policy, wire.EncryptionPreferred), ZeroTrust: s.ZeroTrust}
	out := admin.MeetingEncryption{Policy: p.String(), EndToEnd: s.Policy != "" && len(s.Fallback) == 0}
	for _, c := range s.Fallback {
		out.Causes = append(out.Causes, admin.FallbackCause{Kind: string(c.Kind), Name: c.Name})
	}
	return out
}
