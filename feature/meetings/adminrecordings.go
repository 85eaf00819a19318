package meetings

import (
	"context"
	"errors"
	"fmt"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// Recording implements admin.Recordings.
func (a *Admin) Recording(ctx context.Context, room string) (admin.Recording, error) {
	canonical, err := a.rooms.Lookup(ctx, room)
	if err != nil {
		return admin.Recording{}, adminError(err)
	}
	r, err := a.node.Conference(canonical).Recording(ctx)
	if errors.Is(err, sfu.ErrNotFound) || errors.Is(err, sfu.ErrNotRecording) {
		return admin.Recording{}, admin.ErrNotFound
	}
	if err != nil {
		return admin.Recording{}, err
	}
	return admin.Recording{ID: r.ID, Started: r.StartedAt.UTC(), By: r.By, Tracks: r.Tracks, Bytes: r.Bytes, Lost: r.Lost}, nil
}

// StartRecording implements admin.Recordings.
func (a *Admin) StartRecording(ctx context.Context, room string) (admin.Recording, error) {
	canonical, err := a.rooms.Lookup(ctx, room)
	if err != nil {
		return admin.Recording{}, adminError(err)
	}
	err = a.service.StartRecording(ctx, canonical)
	var refusal *wire.Error
	switch {
	case err == nil:
	case !errors.As(err, &refusal):
		return admin.Recording{}, err
	case refusal.Code == wire.Conflict: // already recording
	case refusal.Code == wire.Forbidden || refusal.Code == wire.TooMany:
		return admin.Recording{}, fmt.Errorf("%w: %s", admin.ErrRefused, refusal.Message)
	default:
		return admin.Recording{}, adminError(err)
	}
	return a.Recording(ctx, canonical)
}

// StopRecording implements admin.Recordings.
func (a *Admin) StopRecording(ctx context.Context, room string) error {
	canonical, err := a.rooms.Lookup(ctx, room)
	if err != nil {
		return adminError(err)
	}
	err = a.service.StopRecording(ctx, canonical)
	if errors.Is(err, &wire.Error{Code: wire.Conflict}) { // not recording
		return admin.ErrNotFound
	}
	return adminError(err)
}
