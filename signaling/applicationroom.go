package signaling

import (
	"context"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// createWithOrigin returns an unused room ID that keeps the room safe if the database loses its origin,
// as in a restore: a room with an owner or with rules is then closed, and any other stays guarded. The caller
// stores the origin.
func (r *Rooms) createWithOrigin(ctx context.Context, o roomOrigin, hasRules bool) (string, error) {
	generate := r.ids.NewMarked
	switch {
	case o == roomOrigin{} && (!hasRules || r.db == nil):
		return r.Create(ctx)
	case !o.hasOwner() && !hasRules:
		generate = r.ids.NewGuarded
	}
	if room, ok := r.getCopy().Create(r.ids.NewMarked); ok {
		return room, nil
	}
	if err := r.checkCreation(); err != nil {
		return "", err
	}
	for {
		room := generate()
		if origin, err := r.loadStoredOrigin(ctx, room, nil); err != nil || origin == (roomOrigin{}) {
			if err == nil && o == (roomOrigin{}) { // which the caller does not store
				err = r.db.Update(ctx, func(tx *store.Tx) error { return writeOrigin(tx, room, o) })
			}
			return room, err
		}
	}
}

// checkOriginStored refuses a marked room that the database has lost, as in a restore, and one
// that a cut-off site has yet to store. It would otherwise admit everyone who has its link.
func (r *Rooms) checkOriginStored(ctx context.Context, room string, read *roomRead) error {
	if !r.ids.IsMarked(room) {
		return nil
	}
	stored, err := r.hasOrigin(ctx, room, read)
	if err == nil && !stored {
		return refuse(wire.RoomClosed, "the room is closed because the server has no record of its owner or its rules", "ask the organizer to create a new room")
	}
	return err
}

// resetAsApplication ends the room's host tokens, and returns one that derives from an API key of
// the room's application.
func resetAsApplication(ctx context.Context, s *Service, caller Caller, room string) (reply wire.ResetLinksReply, _ error) {
	a, err := AuthenticateApplication(ctx, s, caller.Bearer)
	if err == nil {
		room, err = a.lookUpRoom(ctx, room)
	}
	if err == nil {
		caller.Issuer = newKeyIssuer(a.key)
		reply.HostToken, err = roomTokens{s, room}.resetAsOwner(ctx, caller)
	}
	if err != nil {
		return reply, s.public(err, "reset the links")
	}
	return reply, nil
}
