package tokens

import (
	"context"
	"crypto/x509"
	"errors"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/httpapi"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/auth/x509sign"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/channel"
)

// maxKMSClockSkew bounds the age of a request that the KMS has signed.
const maxKMSClockSkew = 5 * time.Minute

func (s *Feed) registerAddress(api huma.API) {
	huma.Register(api, httpapi.DeclareMediaType("text/plain", route.Describe("look-up-address", http.MethodPost, issuer.AddressPath, "Get the signed ID and email address of an account (the KMS)", route.Needs{}, 200, 403)),
		func(ctx context.Context, in *route.Body[issuer.AddressRequest]) (*route.Text, error) {
			if !isSignedByKMS(in.Body, s.kmsRoots(in.Body.Organization), time.Now()) {
				return nil, problem.New(http.StatusForbidden, "only the organization's KMS looks up addresses", "check --kms-roots and the clocks")
			}
			return route.RespondText(core.Read(ctx, s.core, func(tx *store.Tx) (string, error) { return s.signAddress(tx, in.Body.Address) }))
		})
}

func isSignedByKMS(r issuer.AddressRequest, roots [][]byte, now time.Time) bool {
	trust := channel.Trust{Domain: r.Organization, Roots: x509.NewCertPool()}
	for _, der := range roots {
		if root, err := x509.ParseCertificate(der); err == nil {
			trust.Roots.AddCert(root)
		}
	}
	leaf, err := trust.Certified(r.Chain, now)
	return err == nil && now.Sub(time.Unix(r.Time, 0)).Abs() <= maxKMSClockSkew && x509sign.Verify(leaf, r.EncodeStatement(), r.Signature)
}

func (s *Feed) signAddress(tx *store.Tx, in issuer.Address) (string, error) {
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
