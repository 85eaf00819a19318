package identity_test

import (
	"crypto"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/oauth"
	"github.com/sotto-edge/sotto/internal/auth/confirmation"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// expectCause checks what a KMS that has confirmed some codes would await, and returns the token's code.
func (r *rig) expectCause(kmsToken, want string, confirmed ...string) string {
	r.Helper()
	var claims struct{ Unc string }
	must.Succeed(r, json.Unmarshal(must.Get(base64.RawURLEncoding.DecodeString(strings.Split(kmsToken, ".")[1]))(r), &claims))
	b := must.Get(confirmation.Decode(claims.Unc))(r)
	if got := b.FindUnconfirmed(time.Time{}, func(code string) bool { return slices.Contains(confirmed, code) }); got != want {
		r.Errorf("the KMS would await %q, want %q: %s", got, want, claims.Unc)
	}
	return b.Code
}

func TestCredentialsInheritAReset(t *testing.T) {
	eachWithOAuth(t, func(r *rig, alice device) {
		ctx, d := r.Context(), r.device()
		laptop, bob := r.join(alice, "bob")
		signIn := func(d device) string {
			return must.Get(d.SignIn(ctx, wire.SignIn{Email: bob.User.Email, Password: secret}))(r).KMSToken
		}
		var reset wire.Reset
		r.do(alice, http.MethodPost, "/v1/users/"+bob.User.ID+"/reset", nil, &reset)
		must.Succeed(r, d.SetPassword(ctx, wire.PasswordReset{Email: bob.User.Email, Code: reset.Code, NewPassword: secret}))
		code := r.expectCause(signIn(d), confirmation.PasswordReset)

		web, cli := r.registerApp(d, wire.GrantAuthorizationCode, token.ScopeMessagesRead), r.registerApp(d, wire.GrantDeviceCode, token.ScopeMessagesRead)
		pending := cli.post(oauth.DevicePath)
		r.do(d, http.MethodPost, "/v1/oauth/consent", wire.ConsentDecision{ConsentRequest: wire.ConsentRequest{UserCode: pending.UserCode}, Approve: true}, nil)
		bot := r.registerApp(d, wire.GrantClientCredentials, token.ScopeMessagesRead)
		r.do(d, http.MethodPost, "/v1/oauth/clients/"+bot.ID+"/secret", nil, &bot.OAuthClient)
		passkey, passwordless := r.addPasskey(d), r.device()
		passkey.counter++
		must.Get(passwordless.SubmitFactor(ctx, passkey.get(must.Get(passwordless.PasskeyOptions(ctx, wire.PasskeyRequest{Origin: webOrigin}))(r))))(r)
		secondStep, step := r.beginSecondStep("bob")
		passkey.counter++
		must.Get(secondStep.SubmitFactor(ctx, passkey.get(must.Get(secondStep.PasskeyOptions(ctx, wire.PasskeyRequest{Origin: webOrigin, Flow: step.Flow}))(r))))(r)
		for _, kmsToken := range []string{
			web.refresh(web.redeem(web.authorize(d, "")), "").KMSToken,
			cli.post(oauth.TokenPath, "grant_type", oauth.GrantDevice, "device_code", pending.DeviceCode).KMSToken,
			bot.post(oauth.TokenPath, "grant_type", oauth.GrantClientCredentials).KMSToken,
			must.Get(passwordless.KMSToken(ctx))(r), must.Get(secondStep.KMSToken(ctx))(r),
		} {
			r.expectCause(kmsToken, confirmation.PasswordReset)
			r.expectCause(kmsToken, "", code)
		}

		must.Succeed(r, json.Unmarshal(r.operator(http.MethodPost, "/v1/oauth/clients/"+bot.ID+"/secret", "").Body.Bytes(), &bot.OAuthClient))
		taken := bot.post(oauth.TokenPath, "grant_type", oauth.GrantClientCredentials).KMSToken
		r.expectCause(taken, confirmation.ClientSecret, code)
		r.expectCause(taken, "", confirmation.NormalizeCode(bot.ConfirmationCode))

		r.do(alice, http.MethodDelete, "/v1/users/"+bob.User.ID+"/factors", nil, nil)
		next := r.expectCause(signIn(r.device()), confirmation.FactorReset, code)
		r.expectCause(signIn(r.device()), "", code, next)
		r.expectCause(signIn(r.device()), confirmation.PasswordReset, next)

		confirming, _, err := laptop.ConfirmationToken(ctx)
		must.Succeed(r, err)
		r.expectCause(confirming, "")
		r.clock.advance(8 * 24 * time.Hour)
		_, _, err = laptop.ConfirmationToken(ctx)
		r.refused(err, http.StatusNotFound, "not_found")
	})
}

// signInWithKey returns the KMS token of a SAML sign-in as Bob.
func (p *scriptedIDP) signInWithKey(key idpKey) string {
	p.Helper()
	v := p.visit()
	return must.Get(v.submit(v.wrapInResponse(signXML(key, crypto.SHA256, v.writeAssertion()))))(p).Session.KMSToken
}

func TestRoutineProviderEditsKeepTheConfirmation(t *testing.T) {
	suite.SkipIfShort(t)
	each(t, func(r *rig) {
		alice := r.first()
		p := startSAML(r, alice)
		code := confirmation.NormalizeCode(p.ConfirmationCode)
		p.publishMetadata(otherIDPKey())
		p.mustConfigure(alice, func(s *wire.ProviderSettings) { s.Name, s.Required, s.SAML.Certificates = "Renamed", true, nil })
		r.expectCause(p.signInWithKey(otherIDPKey()), "", code)
	})
}

func TestProviderCodeDoesNotConfirmARemovedCertificate(t *testing.T) {
	suite.SkipIfShort(t)
	each(t, func(r *rig) {
		alice := r.first()
		p := startSAML(r, alice)
		trust := func(certificates ...[]byte) (code string) {
			p.mustConfigure(alice, func(s *wire.ProviderSettings) { s.SAML.MetadataURL, s.SAML.Certificates = "", certificates })
			return confirmation.NormalizeCode(p.ConfirmationCode)
		}
		first := trust(trustedIDPKey().certificate)
		r.expectCause(p.signInWithKey(trustedIDPKey()), "", first)
		trust(trustedIDPKey().certificate, otherIDPKey().certificate)
		byAdministrator := p.signInWithKey(otherIDPKey())
		inspected := trust(trustedIDPKey().certificate)
		r.expectCause(byAdministrator, confirmation.Provider, first, inspected)
		r.expectCause(p.signInWithKey(trustedIDPKey()), "", first, inspected)
	})
}

func TestSettingsOfAReleasedClientKeepTheNameID(t *testing.T) {
	suite.SkipIfShort(t)
	each(t, func(r *rig) {
		alice := r.first()
		p := startSAML(r, alice)
		p.mustConfigure(alice, func(s *wire.ProviderSettings) { // as a provider of an earlier release is read
			s.Claims.Subject, s.SAML.NameIDFormat, s.AllowAddressSubject = "NameID", "unspecified", new(true)
		})
		code := p.ConfirmationCode
		p.mustConfigure(alice, func(s *wire.ProviderSettings) {
			s.Claims.Subject, s.SAML.NameIDFormat, s.AllowAddressSubject = "", "", nil
		})
		if p.Settings.Claims.Subject != "NameID" || p.ConfirmationCode != code {
			r.Errorf("the subject claim is %q and the code %q, want NameID and %q", p.Settings.Claims.Subject, p.ConfirmationCode, code)
		}
		p.mustConfigure(alice, func(s *wire.ProviderSettings) { s.Claims.Subject = "" })
		if p.Settings.Claims.Subject != "" {
			r.Error("a current client cannot clear the subject claim")
		}
	})
}
