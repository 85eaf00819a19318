package calls

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/api"
)

type listInput struct {
	api.InSpace
	api.Paged
}

type startInput struct {
	api.InSpace
	Body wire.NewMessage
}

type changeInput struct {
	api.InMessage
	Body wire.CallChange
}

type chatInput struct {
	api.InMessage
	Body wire.ChatCopy
}

// Register adds the operations on calls to the API. They are closed to bots and OAuth clients.
func (s *Service) Register(server *api.Server) {
	const collection, item = "/spaces/{space}/calls", "/spaces/{space}/calls/{sequence}"
	registerForPeople(server, api.Operation("list-calls", http.MethodGet, "/calls", "List your latest calls in the spaces of this installation"),
		func(ctx context.Context, actor string, in *api.Paged) (wire.CallStates, error) {
			return s.List(ctx, actor, "", in.Limit)
		})
	registerForPeople(server, api.Operation("list-space-calls", http.MethodGet, collection, "List your latest calls in a space"),
		func(ctx context.Context, actor string, in *listInput) (wire.CallStates, error) {
			return s.List(ctx, actor, in.Space, in.Limit)
		})
	registerForPeople(server, api.Operation("start-call", http.MethodPost, collection, "Post a card and ring, or find the active call"),
		func(ctx context.Context, actor string, in *startInput) (wire.CallState, error) {
			return s.Start(ctx, actor, in.Space, in.Body)
		})
	registerForPeople(server, api.Operation("get-call", http.MethodGet, item, "Get the call of a card"),
		func(ctx context.Context, actor string, in *api.InMessage) (wire.CallState, error) {
			return s.Get(ctx, actor, in.Space, in.Sequence)
		})
	registerForPeople(server, api.Operation("change-call", http.MethodPatch, item, "Change your part in a call"),
		func(ctx context.Context, actor string, in *changeInput) (wire.CallState, error) {
			return s.Change(ctx, actor, in.Space, in.Sequence, in.Body)
		})
	registerForPeople(server, api.Operation("post-call-chat", http.MethodPost, item+"/chat", "Post a copy of a call's chat"),
		func(ctx context.Context, actor string, in *chatInput) (wire.Message, error) {
			return s.PostChat(ctx, actor, in.Space, in.Sequence, in.Body)
		})
}

func registerForPeople[I, O any](server *api.Server, op huma.Operation, handle func(context.Context, string, *I) (O, error)) {
	api.Register(server, op, func(ctx context.Context, actor string, in *I) (*api.Body[O], error) {
		if wire.IsBot(actor) {
			return nil, wire.Errorf(wire.CodeForbidden, "a bot cannot take part in calls")
		}
		return api.Reply(handle(ctx, actor, in))
	})
}
