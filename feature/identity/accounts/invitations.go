package accounts

import (
	"context"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/input"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

type (
	newInvitationIn struct {
		Organisation string `query:"organisation" maxLength:"253" doc:"Domain of the organisation. For operators; other users see their own organisation."`
		Key          string `header:"Idempotency-Key" maxLength:"64"`
		Body         wire.Invite
	}
	invitationIn struct {
		Invitation string `path:"invitation" maxLength:"64"`
	}
)

// Invitations serves the operations on invitations.
type Invitations struct {
	core  *core.Core
	codes *Codes
}

// NewInvitations returns the operations on invitations.
func NewInvitations(core *core.Core, codes *Codes) *Invitations {
	return &Invitations{core: core, codes: codes}
}

// Register adds the operations to the API.
func (s *Invitations) Register(api huma.API) {
	huma.Register(api, route.Describe("list-invitations", http.MethodGet, "/v1/invitations", "List pending invitations", route.Needs{Level: route.SignedInOrOperator, Right: policy.Accounts}, 200, 404),
		func(ctx context.Context, in *route.OrganisationQuery) (*route.Body[wire.Invitations], error) {
			list, err := s.list(ctx, core.CallerOf(ctx), in.Organisation)
			return route.Respond(wire.Invitations{Invitations: list}, err)
		})
	huma.Register(api, route.Describe("invite", http.MethodPost, "/v1/invitations", "Create an invitation", route.Needs{Level: route.SignedInOrOperator, Right: policy.Accounts, Secret: true}, 201, 400, 404, 409),
		func(ctx context.Context, in *newInvitationIn) (*route.Body[wire.Invitation], error) {
			return route.Respond(s.create(ctx, core.CallerOf(ctx), in.Organisation, in.Body.Email, in.Body.Roles, in.Key))
		})
	huma.Register(api, route.Describe("uninvite", http.MethodDelete, "/v1/invitations/{invitation}", "Revoke an invitation", route.Needs{Level: route.SignedInOrOperator, Right: policy.Accounts}, 204, 404),
		func(ctx context.Context, in *invitationIn) (*route.Empty, error) {
			return nil, s.revoke(ctx, core.CallerOf(ctx), in.Invitation)
		})
}

// create issues an invitation.
func (s *Invitations) create(ctx context.Context, c *core.Caller, organisation, to string, names []string, key string) (wire.Invitation, error) {
	organisation, err := c.ResolveScope(organisation)
	if err != nil {
		return wire.Invitation{}, err
	}
	email, domain, err := input.ParseEmail(to)
	if err != nil {
		return wire.Invitation{}, core.BadRequest(err)
	}
	if len(names) == 0 {
		names = []string{string(policy.Member)}
	}
	roles, err := policy.ParseRoles(names)
	if err != nil {
		return wire.Invitation{}, core.BadRequest(errors.New("roles: " + err.Error()))
	}
	made, err := core.UpdateOnce(ctx, s.core, c, key, []any{"invite", organisation, email, roles}, func(tx *store.Tx) (codeReference, error) {
		if err := c.Reauthorize(tx, policy.Accounts); err != nil {
			return codeReference{}, err
		}
		e := c.NewEntry("invitation.create", organisation, email)
		if role := c.Roles().MayGive(nil, roles); role != "" {
			return codeReference{}, core.Refuse(e, core.CauseRight+core.Cause(" give "+string(role)), core.Forbidden())
		}
		if o, err := core.FindOrganisationByMail(tx, domain); errors.Is(err, store.ErrNone) || err == nil && o.Domain != organisation {
			return codeReference{}, core.BadRequest(errors.New("email: " + domain + " is not a mail domain of the organization: add it first"))
		} else if err != nil {
			return codeReference{}, err
		}
		if _, err := core.FindAccountByEmail(tx, email); err == nil {
			return codeReference{}, problem.New(http.StatusConflict, "an account with this address already exists", "")
		} else if !errors.Is(err, store.ErrNone) {
			return codeReference{}, err
		}
		i, err := s.codes.Create(tx, c, Code{Kind: invitationCode, Organisation: organisation, Email: email, roles: roles}, InvitationLifetime)
		if err != nil {
			return codeReference{}, err
		}
		if roles.String() != string(policy.Member) {
			if err := s.core.Record(tx, c.NewEntry("invitation.roles", organisation, email+": "+roles.String())); err != nil {
				return codeReference{}, err
			}
		}
		return codeReference{i.ID}, s.core.Record(tx, e)
	})
	if err != nil {
		return wire.Invitation{}, s.core.ReportError(ctx, err)
	}
	row, err := s.codes.read(ctx, made.ID)
	if err != nil {
		return wire.Invitation{}, err
	}
	out := row.toInvitation()
	out.Code = s.codes.Format(invitationCode, row.ID)
	return out, nil
}

func (s *Invitations) list(ctx context.Context, c *core.Caller, organisation string) ([]wire.Invitation, error) {
	organisation, err := c.ResolveScope(organisation)
	if err != nil {
		return nil, err
	}
	var out []wire.Invitation
	err = s.core.View(ctx, func(tx *store.Tx) error {
		all, err := store.All(tx, codesOf, []any{organisation, invitationCode, store.Micros(s.core.Now())}, scanCode)
		out = make([]wire.Invitation, len(all))
		for i, r := range all {
			out[i] = r.toInvitation()
		}
		return err
	})
	return out, s.core.ReportError(ctx, err)
}

func (s *Invitations) revoke(ctx context.Context, c *core.Caller, invitation string) error {
	return s.core.ReportError(ctx, s.core.Update(ctx, func(tx *store.Tx) error {
		if err := c.Reauthorize(tx, policy.Accounts); err != nil {
			return err
		}
		r, err := core.QueryOne(tx, getCode, scanCode, invitation)
		if err == nil {
			_, err = c.ResolveScope(r.Organisation)
		}
		if errors.Is(err, store.ErrNone) || err == nil && r.Kind != invitationCode {
			return core.NotFound("invitation")
		} else if err != nil {
			return err
		}
		if _, err := tx.Exec(dropCode, r.ID); err != nil {
			return err
		}
		return s.core.Record(tx, c.NewEntry("invitation.delete", r.Organisation, r.Email))
	}))
}
