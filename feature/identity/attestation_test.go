package identity_test

import (
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/internal/auth/attestation"
	"github.com/sotto-edge/sotto/internal/auth/token"
)

func TestAttestationBindsAccountToDeviceKey(t *testing.T) {
	each(t, func(r *rig) {
		r.first()
		key := newKey(r)
		session, err := r.with(key).SignIn(r.Context(), wire.SignIn{Email: "alice@" + domain, Password: secret})
		if err != nil {
			r.Fatal(err)
		}
		verifier := token.NewSigner(r.seed.Derive("identity tokens")).Verifier()
		got, err := attestation.Verify(verifier, session.Attestation)
		if err != nil {
			r.Fatal(err)
		}
		deviceKey, err := token.NewProofKey(key.Public())
		if err != nil {
			r.Fatal(err)
		}
		cloud, err := verifier.Verify(session.CloudToken, token.Cloud, r.clock.Now())
		if err != nil {
			r.Fatal(err)
		}
		want := attestation.Claims{
			Name: session.User.Name, Email: "alice@" + domain, Organization: domain, Thumbprint: deviceKey.Thumbprint(),
			Account: session.User.ID, Expires: cloud.Expires.Add(10 * time.Minute).Unix(),
		}
		if got != want {
			r.Errorf("claims = %+v, want %+v", got, want)
		}
		if _, err := verifier.Verify(session.Attestation, token.Cloud, r.clock.Now()); err == nil {
			r.Error("the attestation is accepted as a cloud token")
		}
		if _, err := attestation.Verify(verifier, session.CloudToken); err == nil {
			r.Error("the cloud token is accepted as an attestation")
		}
	})
}
