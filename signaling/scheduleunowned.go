package signaling

import (
	"context"
	"log/slog"
	"strings"

	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/wire"
)

var errNotCreator = refuse(wire.Forbidden, "only the creator of a room without an owner may cancel with a host token", "send the private host token, or sign in as the organizer")

// CancelAsCreator cancels a meeting that was scheduled without an account, of which the server has only the
// room. Other host tokens than the private one may have been passed on, so they cannot.
func (s *Schedule) CancelAsCreator(ctx context.Context, room, hostToken string) error {
	room, err := s.authorizeCreator(ctx, room, hostToken)
	if err == nil {
		err = s.store.cancel(ctx, room)
	}
	if err != nil {
		return s.svc.public(err, "cancel the meeting")
	}
	s.announceCancellation(ctx)
	s.svc.log.Info("signaling: meeting canceled by its creator", slog.String("room", room))
	return nil
}

// authorizeCreator returns the canonical room ID.
func (s *Schedule) authorizeCreator(ctx context.Context, room, hostToken string) (string, error) {
	room, err := s.store.rooms.Lookup(ctx, room)
	if err != nil {
		return "", err
	}
	if refusal := s.svc.cfg.checkApplication(ctx, room, ""); refusal != nil {
		return "", refusal
	}
	access, err := s.svc.access.loadCurrent(ctx, room)
	if err != nil {
		return "", err
	}
	host, err := roomTokens{s.svc, room}.verifyHost(ctx, hostToken, access.links)
	if err != nil {
		return "", err
	}
	owner, err := ownerStore{s.svc}.load(ctx, room, nil)
	if err == nil && (owner.account != "" || owner.space != "" || !strings.HasPrefix(host.ID, credential.PrivateHostPrefix)) {
		err = errNotCreator
	}
	return room, err
}
