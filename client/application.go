package client

import (
	"context"

	"github.com/sotto-edge/sotto/client/backend"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// Application creates rooms and signs tokens. It converts to [backend.Application], which also manages
// meetings and needs no WebRTC stack.
type Application backend.Application

// CreateRoom calls [backend.Application.CreateRoom].
func (a Application) CreateRoom(ctx context.Context, q wire.MeetingRequest) (wire.Meeting, error) {
	return backend.Application(a).CreateRoom(ctx, q)
}

// SignToken calls [backend.Application.SignToken].
func (a Application) SignToken(room string, q wire.TokenRequest) (string, error) {
	return backend.Application(a).SignToken(room, q)
}
