package identity

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/store"
)

var pageGroupsOfUser = Domain.Query(`SELECT id, name FROM id_group
	WHERE id IN (SELECT group_id FROM id_group_member WHERE account = ?) AND name > ? ORDER BY name LIMIT ?`)

// registerUserGroups serves the groups of one account.
func (d directory) registerUserGroups(api huma.API) {
	s, read := d.service, needs{level: administers, right: policy.SeeAccounts}
	huma.Register(api, operation("list-user-groups", http.MethodGet, "/v1/users/{user}/groups", "List the groups of an account, ordered by name", read, 200, 400, 404),
		func(ctx context.Context, in *struct {
			User  string `path:"user" pattern:"^[a-z0-9_]{1,64}$"`
			After string `query:"after" maxLength:"256" doc:"Name of the last group on the previous page."`
			Limit int    `query:"limit" minimum:"1" maximum:"200" default:"100"`
		},
		) (*body[wire.UserGroups], error) {
			if !isStorable(in.After) {
				return nil, problem.New(http.StatusBadRequest, "after must be UTF-8 text", "")
			}
			var found []wire.Named
			err := s.cfg.Store.View(ctx, func(tx *store.Tx) error {
				a, err := s.target(tx, who(ctx), in.User)
				if err != nil {
					return err
				}
				found, err = store.All(tx, pageGroupsOfUser, []any{a.id, in.After, in.Limit}, func(row store.Row) (g wire.Named, err error) {
					err = row.Scan(&g.ID, &g.Name)
					return g, err
				})
				return err
			})
			return give(wire.UserGroups{Groups: append([]wire.Named{}, found...)}, s.answer(ctx, err))
		})
}
