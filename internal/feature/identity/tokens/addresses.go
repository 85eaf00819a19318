package tokens

import (
	"context"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/feature/identity/core"
	"github.com/sotto-edge/sotto/internal/feature/identity/route"
	"github.com/sotto-edge/sotto/internal/issuer"
	"github.com/sotto-edge/sotto/internal/store"
)

type addressIn struct {
	Organization string `query:"organization" required:"true" maxLength:"253"`
	ID           string `query:"id" maxLength:"64"`
	Email        string `query:"email" maxLength:"254" doc:"Selects the account if id is empty."`
	Nonce        string `query:"nonce" maxLength:"64" doc:"Repeated in the signed response."`
}

func (s *Feed) registerAddress(api huma.API) {
	huma.Register(api, route.Describe("look-up-address", http.MethodGet, issuer.AddressPath, "Get the signed ID and email address of an account (the appliance)", route.Needs{}, 200, 403),
		func(ctx context.Context, in *addressIn) (*route.Text, error) {
			if !IsAppliance(ctx) {
				return nil, problem.New(http.StatusForbidden, "only the appliance looks up addresses", "")
			}
			return route.RespondText(core.Read(ctx, s.core, func(tx *store.Tx) (string, error) { return s.signAddress(tx, in) }))
		})
}

func (s *Feed) signAddress(tx *store.Tx, in *addressIn) (string, error) {
	keys, err := s.keys.Load(tx)
	if err != nil {
		return "", err
	}
	find, key := core.FindAccount, in.ID
	if in.ID == "" {
		find, key = core.FindAccountByEmail, in.Email
	}
	account, err := find(tx, key)
	if err != nil && !errors.Is(err, store.ErrNone) {
		return "", err
	}
	out := issuer.Address{Nonce: in.Nonce, Organization: in.Organization}
	if account.Organisation == in.Organization && account.State == string(issuer.AccountActive) && !core.IsBot(account.ID) {
		out.ID, out.Email = account.ID, account.Email
	}
	return out.Sign(keys.Signer)
}
