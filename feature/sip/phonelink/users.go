package phonelink

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"

	"github.com/sotto-edge/sotto/internal/net/rpc"
)

const (
	usersPath = Pattern + "users"
	// usersPerRequest keeps a request and its response below maxMessageBytes.
	usersPerRequest = 500
)

// UserStates holds issuer.AccountState values by user ID.
type UserStates map[string]string

// CheckUsers returns the states that differ from the known ones, as far as the appliance can tell.
// For an empty known state, the appliance asks the identity service instead of its status list. The
// error is errors.ErrUnsupported if the appliance has no identity service.
func (l *Link) CheckUsers(ctx context.Context, known UserStates) (UserStates, error) {
	changed := UserStates{}
	for users := range slices.Chunk(slices.Collect(maps.Keys(known)), usersPerRequest) {
		request, response := UserStates{}, UserStates{}
		for _, user := range users {
			request[user] = known[user]
		}
		err := l.post(ctx, usersPath, request, &response)
		if status, ok := errors.AsType[*rpc.StatusError](err); ok && status.Status == http.StatusNotFound {
			err = errors.ErrUnsupported
		}
		if err != nil {
			return changed, err
		}
		maps.Copy(changed, response)
	}
	return changed, nil
}

// ServeUsers answers Link.CheckUsers. Call it before the first request.
func (h *Hub) ServeUsers(check func(context.Context, UserStates) (UserStates, error)) {
	h.mux.Handle("POST "+usersPath, rpc.NewHandler(newServer(), check))
}
