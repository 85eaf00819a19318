// Package branding stores the logo of an organization, and serves it with the organization's name.
// The identity service calls [New], and the appliance [NewCache].
//
// A stored logo has been encoded here, so it has no metadata, no script and bounded dimensions.
package branding

import (
	"context"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/httpapi"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/input"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// Path serves a Branding without authentication.
const Path = "/v1/branding"

var (
	getBranding = core.Domain.Query(`SELECT o.name, l.image FROM id_organisation o LEFT JOIN id_logo l ON l.organisation = o.domain WHERE o.domain = ?`)
	putLogo     = core.Domain.Query(`INSERT INTO id_logo (organisation, image) VALUES (?, ?) ON CONFLICT (organisation) DO UPDATE SET image = excluded.image`)
	dropLogo    = core.Domain.Query(`DELETE FROM id_logo WHERE organisation = ?`)
)

// Branding is how an organization presents itself.
type Branding struct {
	Name string `json:"name,omitempty" doc:"Omitted while the organization's name is its domain."`
	Logo []byte `json:"logo,omitempty" doc:"A PNG image."`
}

// SelectEditable implements httpapi.Editable. The name belongs to the organization's version.
func (b Branding) SelectEditable() any { return b.Logo }

type (
	logo struct {
		Image []byte `json:"image" doc:"A PNG or JPEG image of at most 512 by 256 pixels."`
	}
	logoIn struct {
		httpapi.Precondition
		route.OrganisationQuery
		Body logo
	}
	removeLogoIn struct {
		httpapi.Precondition
		route.OrganisationQuery
	}
	brandingIn struct {
		Domain string `query:"domain" required:"true" maxLength:"253" doc:"Domain of the organization."`
	}
)

// Read returns the branding of an organization, which is empty for an unknown one.
func Read(tx *store.Tx, organisation string) (b Branding, err error) {
	if !input.IsDomain(organisation) {
		return b, nil
	}
	if err = tx.One(getBranding, []any{organisation}, &b.Name, &b.Logo); errors.Is(err, store.ErrNone) {
		return b, nil
	}
	if b.Name == organisation {
		b.Name = ""
	}
	return b, err
}

// Service serves the operations on branding.
type Service struct{ core *core.Core }

// New returns a Service.
func New(core *core.Core) *Service { return &Service{core} }

// Register adds the operations to the API.
func (s *Service) Register(api huma.API) {
	admin := route.Needs{Level: route.SignedInOrOperator, Right: policy.Settings}
	huma.Register(api, route.Describe("get-branding", http.MethodGet, Path, "Get the name and logo of an organization", route.Needs{}, 200),
		func(ctx context.Context, in *brandingIn) (*httpapi.Versioned[Branding], error) {
			return httpapi.AddVersion(core.Read(ctx, s.core, func(tx *store.Tx) (Branding, error) { return Read(tx, in.Domain) }))
		})
	huma.Register(api, route.Describe("set-logo", http.MethodPut, Path+"/logo", "Set the logo of an organization", admin, 204, 400, 404, 412),
		func(ctx context.Context, in *logoIn) (*route.Empty, error) {
			image, err := reencodeLogo(in.Body.Image)
			if err != nil {
				return nil, core.BadRequest(err)
			}
			return nil, s.changeLogo(ctx, core.CallerOf(ctx), "logo.set", in.Organisation, in.Precondition, putLogo, image)
		})
	huma.Register(api, route.Describe("remove-logo", http.MethodDelete, Path+"/logo", "Remove the logo of an organization", admin, 204, 404, 412),
		func(ctx context.Context, in *removeLogoIn) (*route.Empty, error) {
			return nil, s.changeLogo(ctx, core.CallerOf(ctx), "logo.remove", in.Organisation, in.Precondition, dropLogo)
		})
}

func (s *Service) changeLogo(ctx context.Context, c *core.Caller, event, named string, condition httpapi.Precondition, change store.Query, args ...any) error {
	return s.core.UpdateAsCaller(ctx, c, policy.Settings, func(tx *store.Tx) (core.Entry, error) {
		organisation, err := c.ResolveOrganisation(tx, named)
		if err == nil {
			err = httpapi.CheckRead(condition, func() (Branding, error) { return Read(tx, organisation) })
		}
		if err == nil {
			_, err = tx.Exec(change, append([]any{organisation}, args...)...)
		}
		return c.NewEntry(event, organisation, organisation), err
	})
}
