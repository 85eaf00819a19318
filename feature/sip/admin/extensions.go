package admin

import (
	"context"
	"net/http"

	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/feature/sip/store"
)

// ExtensionList lists the extensions of users.
type ExtensionList struct {
	Extensions []store.Extension `json:"extensions" nullable:"false"`
}

func (h handlers) registerExtensions() {
	collection[store.Extension, ExtensionList]{
		noun: "extension", put: h.putExtension,
		remove: func(ctx context.Context, name string) error {
			return store.Extension{Extension: name}.Delete(ctx, h.Store)
		},
		all:    func(s *store.Snapshot) []store.Extension { return s.Extensions },
		name:   func(e *store.Extension) *string { return &e.Extension },
		redact: func(*store.Extension) {},
		wrap:   func(all []store.Extension) ExtensionList { return ExtensionList{all} },
	}.registerOperations(h)

	get := func(ctx context.Context, _ *struct{}) (*body[store.Calling], error) {
		settings, err := h.readSettings(ctx)
		return &body[store.Calling]{settings.Calling}, err
	}
	put := func(ctx context.Context, in *body[store.Calling]) (*body[store.Calling], error) {
		if err := in.Body.Save(ctx, h.Store); err != nil {
			return nil, err
		}
		return get(ctx, nil)
	}
	register(h, adminaccess.SIPRead, "get-sip-calling", http.MethodGet, "/calling", "Get the rules for calls between people and emergency calls", get)
	register(h, adminaccess.SIPWrite, "put-sip-calling", http.MethodPut, "/calling", "Replace the rules for calls between people and emergency calls", put)
}

// putExtension lets an extension pass only to a user that the identity service confirms as active.
func (h handlers) putExtension(ctx context.Context, e store.Extension) error {
	settings, err := h.readSettings(ctx)
	if err != nil {
		return err
	}
	e.UserState = ""
	if stored, _ := settings.FindExtension("", e.Extension); e.User != stored.User {
		if err := h.checkActive(ctx, e.User); err != nil {
			return err
		}
		e.UserState = store.UserActive
	}
	return e.Save(ctx, h.Store)
}
