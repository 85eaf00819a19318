package api

import (
	"context"
	"net/http"
)

// registerBookmarks adds the operations on favorites, hidden spaces and pins. Their paths are under
// collections that federation forwards.
func (s *Server) registerBookmarks() {
	service := s.cfg.Service
	const favorite, pin = "/spaces/{space}/settings/favorite", "/spaces/{space}/messages/{sequence}/pin"
	Register(s, Operation("add-favorite", http.MethodPut, favorite, "Add a space to your favorites"),
		func(ctx context.Context, actor string, in *InSpace) (*struct{}, error) {
			return nil, service.Spaces.SetFavorite(ctx, actor, in.Space, true)
		})
	Register(s, Operation("remove-favorite", http.MethodDelete, favorite, "Remove a space from your favorites"),
		func(ctx context.Context, actor string, in *InSpace) (*struct{}, error) {
			return nil, service.Spaces.SetFavorite(ctx, actor, in.Space, false)
		})
	const hidden = "/spaces/{space}/settings/hidden"
	Register(s, Operation("hide-space", http.MethodPut, hidden, "Hide a space from your list until its next message"),
		func(ctx context.Context, actor string, in *InSpace) (*struct{}, error) {
			return nil, service.Spaces.SetHidden(ctx, actor, in.Space, true)
		})
	Register(s, Operation("show-space", http.MethodDelete, hidden, "Show a hidden space in your list again"),
		func(ctx context.Context, actor string, in *InSpace) (*struct{}, error) {
			return nil, service.Spaces.SetHidden(ctx, actor, in.Space, false)
		})
	Register(s, Operation("pin-message", http.MethodPut, pin, "Pin a message"),
		func(ctx context.Context, actor string, in *InMessage) (*struct{}, error) {
			return nil, service.Messages.SetPinned(ctx, actor, in.Space, in.Sequence, true)
		})
	Register(s, Operation("unpin-message", http.MethodDelete, pin, "Unpin a message"),
		func(ctx context.Context, actor string, in *InMessage) (*struct{}, error) {
			return nil, service.Messages.SetPinned(ctx, actor, in.Space, in.Sequence, false)
		})
}
