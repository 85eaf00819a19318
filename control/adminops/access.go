package adminops

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/adminaccess"
)

// Installation tells the console which pages apply.
type Installation struct {
	URL            string   `json:"url" doc:"Base URL of meeting links."`
	Version        string   `json:"version"`
	Program        string   `json:"program" required:"false" doc:"sotto, or sotto-edge, which has fewer features."`
	Node           string   `json:"node"`
	IdentityDomain string   `json:"identityDomain" doc:"Empty if there are no accounts."`
	Features       []string `json:"features" nullable:"false" enum:"accounts,kms,messaging,turn,recording,cluster,backups,sip,content,inbound,streaming,captions"`
}

// AdminSession describes the caller and the installation.
type AdminSession struct {
	adminaccess.Principal
	Installation
}

// RoleList is the response of list-roles.
type RoleList struct {
	Roles []adminaccess.Role `json:"roles" nullable:"false"`
}

// AdminTokenList is the response of list-admin-tokens.
type AdminTokenList struct {
	Tokens []adminaccess.Token `json:"tokens" nullable:"false"`
}

// AdminTokenRequest is the body of create-admin-token.
type AdminTokenRequest struct {
	Name            string   `json:"name" pattern:"^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$" patternDescription:"up to 64 letters, digits, dots, hyphens and underscores"`
	Roles           []string `json:"roles" nullable:"false" minItems:"1" maxItems:"16"`
	LifetimeSeconds int64    `json:"lifetimeSeconds,omitempty" minimum:"1" maximum:"315360000" default:"7776000"`
}

// CreatedAdminToken is the response of create-admin-token.
type CreatedAdminToken struct {
	adminaccess.Token
	Secret string `json:"token" doc:"The bearer token. It cannot be read again."`
}

func (h handlers) registerAccess() {
	register(h, true, describe(adminaccess.Authenticated, "get-session", http.MethodGet, "/session", "Get the caller's permissions and the installation's features"),
		func(ctx context.Context, _ *noInput) (*body[AdminSession], error) {
			session := AdminSession{Principal: adminaccess.GetPrincipal(ctx)}
			if h.Installation != nil {
				session.Installation = h.Installation()
			}
			session.Features = copyList(session.Features)
			return &body[AdminSession]{session}, nil
		})
	register(h, true, describe(adminaccess.Authenticated, "list-roles", http.MethodGet, "/roles", "List the roles and their permissions"),
		func(context.Context, *noInput) (*body[RoleList], error) {
			return &body[RoleList]{RoleList{adminaccess.ListRoles()}}, nil
		})

	hasTokens := h.Tokens != nil
	register(h, hasTokens, describe(adminaccess.TokensRead, "list-admin-tokens", http.MethodGet, "/admin-tokens", "List the named admin tokens"),
		func(ctx context.Context, _ *noInput) (*body[AdminTokenList], error) {
			list, err := h.Tokens.List(ctx)
			return &body[AdminTokenList]{AdminTokenList{copyList(list)}}, err
		})
	create := describe(adminaccess.TokensCreate, "create-admin-token", http.MethodPost, "/admin-tokens", "Create a named admin token")
	create.DefaultStatus = http.StatusCreated
	register(h, hasTokens, create, func(ctx context.Context, in *body[AdminTokenRequest]) (*body[CreatedAdminToken], error) {
		adminaccess.SetObject(ctx, in.Body.Name+" "+strings.Join(in.Body.Roles, ","))
		token, secret, err := h.Tokens.Create(ctx, adminaccess.GetPrincipal(ctx), in.Body.Name, in.Body.Roles, time.Duration(in.Body.LifetimeSeconds)*time.Second)
		return &body[CreatedAdminToken]{CreatedAdminToken{token, secret}}, err
	})
	register(h, hasTokens, describe(adminaccess.TokensRevoke, "revoke-admin-token", http.MethodDelete, "/admin-tokens/{name}", "Revoke a named admin token"),
		func(ctx context.Context, in *struct {
			Name string `path:"name" pattern:"^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$"`
		},
		) (*struct{}, error) {
			return nil, h.Tokens.Revoke(ctx, in.Name)
		})
}
