// Package photos stores the optional profile photos of accounts. Call [New].
//
// Guarantees:
//   - A stored photo has been encoded here, so it has no metadata and bounded dimensions.
//   - Only accounts of the same organization get it, and only while its owner is active.
//   - Fetching it needs its random version. Colleagues get that from the appliance, which applies the
//     contact rules and cannot fetch the photo itself.
//   - It is deleted with its account.
package photos

import (
	"context"
	"crypto/rand"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/input"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const fromVisible = ` FROM id_photo p JOIN id_account a ON a.id = p.account WHERE a.id = ? AND a.organisation = ? AND a.state = 'active'`

var (
	getVersion  = core.Domain.Query(`SELECT p.version` + fromVisible)
	getImage    = core.Domain.Query(`SELECT p.image` + fromVisible + ` AND p.version = ?`)
	deletePhoto = core.Domain.Query(`DELETE FROM id_photo WHERE account = ?`)
	putPhoto    = core.Domain.Query(`INSERT INTO id_photo (account, version, image) VALUES (?, ?, ?)
		ON CONFLICT (account) DO UPDATE SET version = excluded.version, image = excluded.image`)
)

// Photo is a profile photo.
type Photo struct {
	Image []byte `json:"image" doc:"A JPEG image of at most 192 pixels on a side."`
}

type versionsIn struct {
	Domain string   `query:"domain" required:"true" maxLength:"253"`
	IDs    []string `query:"ids" required:"true" maxItems:"25"`
}

type photoIn struct {
	route.IDPath
	Version string `query:"version" required:"true" pattern:"^[A-Z2-7]{1,64}$"`
}

// Service serves the operations on photos.
type Service struct{ core *core.Core }

// New returns a Service.
func New(core *core.Core) *Service { return &Service{core} }

// Register adds the operations to the API.
func (s *Service) Register(api huma.API) {
	member, admin := route.Needs{Level: route.SignedIn}, route.Needs{Level: route.SignedInOrOperator, Right: policy.Accounts}
	huma.Register(api, route.Describe("set-my-photo", http.MethodPut, "/v1/me/photo", "Set your profile photo", member, 204, 400),
		func(ctx context.Context, in *route.Body[Photo]) (*route.Empty, error) {
			return nil, s.setOwnPhoto(ctx, core.CallerOf(ctx), in.Body.Image)
		})
	huma.Register(api, route.Describe("delete-my-photo", http.MethodDelete, "/v1/me/photo", "Remove your profile photo", member, 204),
		func(ctx context.Context, _ *route.Empty) (*route.Empty, error) {
			c := core.CallerOf(ctx)
			return nil, s.removePhoto(ctx, c, policy.Nothing, c.Account.ID)
		})
	huma.Register(api, route.Describe("delete-user-photo", http.MethodDelete, "/v1/users/{user}/photo", "Remove the profile photo of an account", admin, 204, 404),
		func(ctx context.Context, in *route.UserPath) (*route.Empty, error) {
			return nil, s.removePhoto(ctx, core.CallerOf(ctx), policy.Accounts, in.User)
		})
	huma.Register(api, route.Describe("look-up-my-photo", http.MethodGet, "/v1/me/photo", "Get the version of your profile photo", member, 200),
		func(ctx context.Context, _ *route.Empty) (*route.Body[issuer.PhotoVersions], error) {
			own := core.CallerOf(ctx).Account
			return route.Respond(s.lookUpVersions(ctx, own.Organisation, own.ID))
		})
	huma.Register(api, route.Describe("look-up-photos", http.MethodGet, issuer.PhotosPath, "Get the versions of profile photos (the appliance)", route.Needs{}, 200, 403),
		func(ctx context.Context, in *versionsIn) (*route.Body[issuer.PhotoVersions], error) {
			if !core.CallerOf(ctx).Transport.Appliance {
				return nil, problem.New(http.StatusForbidden, "only the appliance looks up photos", "")
			}
			return route.Respond(s.lookUpVersions(ctx, in.Domain, in.IDs...))
		})
	huma.Register(api, route.Describe("get-photo", http.MethodGet, "/v1/directory/photos/{id}", "Get the profile photo of an account", member, 200, 404),
		func(ctx context.Context, in *photoIn) (*route.Body[Photo], error) {
			return route.Respond(s.readPhoto(ctx, core.CallerOf(ctx), in.ID, in.Version))
		})
}

func (s *Service) setOwnPhoto(ctx context.Context, c *core.Caller, data []byte) error {
	image, err := reencodeImage(data)
	if err != nil {
		return core.BadRequest(err)
	}
	return s.core.UpdateAsCaller(ctx, c, policy.Nothing, func(tx *store.Tx) (core.Entry, error) {
		_, err := tx.Exec(putPhoto, c.Account.ID, rand.Text(), image)
		return c.NewEntry("photo.set", c.Account.Organisation, c.Account.ID), err
	})
}

func (s *Service) removePhoto(ctx context.Context, c *core.Caller, right policy.Right, account string) error {
	return s.core.UpdateAsCaller(ctx, c, right, func(tx *store.Tx) (core.Entry, error) {
		a, err := c.FindAccount(tx, account)
		if err == nil {
			_, err = tx.Exec(deletePhoto, a.ID)
		}
		return c.NewEntry("photo.remove", a.Organisation, a.ID), err
	})
}

func (s *Service) lookUpVersions(ctx context.Context, domain string, ids ...string) (issuer.PhotoVersions, error) {
	return core.Read(ctx, s.core, func(tx *store.Tx) (issuer.PhotoVersions, error) {
		found := issuer.PhotoVersions{Versions: map[string]string{}}
		for _, id := range ids {
			if !input.IsStorable(id) || !input.IsStorable(domain) {
				continue
			}
			var version string
			if err := tx.One(getVersion, []any{id, domain}, &version); err == nil {
				found.Versions[id] = version
			} else if !errors.Is(err, store.ErrNone) {
				return found, err
			}
		}
		return found, nil
	})
}

func (s *Service) readPhoto(ctx context.Context, c *core.Caller, id, version string) (Photo, error) {
	return core.Read(ctx, s.core, func(tx *store.Tx) (photo Photo, err error) {
		if err = tx.One(getImage, []any{id, c.Account.Organisation, version}, &photo.Image); errors.Is(err, store.ErrNone) {
			err = core.NotFound("photo")
		}
		return photo, err
	})
}
