package admin

import (
	"context"
	"net/http"
	"strings"

	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/feature/messaging/retention"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// InSpace is the input of an operation on a space.
type InSpace struct {
	Space string `path:"space" pattern:"^[0-9a-f-]{36}$"`
}

type spacesQuery struct {
	InOrganization
	After   string `query:"after" pattern:"^[0-9a-f-]{0,36}$" doc:"ID of the last space on the previous page."`
	Members string `query:"members" maxLength:"2000" doc:"Accounts, separated by commas, that must all be members."`
	Limit   int    `query:"limit" minimum:"1" maximum:"200" default:"50"`
}

type inMember struct {
	InSpace
	Account string `path:"account" maxLength:"320" pattern:"^[A-Za-z0-9_.:-]+@[a-z0-9.-]+$" doc:"USER@DOMAIN, with the opaque user ID."`
}

type spaceWithRoster struct {
	InSpace
	Body spaces.Roster
}

// RegisterSpaces adds the administration of spaces.
func RegisterSpaces(a *API, service spaces.Administration) {
	read, write := adminaccess.MessagingRead, adminaccess.MessagingWrite
	Register(a, read, "list-spaces", http.MethodGet, "/spaces", "List the spaces of an organization",
		func(ctx context.Context, in *spacesQuery) (*Body[spaces.Summaries], error) {
			members := strings.Fields(strings.ReplaceAll(in.Members, ",", " "))
			domain, err := a.ResolveOrganization(in.InOrganization)
			if err == nil {
				err = a.cfg.CheckAccounts(ctx, members)
			}
			if err != nil {
				return nil, err
			}
			page, err := service.List(ctx, domain, in.After, members, in.Limit)
			if err == nil {
				err = a.cfg.Database.View(ctx, func(tx *store.Tx) error { return attachRetention(tx, domain, page.Spaces) })
			}
			return &Body[spaces.Summaries]{page}, err
		})
	Register(a, read, "list-space-members", http.MethodGet, "/spaces/{space}/members", "List the members of a space",
		func(ctx context.Context, in *InSpace) (*Body[spaces.Details], error) {
			details, err := service.ListMembers(ctx, in.Space)
			return &Body[spaces.Details]{details}, err
		})
	Register(a, write, "archive-space", http.MethodPut, "/spaces/{space}/archive", "Make a space read-only",
		func(ctx context.Context, in *InSpace) (*struct{}, error) {
			return nil, service.SetArchived(ctx, in.Space, true)
		})
	Register(a, write, "unarchive-space", http.MethodDelete, "/spaces/{space}/archive", "Make an archived space writable",
		func(ctx context.Context, in *InSpace) (*struct{}, error) {
			return nil, service.SetArchived(ctx, in.Space, false)
		})
	Register(a, write, "appoint-moderator", http.MethodPut, "/spaces/{space}/moderators/{account}", "Make a member a moderator, after the KMS command appoint-moderator",
		func(ctx context.Context, in *inMember) (*struct{}, error) {
			return nil, service.AppointModerator(ctx, in.Space, in.Account)
		})
	Register(a, write, "repair-space", http.MethodPost, "/spaces/{space}/repair", "Align the members of a group with the output of the KMS command list-members",
		func(ctx context.Context, in *spaceWithRoster) (*Body[spaces.Repair], error) {
			result, err := service.Repair(ctx, in.Space, in.Body)
			return &Body[spaces.Repair]{result}, err
		})
}

// HoldStatus tells an administrator that an account is held, but not in which matter.
type HoldStatus struct {
	Held bool `json:"held"`
}

// RegisterHoldStatus adds the check that precedes the removal of an account.
func RegisterHoldStatus(a *API) {
	Register(a, adminaccess.MessagingWrite, "get-account-hold", http.MethodGet, "/accounts/{account}/hold", "Report whether an account is under a legal hold",
		func(ctx context.Context, in *struct {
			Account string `path:"account" maxLength:"320" pattern:"^[ub]_[a-z0-9]+(@[a-z0-9.-]+)?$" doc:"The user ID, with or without @DOMAIN."`
		},
		) (*Body[HoldStatus], error) {
			user, _, _ := strings.Cut(in.Account, "@")
			out := &Body[HoldStatus]{}
			return out, a.cfg.Database.View(ctx, func(tx *store.Tx) (err error) {
				out.Body.Held, err = retention.IsUserHeld(tx, user)
				return err
			})
		})
}
