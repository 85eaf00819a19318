package admin

import (
	"context"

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

	document[store.Calling]{
		name: "calling", summary: "the rules for calls between people and emergency calls",
		read: func(s *store.Snapshot) store.Calling { return s.Calling },
		put: func(ctx context.Context, c store.Calling, checks ...store.Check) error {
			return c.Save(ctx, h.Store, checks...)
		},
	}.registerOperations(h)
}

// putExtension lets an extension pass only to a user that the identity service confirms as active.
func (h handlers) putExtension(ctx context.Context, e store.Extension, checks ...store.Check) error {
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
	return e.Save(ctx, h.Store, checks...)
}
